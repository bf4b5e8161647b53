// SPDX-License-Identifier: BSD-3-Clause
#include "service_world.hpp"

namespace diskhb::paths_sim {

service_world::service_world(unsigned nodes) : path_world(nodes), count_(nodes) {
    knet_delay = 2s;
    if (nodes == 2) {
        votes.needed = 1;
        waits_for_all = true;
    }
    for (unsigned id = 1; id <= nodes; ++id) {
        rules(id).services = config::service_rule::stay;
        ports[id] = notes::port_state::gateway_answers;
    }
    run(20s);
}

void service_world::use_arbiter(config::quorum_arbiter arbiter) {
    votes = {count_ / 2 + 1, arbiter == config::quorum_arbiter::none ? 0U : 1U};
    waits_for_all = false;
    for (unsigned id = 1; id <= count_; ++id) {
        rules(id).arbiter = arbiter;
        if (votes.of_device != 0) {
            with_vote.insert(id);
        }
    }
    run(1s);
}

void service_world::pull(unsigned node, notes::port_state port) {
    pulled_.insert(node);
    network.set_all_of(node, count_, false);
    ports[node] = port;
}

void service_world::plug(unsigned node) {
    pulled_.erase(node);
    ports[node] = notes::port_state::gateway_answers;
    for (unsigned other = 1; other <= count_; ++other) {
        if (other != node) {
            network.set(node, other, !pulled_.contains(other));
        }
    }
}

}  // namespace diskhb::paths_sim
