// SPDX-License-Identifier: BSD-3-Clause
// Connects the only target of a program to libFuzzer:
//   fuzz_NAME [--seeds=FOLDER] [OPTION_OF_LIBFUZZER...] [FOLDER | FILE...]
// --seeds first writes the target's seeds to that folder.
#include <cstdint>
#include <fstream>
#include <string>

#include "target.hpp"

using namespace diskhb::fuzz;

extern "C" int LLVMFuzzerInitialize(int* count, char*** words) {
    constexpr std::string_view option = "--seeds=";
    for (const std::string_view word : std::span(*words, static_cast<std::size_t>(*count))) {
        if (!word.starts_with(option)) {
            continue;
        }
        unsigned number = 0;
        for (const auto& seed : targets.front().seeds()) {
            std::ofstream file(std::string(word.substr(option.size())) + "/seed-" +
                               std::to_string(++number));
            require((file << text_of(seed)).flush().good(), "the seed was written");
        }
    }
    return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    targets.front().test(std::as_bytes(std::span(data, size)));
    return 0;
}
