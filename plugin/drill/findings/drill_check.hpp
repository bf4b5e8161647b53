// SPDX-License-Identifier: BSD-3-Clause
// Checks whether a fire drill would be safe now, and derives its time limits. Pure functions;
// thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/health/group_message.hpp"
#include "plugin/history/event_text.hpp"
#include "plugin/history/interconnect.hpp"

namespace diskhb::cli {

// Derived from the timers in corosync.conf.
struct drill_limits {
    std::uint32_t detection_ms = 0;    // maximum time until knet detects a cut network
    std::uint32_t silence_ms = 0;      // a longer gap between messages means the ring has failed
    std::uint32_t return_ms = 0;       // maximum time until knet reuses a restored network
    std::uint32_t hop_max_ms = 0;      // maximum latency from node to node over the ring
    std::uint32_t latency_max_ms = 0;  // maximum latency of a message on the ring
    std::uint32_t token_ms = 0;
    bool has_copies = false;    // which carry the cluster until knet detects the cut
    bool spares_pings = false;  // a link that is down would return too late, so it stays up
    // Whether the cluster would survive a ring failure during the drill.
    bool leave_room() const noexcept { return silence_ms + return_ms < token_ms; }
};
drill_limits limits_of(const corosync::corosync_conf& conf, const std::vector<unsigned>& ring_links,
                       bool avoids_faulty_network = false);

struct drill_facts {
    corosync::corosync_conf conf;
    std::vector<unsigned> ring_links;
    drill_limits limits;
    bool for_all = false;
    watch::interconnect_state state;             // as seen by this node
    std::map<std::uint32_t, drill::view> views;  // from nodes that replied, including this one
    std::vector<finding> setup;                  // findings of check_setup()
    finding pacemaker;
    watch::node_names names;
};
// One finding for each check, named by its subject; a note if the check has passed.
std::vector<finding> check_drill(const drill_facts& facts);

// So that flow_judge::window never holds three drills.
inline constexpr std::chrono::seconds drill_spacing{10};
// How long the cut must wait. Soon after other outages, diskhbd would take it for flapping, and
// call the network faulty beyond the end of the drill.
std::chrono::milliseconds wait_before_cut(const control::ring_daemon_status& status);

}  // namespace diskhb::cli
