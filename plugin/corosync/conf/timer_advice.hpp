// SPDX-License-Identifier: BSD-3-Clause
// Recommends knet and totem timers for a ring over a volume, and checks the timers in a
// corosync.conf. diskhb/doc/design/corosync-timers.md explains the formulas. Pure functions;
// thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::corosync {

// One-way time over the ring, from the submission of a frame to its delivery: the 99.9th percentile
// and the maximum. Assumes idle receivers, because they are idle when the first message after a
// network failure arrives.
struct ring_times {
    std::uint64_t one_way_us_p999 = 0;
    std::uint64_t one_way_us_max = 0;
};

// Estimates the one-way time from the volume's read and write times: one write, the polling
// interval of an idle receiver, one read of the node table and one read of a log.
std::uint64_t one_way_us(std::uint64_t write_us, std::uint64_t read_us, std::uint64_t poll_idle_us);

// The default of poll_spare_ms, and so the longest wait of the first packet on a spare ring. Each
// node reads the blocks of all nodes, so the load on the volume grows with the square of `nodes`.
constexpr std::uint32_t spare_poll_ms(std::size_t nodes) noexcept { return nodes > 8 ? 125 : 50; }

// The default of ttl_ms on a loop device. A busy real-time Corosync keeps the device's workers from
// running for 950 ms of each second (sched(7)), and both the write and the read can wait that long.
inline std::uint32_t loop_ttl_ms(const knet_link& link) noexcept {
    return std::clamp<std::uint32_t>(link.ping_timeout_ms / 2, 50, 2000);
}

// Recommended values for corosync.conf. Omits consensus, which Corosync sets to 1.2 x token, and
// knet_mtu, which knet discovers for each link.
struct timers {
    std::uint32_t token_ms = 0;
    std::uint32_t token_retransmits_before_loss = 0;
    std::uint32_t join_ms = 0;
    std::uint32_t network_ping_interval_ms = 0;
    std::uint32_t network_ping_timeout_ms = 0;
    std::uint32_t ring_ping_interval_ms = 0;
    std::uint32_t ring_ping_timeout_ms = 0;
    std::uint32_t pong_count = 0;
    // Resulting limits, for display: the longest volume stall that the cluster survives on the ring
    // alone, and the time until Corosync declares a dead node lost (effective token + consensus).
    std::uint32_t survived_stall_ms = 0;
    std::uint32_t node_death_ms = 0;
    bool is_at_watchdog = false;  // the volume needs a longer token; see within_watchdog()
};

// How long the death of a node stops the others.
inline std::uint64_t stop_ms_of(const totem_values& totem) noexcept {
    return std::uint64_t{totem.token_ms} + totem.consensus_ms;
}
// The watchdog of Proxmox VE resets a host 60 s after its HA manager last renewed its lock. The
// manager does that every 10 s, and needs some seconds after the new membership.
inline constexpr std::uint32_t proxmox_stop_ms_max = 45'000;

// `nodes` must be at least 2.
timers advise_timers(const ring_times& times, unsigned nodes);

// Shortens an advised token that would stop the cluster for longer than proxmox_stop_ms_max.
// `totem` is that of the cluster's corosync.conf.
timers within_watchdog(timers advised, unsigned nodes, const totem_values& totem);

// The timers that a ring needs in this cluster. token_ms is 0 if the present token will do: it
// must outlast the switch to the ring and the stalls that were measured, but no longer one.
timers needed_timers(const corosync_conf& conf, const ring_times& times);

// Whether Corosync's own timers are too short for a volume with these one-way times.
bool is_slow_volume(std::uint64_t median_us, const ring_times& times);
// Only the timers of the ring's link. With copies, a fast volume needs no others.
timers ring_timers();

// `ring_link` is the ring's link number; all links but it and `other_rings` count as networks.
// Returns errors first: with them, the ring can make the cluster less reliable than it was. With
// advice, it tolerates fewer failures than it could. The subject is a key, such as "totem.token".
std::vector<finding> check_timers(const corosync_conf& conf, std::size_t ring_link,
                                  const ring_times& times, const timers& advised,
                                  std::span<const unsigned> other_rings = {});

}  // namespace diskhb::corosync
