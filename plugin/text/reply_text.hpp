// SPDX-License-Identifier: BSD-3-Clause
// Parts of the daemons' status as text. Pure functions; thread-safe.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>

#include "control/ring_status.hpp"

namespace diskhb::cli {

// The state of a ring or volume; "silent" if it is in use, but has not responded for a second.
std::string volume_state_text(const std::string& state, double io_pending_ms);
// Like volume_state_text(), but "impaired" if the ring is running while its interface is down or
// lacks a setting.
std::string ring_state_text(const control::ring_status& ring);
// The state of a peer; "(not known)" while this node cannot read the volume.
std::string peer_state_text(const std::string& state);

// Whether this node is writing to the ring. While its writes are hanging or failing, no peer can
// hear it, which is not the peers' fault.
bool is_writing(const control::ring_status& ring);
// Whether the peer is alive but does not hear this node, although this node is writing: the path
// from this node to the peer is cut.
bool is_deaf(const control::ring_status& ring, const control::ring_peer_status& peer);

// Whether `state` means that this node's writes are being copied, by diskhb-copyd or by a command.
bool is_copied(const std::string& state);

// "2 (n2)", or "2" without a name.
std::string node_text(std::uint32_t node_id, const std::string& name);
// For example "73 s", "15 min", "3 h 20 min".
std::string duration_text(double seconds);
// For example "180 ms", or "never" for null.
template <class Number>
std::string age_text(const control::nullable<Number>& age_ms) {
    return age_ms ? fmt::format("{:.0f} ms", static_cast<double>(*age_ms)) : std::string("never");
}
// The state in green if `good`, otherwise in red; padded to `width` visible characters.
std::string state_text(const std::string& state, bool good, std::size_t width);

}  // namespace diskhb::cli
