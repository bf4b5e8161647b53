// SPDX-License-Identifier: BSD-3-Clause
// Separates the frames that should be read soon from those that may wait for a slow poll
// (doc/design/engine.md, "Spare and at work"). Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "diskhb/node_options.hpp"
#include "format/frame.hpp"

namespace diskhb::log {

// What the frames of one read or write contained: a combination of the bits in `work`.
using work_set = std::uint32_t;
namespace work {
inline constexpr work_set totem = 1;      // the token, for any node, or a message of its holder
inline constexpr work_set token = 2;      // the token, for this node
inline constexpr work_set multicast = 4;  // what may be a message of the token's holder
inline constexpr work_set other = 8;      // work that does not depend on the token
inline constexpr work_set probe = 16;     // a periodic probe of `peers`: traffic may follow
inline constexpr work_set any = totem | other | probe;  // keeps the ring at work
}  // namespace work

inline bool has_topic(const format::frame& one, daemon_topic topic) noexcept {
    return one.kind == format::frame_kind::daemon_message &&
           one.payload.size() >= format::daemon_message_header_bytes &&
           load<std::uint16_t>(one.payload, 0) == static_cast<std::uint16_t>(topic);
}

// `classify` may be null or empty.
inline datagram_role role_of(const format::frame& one,
                             const datagram_classifier* classify) noexcept {
    if (classify == nullptr || !*classify) {
        return datagram_role::other;
    }
    if (one.kind == format::frame_kind::set_datagram) {
        return datagram_role::multicast;
    }
    return one.kind == format::frame_kind::datagram ? (*classify)(one.payload)
                                                    : datagram_role::other;
}

inline work_set work_of(const format::frame& one, format::slot_index own_slot,
                        const datagram_classifier* classify) noexcept {
    if (has_topic(one, daemon_topic::routes)) {
        return 0;
    }
    if (has_topic(one, daemon_topic::peers)) {
        return work::probe;
    }
    switch (role_of(one, classify)) {
        case datagram_role::keepalive:
            return 0;
        case datagram_role::keepalive_or_multicast:
            return work::multicast;
        case datagram_role::token:
            return work::totem | (one.destination == own_slot ? work::token : 0);
        case datagram_role::multicast:
            return work::totem | work::multicast;
        case datagram_role::other:
            break;
    }
    return work::other;
}

}  // namespace diskhb::log
