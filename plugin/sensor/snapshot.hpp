// SPDX-License-Identifier: BSD-3-Clause
// All that the sensor knows at one moment, as plain data. Closing, `peers`, routes,
// the relay, hosts without Corosync and the status read nothing else about the network.
#pragma once

#include "plugin/net/probe_senders.hpp"
#include "plugin/sensor/host_sensor.hpp"
#include "plugin/sensor/host_signs.hpp"
#include "plugin/sensor/link_monitor.hpp"
#include "plugin/sensor/port_policy.hpp"
#include "plugin/sensor/probe_rounds.hpp"

namespace diskhb::sensor {

// The other nodes. This half comes from a thread that never waits for the kernel.
struct peer_states {
    network_findings addresses{};
    ringd::link_monitor::answer corosync{};
    bool is_drill = false;
    host_input for_host{.is_in_doubt = true};
};

// This host's networks.
struct own_states : host_states {
    std::shared_ptr<const net::host_network> tables{};  // null while the kernel does not answer
    net::probe_senders senders{};
    std::set<net::ip_address> of_nodes{};
    std::size_t hosts_asked_by_arp = 0;
    std::chrono::steady_clock::time_point taken_at{};
    std::map<net::ip_address, host_signs> signs{};  // of silent hosts, without Corosync
};

struct snapshot {
    std::shared_ptr<const peer_states> peers = std::make_shared<peer_states>();
    std::shared_ptr<const own_states> own = std::make_shared<own_states>();

    // Null if this host has no such network.
    const network_facts* network(const std::string& interface) const;
    const network_facts* network(int interface_index) const;
    port_verdict verdict_on(const network_facts& one) const;
    host_signs signs_of(const net::ip_address& address) const;
};

}  // namespace diskhb::sensor
