// SPDX-License-Identifier: BSD-3-Clause
// Separates the frames that should be read soon from those that may wait for a slow poll
// (doc/design/engine.md, "Spare and at work"). A pure function; thread-safe.
#pragma once

#include "base/bytes.hpp"
#include "diskhb/node_options.hpp"
#include "format/frame.hpp"

namespace diskhb::log {

// Everything is work, except keepalives and the periodic announcements of routes. `is_keepalive`
// may be null or empty.
inline bool is_work(const format::frame& one, const keepalive_test* is_keepalive) noexcept {
    if (one.kind == format::frame_kind::daemon_message) {
        return one.payload.size() < format::daemon_message_header_bytes ||
               load<std::uint16_t>(one.payload, 0) !=
                   static_cast<std::uint16_t>(daemon_topic::routes);
    }
    return one.kind != format::frame_kind::datagram || is_keepalive == nullptr || !*is_keepalive ||
           !(*is_keepalive)(one.payload);
}

}  // namespace diskhb::log
