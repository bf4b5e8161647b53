// SPDX-License-Identifier: BSD-3-Clause
// Parses a JSON message of a process group, which is untrusted and may be long. A pure function.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "control/record.hpp"

namespace diskhb::daemon {

// The result is_discarded() if the bytes are no JSON, or nested deeper than any of our messages:
// copying or reading such a value would overflow the stack.
inline control::json parse_message(std::span<const std::byte> bytes) {
    constexpr int depth_max = 32;
    const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    int depth = 0;
    bool is_quoted = false;
    for (std::size_t at = 0; at < text.size() && depth <= depth_max; ++at) {
        if (text[at] == '"') {
            is_quoted = !is_quoted;
        } else if (is_quoted) {
            at += text[at] == '\\' ? 1U : 0U;
        } else {
            depth += (text[at] == '[' || text[at] == '{') - (text[at] == ']' || text[at] == '}');
        }
    }
    const auto taken = depth <= depth_max ? text : "";
    return control::parse_json(taken);
}

}  // namespace diskhb::daemon
