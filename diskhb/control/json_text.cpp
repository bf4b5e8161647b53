// SPDX-License-Identifier: BSD-3-Clause
// These are not inline: each source with its own parser and serializer compiles a second longer.
#include "control/record.hpp"

namespace diskhb::control {

json parse_json(std::string_view text) { return json::parse(text, nullptr, false); }

std::string json_text(const json& value, int indent) {
    return value.dump(indent, ' ', false, json::error_handler_t::replace);
}

}  // namespace diskhb::control
