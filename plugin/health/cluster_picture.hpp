// SPDX-License-Identifier: BSD-3-Clause
// What is known about all nodes of a running cluster, and whether they need the ring now. Pure
// functions; thread-safe.
#pragma once

#include <algorithm>

#include "control/ring_status.hpp"
#include "plugin/control/answers.hpp"
#include "plugin/control/episode.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/control/setup_output.hpp"
#include "plugin/health/faults.hpp"
#include "plugin/health/group_message.hpp"
#include "plugin/history/event_text.hpp"
#include "plugin/history/present.hpp"

namespace diskhb::health {

// A volume that has not responded for this long counts as lost.
inline constexpr double stall_ms_max = 2000;

struct cluster_picture {
    std::string cluster_name;
    std::uint32_t local_node_id = 0;
    watch::node_names names;  // from the nodelist
    // From this node, and from those whose diskhb-watch has replied.
    std::map<std::uint32_t, drill::view> views;
    std::map<std::uint32_t, control::node_note> notes;
    std::map<std::uint32_t, control::dlm_protocols> dlm;
    std::optional<control::vote_count> votes;
    control::ring_daemon_status daemon;  // of this node; without rings if it has not answered
    std::optional<control::quorum_daemon_status> quorum;  // of this node
    std::optional<finding> silence;  // why Corosync has not answered, or diskhbd was not asked
    std::vector<std::uint32_t> in_maintenance;
    std::vector<std::uint32_t> unseen;  // this node cannot read the volume that they write to
    std::string evidence;               // see control::paths_status
    bool is_unfinished = false;         // a set-up or a removal
    bool wants_vote = false;            // corosync.conf has our quorum device

    std::vector<unsigned> unloaded_rings;       // their links, which Corosync lacks on this node
    std::vector<control::node_record> records;  // of the nodes that have told theirs
    history::present_story story;               // what they say; only for status and check
    std::uint32_t ring_node_id = 0;             // as diskhbd knows it, also without Corosync

    std::string name(std::uint32_t node_id) const { return watch::name_of_node(node_id, names); }
    answer disk_vote(std::uint32_t node_id) const;

    // These need add_own_sight().
    const drill::view& own_view() const { return views.at(local_node_id); }
    drill::view& own_view() { return views.at(local_node_id); }
};

fault_list faults_of(const cluster_picture& picture);

using ring_answer = control::status_answer<control::ring_daemon_status>;

// What this node's Corosync and diskhbd say. What they do not say is part of the result.
struct local_answers {
    ring_answer daemon;
    std::optional<corosync::link_report> links;
    cluster_picture cluster;  // with this node's own sight
};

// A node's view and note, from the reply of its diskhbd and from its links.
drill::view view_of(const ring_answer& daemon, const corosync::link_report& links,
                    const std::vector<unsigned>& ring_links);
control::node_note note_of(const ring_answer& daemon, const corosync::link_report& links);

// Adds what this node knows by itself.
void add_own_sight(cluster_picture& picture, const ring_answer& daemon,
                   const corosync::link_report& links, const std::vector<unsigned>& ring_links);

// What this node would know if it had only the ring with that interface; empty: all its rings.
// Throws setup_error(exit_usage) if there is no such ring.
cluster_picture own_picture(control::ring_daemon_status status, corosync::link_report links,
                            const std::string& interface);

// Whether `test(ring, entry)` holds for what any ring reads of a node.
bool any_ring_shows(const control::ring_daemon_status& status, std::uint32_t node_id,
                    const auto& test) {
    return std::ranges::any_of(status.rings, [&](const control::ring_status& ring) {
        const auto entry = std::ranges::find(ring.peers, node_id, &control::ring_peer_status::node);
        return entry != ring.peers.end() && test(ring, *entry);
    });
}

// What needs the ring now, with the remedy; empty if nothing does. With `must_know_all`, so does a
// pair of nodes that is not known to reach each other over the network.
std::string ring_need(const cluster_picture& picture, bool must_know_all);

// Whether no node knows of a fault of this ring alone.
bool does_ring_work(const cluster_picture& picture, unsigned link);

// The nodes that are not members, in a sentence with the remedy; empty if there are none.
std::string missing_members(const cluster_picture& picture);

}  // namespace diskhb::health
