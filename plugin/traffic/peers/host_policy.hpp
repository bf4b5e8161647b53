// SPDX-License-Identifier: BSD-3-Clause
// When the ring may join hosts without Corosync (doc/design/without-corosync.md).
// Pure functions and state machines, which count steps of 100 ms; not thread-safe.
#pragma once

#include "plugin/notes/path_view.hpp"
#include "plugin/sensor/host_signs.hpp"

namespace diskhb::traffic {

// A gateway that is silent while all hosts answer tells nothing about a later fault.
class gateway_trust {
  public:
    // Returns what the state of the port proves.
    notes::port_state step(notes::port_state found, bool do_all_hosts_answer) noexcept;

  private:
    bool is_dead_ = false;
};

// Of all hosts, those that one reaches by the network. On-disk format: keep the values.
enum class host_share : std::uint8_t { minority = 0, half = 1, majority = 2 };
// Both numbers include the host itself.
host_share share_of(std::size_t reached, std::size_t all) noexcept;

// What a host tells the others, as its note.
struct host_standing {
    host_share share = host_share::majority;
    notes::port_state port = notes::port_state::unknown;
    bool has_lost_other_network = false;
    bool keeps_services = false;  // services = "stay"
    bool operator==(const host_standing&) const = default;
};
node_note encode(const host_standing& standing);
std::optional<host_standing> parse_host_standing(std::span<const std::byte> bytes) noexcept;

// `hosts`: this one, and those that it hears on a ring. `would_join_all`: no listed host is
// missing. The ring joins all or none: a part could outvote the only host that clients reach.
// `silent_for`: steps since the network to the last of them was lost.
bool may_join(std::span<const host_standing> hosts, bool would_join_all,
              unsigned silent_for) noexcept;

}  // namespace diskhb::traffic
