// SPDX-License-Identifier: BSD-3-Clause
// A cluster of path_policy objects in virtual time. Each reads the others' views, encoded as on the
// volume, one step after they were made. Node ids begin at 1.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::paths_sim {

using namespace std::chrono_literals;
using notes::stand_back;
using std::chrono::milliseconds;

// The pairs of nodes that something connects.
class graph {
  public:
    graph() = default;
    // A bit for each pair: 1-2, 1-3, 2-3, 1-4 ...
    explicit graph(unsigned bits) : bits_(bits) {}
    static unsigned pairs_of(unsigned nodes) { return nodes * (nodes - 1) / 2; }
    static graph whole(unsigned nodes) { return graph((1U << pairs_of(nodes)) - 1); }

    bool has(unsigned one, unsigned other) const {
        return one == other || (bits_ & bit(one, other)) != 0;
    }
    void set(unsigned one, unsigned other, bool is_so) {
        bits_ = is_so ? bits_ | bit(one, other) : bits_ & ~bit(one, other);
    }
    void set_all_of(unsigned node, unsigned nodes, bool is_so);
    bool is_transitive(unsigned nodes) const;
    unsigned reached_by(unsigned node, unsigned nodes) const;  // with itself
    unsigned bits() const { return bits_; }

  private:
    static unsigned bit(unsigned one, unsigned other) {
        return 1U << (pairs_of(std::max(one, other) - 1) + std::min(one, other) - 1) % 32;
    }
    unsigned bits_ = 0;
};

class path_world {
  public:
    static constexpr milliseconds token{5650};

    explicit path_world(unsigned nodes);

    void run(milliseconds duration, milliseconds step = paths::path_policy::step_interval);
    void restart(unsigned node, bool has_record = true);
    // The node forgets all, and its Corosync starts after `delay`.
    void boot(unsigned node, milliseconds delay = 300ms);
    const paths::peer_choice& choice(unsigned node, unsigned other) const;
    // What Corosync can use: the network, and the ring unless it stands back.
    graph reach() const;
    bool stands_back(unsigned one, unsigned other) const;
    bool avoids(unsigned one, unsigned other) const;
    std::set<unsigned> marked() const;  // as cut off
    const paths::path_decision& decision(unsigned node) const { return nodes_[node - 1].decision; }
    milliseconds now() const { return now_; }
    // How often any choice has changed.
    unsigned changes() const { return changes_; }
    void use(config::service_rule rule);  // on all nodes
    config::path_rules& rules(unsigned node) { return nodes_[node - 1].rules; }

    graph network;
    graph ring;
    std::set<paths::node_pair> faulty;  // the first node finds the network to the second faulty
    std::set<paths::node_pair> lossy;   // likewise, and it loses many probes
    bool lossy_links_flap = false;      // they work for half a second now and then
    std::set<unsigned> without_corosync;
    std::set<unsigned> without_tap;
    std::set<unsigned> without_answers;  // to their probes, although knet has a link
    std::set<unsigned> without_link;     // the opposite
    std::map<unsigned, notes::port_state> ports;
    std::map<unsigned, diskhb::sensor::own_network> hosts;  // but for the port and the report
    std::set<unsigned> without_report;                      // as before the host has been read
    // Replaces those three by a sensor.
    std::function<void(unsigned node, paths::path_input&)> sense;
    config::proxmox_state proxmox = config::proxmox_state::none;
    milliseconds knet_delay{0};  // until it gives a silent link up
    bool waits_for_all = false;  // a new Corosync
    bool is_drill = false;
    bool are_notes_hidden = false;  // as on a sealed volume right after a stall
    std::set<unsigned> old;         // nodes that have no policy
    std::set<unsigned> with_vote;   // of the quorum device
    config::vote_count votes;
    bool is_ring_sound = true;

  private:
    struct beat {
        milliseconds at{0};
        node_note note;
        std::uint64_t incarnation = 0;
    };
    struct node {
        config::path_rules rules;
        paths::path_policy policy;
        paths::path_decision decision;
        std::map<unsigned, beat> heard;
        std::uint64_t incarnation = 0;
        unsigned members = 1;
        bool has_seen_all = false;
        std::map<unsigned, milliseconds> answered_at{};
    };
    void step(unsigned id);
    bool is_closed(unsigned one, unsigned other) const;

    std::vector<node> nodes_;
    milliseconds now_{1'000'000};
    unsigned changes_ = 0;
};

}  // namespace diskhb::paths_sim
