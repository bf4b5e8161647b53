// SPDX-License-Identifier: BSD-3-Clause
// Gives `peers` what Corosync would tell it, on hosts that have none: gathers the standings of
// all hosts for host_policy. Main thread only.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/sensor/snapshot.hpp"
#include "plugin/traffic/peers/host_policy.hpp"
#include "plugin/traffic/peers/peer_policy.hpp"

namespace diskhb::traffic {

class host_watch {
  public:
    // The configuration must outlive the watch.
    explicit host_watch(const ringd::daemon_config& config) : config_(config) {}

    // `notes`: of the hosts that a ring reaches. `confirmed`: the addresses that answer over it.
    // Returns this host's note.
    node_note compare(sensor::snapshot seen, const std::map<std::uint32_t, node_note>& notes,
                      const std::set<net::ip_address>& confirmed);
    void add_facts(const net::ip_address& address, ringd::peer_facts& facts) const;
    bool has_other_rule(std::uint32_t node_id) const;

  private:
    const ringd::daemon_config& config_;
    sensor::snapshot seen_;
    host_standing own_;
    std::map<std::uint32_t, host_standing> others_;
    gateway_trust gateway_;
    bool may_join_ = false;
};

}  // namespace diskhb::traffic
