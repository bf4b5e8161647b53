// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <string_view>

namespace diskhb::net {

// The kernel allows nearly any name. But nft(8) has no escape for a quote, takes a star for a
// pattern, and lists names as they are, so a ruleset that was saved with one would not load.
inline bool can_nft_quote(std::string_view interface) noexcept {
    return std::ranges::none_of(interface, [](unsigned char each) {
        return each < ' ' || each == '"' || each == '*' || each == '\\';
    });
}

// Whether a printed command may have the name without quotes.
inline bool is_plain_name(std::string_view interface) noexcept {
    return std::ranges::all_of(interface, [](char each) {
        return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
               (each >= '0' && each <= '9') || each == '.' || each == '-' || each == '_';
    });
}

}  // namespace diskhb::net
