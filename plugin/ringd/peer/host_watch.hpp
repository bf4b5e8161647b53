// SPDX-License-Identifier: BSD-3-Clause
// Gives `peers` what Corosync would tell it, on hosts that have none: gathers the signs and the
// standings of all hosts for host_policy. Main thread only.
#pragma once

#include "plugin/ringd/peer/peer_policy.hpp"
#include "plugin/ringd/peer/roll_call.hpp"

namespace diskhb::ringd {

class host_watch {
  public:
    // The configuration must outlive the watch.
    explicit host_watch(const daemon_config& config) : config_(config) {}

    // Call after each step of `ports`.
    void look(port_watch& ports, const own_network& network, network_findings findings);
    // `notes`: of the hosts that a ring reaches. `confirmed`: the addresses that answer over it.
    // Returns this host's note.
    node_note compare(const std::map<std::uint32_t, node_note>& notes,
                      const std::set<net::ip_address>& confirmed);
    void add_facts(const net::ip_address& address, peer_facts& facts) const;
    bool has_other_rule(std::uint32_t node_id) const;

  private:
    const daemon_config& config_;
    network_findings findings_;
    roll_call roll_call_;
    host_standing own_;
    std::map<std::uint32_t, host_standing> others_;
    gateway_trust gateway_;
    bool may_join_ = false;
};

}  // namespace diskhb::ringd
