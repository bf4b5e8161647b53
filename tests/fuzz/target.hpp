// SPDX-License-Identifier: BSD-3-Clause
// What a fuzz target is: a namespace diskhb::fuzz::NAME with the functions test() and seeds().
#pragma once

#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string_view>
#include <vector>

namespace diskhb::fuzz {

using input = std::span<const std::byte>;
using buffer = std::vector<std::byte>;

struct target {
    std::string_view name;
    void (*test)(input);
    std::vector<buffer> (*seeds)();  // valid inputs, to start from
};
// Those of this program. CMakeLists.txt writes the definition.
extern const std::span<const target> targets;

// Aborts if the condition is false: that is how a fuzz target reports a failure. Unlike assert, it
// also works in release builds.
inline void require(bool condition, const char* promise) {
    if (!condition) {
        std::fprintf(stderr, "fuzz: not so: %s\n", promise);
        std::abort();
    }
}

inline bool inside(input part, input whole) {
    return part.data() >= whole.data() && part.data() + part.size() <= whole.data() + whole.size();
}

inline input bytes_of(std::string_view text) { return std::as_bytes(std::span(text)); }
inline std::string_view text_of(input bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
inline buffer copy_of(input bytes) { return {bytes.begin(), bytes.end()}; }
inline buffer copy_of(std::string_view text) { return copy_of(bytes_of(text)); }

}  // namespace diskhb::fuzz
