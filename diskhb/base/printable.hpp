// SPDX-License-Identifier: BSD-3-Clause
// Makes untrusted text safe for a terminal and for JSON. Pure functions; thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <string_view>
#include <utility>

namespace diskhb {

// Whether the byte continues a character in UTF-8.
inline bool is_utf8_continuation(char byte) noexcept {
    return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
}

// The length of the first character in bytes; 0 if it is invalid UTF-8 (RFC 3629) or not printable.
// REQUIRES: the text is not empty.
inline std::size_t printable_character_bytes(std::string_view text) noexcept {
    const auto first = static_cast<unsigned char>(text[0]);
    const auto bytes = static_cast<std::size_t>(std::countl_one(first));
    if (bytes == 0) {
        return first >= ' ' && first <= '~' ? 1 : 0;
    }
    if (bytes == 1 || bytes > 4 || bytes > text.size()) {
        return 0;
    }
    char32_t code = first & (0x7fU >> bytes);
    for (const char each : text.substr(1, bytes - 1)) {
        if (!is_utf8_continuation(each)) {
            return 0;
        }
        code = code << 6U | (static_cast<unsigned char>(each) & 0x3fU);
    }
    // By length: lower codes are control characters, or have a shorter encoding.
    constexpr std::array<char32_t, 3> lowest = {0xa0, 0x800, 0x10000};
    // Characters that have no width, break the line or change its direction; surrogates.
    constexpr std::array<std::pair<char32_t, char32_t>, 6> refused = {{{0x61c, 0x61c},
                                                                       {0x200b, 0x200f},
                                                                       {0x2028, 0x202e},
                                                                       {0x2060, 0x206f},
                                                                       {0xd800, 0xdfff},
                                                                       {0xfeff, 0xfeff}}};
    const bool is_refused = std::ranges::any_of(
        refused, [&](const auto& range) { return code >= range.first && code <= range.second; });
    return code < lowest[bytes - 2] || code > 0x10ffff || is_refused ? 0 : bytes;
}

// Replaces each byte that is not part of a printable character with '?'.
inline std::string printable(std::string_view text) {
    std::string clean;
    while (!text.empty()) {
        const auto bytes = printable_character_bytes(text);
        clean += bytes == 0 ? std::string_view("?") : text.substr(0, bytes);
        text.remove_prefix(std::max<std::size_t>(bytes, 1));
    }
    return clean;
}

}  // namespace diskhb
