// SPDX-License-Identifier: BSD-3-Clause
// Puts the decisions of path_policy into words: the status, and one event for each change. No I/O;
// not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/network_watch.hpp"

namespace diskhb::paths {

struct path_event {
    bool is_warning = false;
    std::string text;
    const char* message_id = nullptr;
};

// What else is known about the path to a node.
struct path_facts {
    std::string name;
    bool has_corosync = false;
    bool is_ring_link_up = false;
    notes::link_set networks_up = 0;
    std::string closing{};  // see closing_text()
};

// For a change of blame::is_cut_off.
path_event mark_event(const blame& now);
// Whose port has failed. Empty if no node is apart, or nothing but the sizes of the sides tells it.
std::string evidence_text(const blame& now, const std::map<std::uint32_t, std::string>& names);
// Why the ring to a node is closed, and until when. Empty unless it passes nothing.
std::string closing_text(const peer_choice& choice,
                         const std::map<std::uint32_t, std::string>& names);

class path_report {
  public:
    // Returns the events for this node.
    std::vector<path_event> take(std::uint32_t node_id, const peer_choice& choice,
                                 const path_facts& facts, const sensor::network_findings& findings);
    // Forgets the nodes that are not in the decision.
    void keep_only(const path_decision& decision);
    std::vector<control::node_path_status> status() const;

  private:
    std::map<std::uint32_t, control::node_path_status> nodes_;
    std::set<std::uint32_t> standing_back_;  // by the last event
};

}  // namespace diskhb::paths
