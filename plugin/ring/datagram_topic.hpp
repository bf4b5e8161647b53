// SPDX-License-Identifier: BSD-3-Clause
// A daemon's message travels as a datagram while some node does not support daemon messages (see
// node::submit_daemon_message).
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "diskhb/node_options.hpp"

namespace diskhb::ring {

// nullopt for an IP packet, which never begins with '{'.
inline std::optional<daemon_topic> topic_of_datagram(std::span<const std::byte> bytes) noexcept {
    const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    if (!text.starts_with('{')) {
        return std::nullopt;
    }
    return text.starts_with(R"({"diskhb":"route")") ? daemon_topic::routes : daemon_topic::copy;
}

}  // namespace diskhb::ring
