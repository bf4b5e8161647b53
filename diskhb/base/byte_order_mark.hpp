// SPDX-License-Identifier: BSD-3-Clause
// Some editors begin a file with this mark. A pure function; thread-safe.
#pragma once

#include <string_view>

namespace diskhb {

constexpr std::string_view without_byte_order_mark(std::string_view text) noexcept {
    constexpr std::string_view mark = "\xef\xbb\xbf";
    return text.substr(text.starts_with(mark) ? mark.size() : 0);
}

}  // namespace diskhb
