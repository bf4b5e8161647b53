// SPDX-License-Identifier: BSD-3-Clause
// A path_world whose nodes also run standby_policy, against a Pacemaker that obeys at once.
#pragma once

#include "path_world.hpp"
#include "plugin/pacemaker/policy/standby_policy.hpp"

namespace diskhb::paths_sim {

using id_set = std::set<unsigned>;

class service_world : public path_world {
  public:
    static constexpr milliseconds wait = token * 11 / 5;
    static constexpr milliseconds deadline = 10s;

    // Two nodes have two_node. With `is_proxmox`, there is no Pacemaker.
    explicit service_world(unsigned nodes, bool is_proxmox = false);

    void use_arbiter(ringd::quorum_arbiter arbiter, unsigned tie_winner = 1);
    void pull(unsigned node, ringd::port_state port = ringd::port_state::no_carrier);
    void plug(unsigned node);
    void kill(unsigned node);
    // Fails the test if no node is left to run services.
    void live(milliseconds duration);

    id_set in_standby() const;  // ours
    id_set out() const;         // of the ring
    diskhb::rules::managed_node& managed(unsigned node) { return cluster.nodes.at(node - 1); }

    diskhb::rules::managed_cluster cluster;
    id_set hanging;         // their services do not stop
    id_set without_keeper;  // of the standby
    id_set fenced;
    unsigned orders = 0;

  private:
    void keep(unsigned node);

    unsigned count_;
    bool is_proxmox_;
    id_set pulled_;
    std::map<unsigned, diskhb::rules::standby_policy> keepers_;
};

}  // namespace diskhb::paths_sim
