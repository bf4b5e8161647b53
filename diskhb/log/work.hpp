// SPDX-License-Identifier: BSD-3-Clause
// Separates the frames that should be read soon from those that may wait for a slow poll
// (doc/design/engine.md, "Spare and at work"). Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "diskhb/node_options.hpp"
#include "format/frame.hpp"

namespace diskhb::log {

// What the frames of one read or write contained: a combination of the bits in `work`.
using work_set = std::uint32_t;
namespace work {
inline constexpr work_set data = 1;     // somebody waits for it
inline constexpr work_set filler = 2;   // see datagram_role
inline constexpr work_set probe = 4;    // a periodic probe of `peers`: traffic may follow
inline constexpr work_set leading = 8;  // see datagram_role; by itself, it may be a keepalive
inline constexpr work_set stream = 16;  // our own write was so long that more will follow
inline constexpr work_set any = data | filler | probe;  // keeps the ring at work
}  // namespace work

constexpr bool has_data(work_set seen) noexcept {
    return (seen & work::data) != 0 || ((seen & work::leading) != 0 && (seen & work::filler) != 0);
}

// `classify` may be null or empty.
work_set work_of(const format::frame& one, const datagram_classifier* classify) noexcept;

}  // namespace diskhb::log
