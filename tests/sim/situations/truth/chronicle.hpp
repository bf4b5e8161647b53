// SPDX-License-Identifier: BSD-3-Clause
// What has really happened in a run, tick by tick. It reads only the models, and of diskhbd what it
// does: whom it shuts out, and for whom it answers.
#pragma once

#include "../daemon.hpp"

namespace diskhb::situations {

struct network_truth {
    node_set dark = 0;
    node_set without_address = 0;
    node_set without_pings = 0;    // to and from the gateway, or some of them
    node_set without_client = 0;   // likewise for a client, which may be their only witness
    by_node<node_set> impaired{};  // a packet of Corosync or a probe can get lost, either way
};

struct moment {
    node_set running = 0;
    node_set paused = 0;
    node_set writing = 0;  // it runs, with a diskhbd and the volume
    node_set with_volume = 0;
    node_set with_corosync = 0;
    node_set quorate = 0;
    node_set unserved = 0;  // it runs the first service, and no client reaches that
    by_node<node_set> members{};
    by_node<node_set> unlinked{};  // knet has no network link to them
    by_node<node_set> shut_out{};  // from the ring
    by_node<node_set> relayed{};   // it answers for them
    by_node<unsigned> services{};  // a bit for each that is not stopped
    std::array<network_truth, networks_most> networks{};
};

using condition = std::function<bool(const moment&)>;

class chronicle {
  public:
    // `relayed`: see moment.
    void take(const daemon_surroundings& around, const by_node<node_set>& relayed);

    bool ever(const condition& holds, time from, time until) const;
    // The longest time without a break in which it holds.
    time longest(const condition& holds, time from, time until) const;
    // How often it has begun to hold; one that holds at `from` counts.
    unsigned beginnings(const condition& holds, time from, time until) const;

    const moment& latest() const { return moments_.back(); }
    const std::vector<fencing>& fencings() const { return fencings_; }

  private:
    std::span<const moment> between(time from, time until) const;

    time begin_{0};
    std::vector<moment> moments_;
    std::vector<fencing> fencings_;
};

}  // namespace diskhb::situations
