// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/storage_facts.hpp"

#include <fmt/core.h>

namespace diskhb::volume {

const path_silence* worst_of(const std::vector<path_silence>& paths) noexcept {
    const auto rank = [](const path_silence& path) {
        constexpr std::uint64_t endless = std::uint64_t{1} << 62;
        return !path.is_known ? 2 * endless : path.longest_ms ? *path.longest_ms : endless;
    };
    const auto worst = std::ranges::max_element(paths, {}, rank);
    return worst == paths.end() ? nullptr : &*worst;
}

std::string to_text(const path_silence& path) {
    const auto time = !path.is_known    ? std::string("an unknown time")
                      : path.longest_ms ? fmt::format("{} s", *path.longest_ms / 1000)
                                        : std::string("an unlimited time");
    return fmt::format("{} ({}: {})", time, path.transport, path.made_of);
}

std::string block_state_text(const boost::system::error_code& error) {
    if (!error) {
        return "ok";
    }
    return error.category() == error_category() ? error_name(static_cast<errc>(error.value()))
                                                : error.message();
}

}  // namespace diskhb::volume
