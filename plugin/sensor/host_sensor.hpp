// SPDX-License-Identifier: BSD-3-Clause
// The part of the sensor that judges this host's networks, from the kernel's tables, the other
// nodes' reports and raw answers. A pure state machine, step(input) -> questions and states, every
// 100 ms. Not thread-safe.
#pragma once

#include <chrono>
#include <memory>

#include "plugin/host/network_record.hpp"
#include "plugin/sensor/sensed_network.hpp"

namespace diskhb::sensor {

// The way to a host that the configuration names.
struct way_out {
    int interface_index = 0;  // 0: not known
    net::ip_address address;
    net::ip_address hop;
};

// What the key `probe` of a [[route]] asks for.
struct route_target {
    way_out way;
    net::ip_address source;
    std::chrono::milliseconds interval{0};  // 0: this node does not use the route
};

struct route_state {
    int interface_index = 0;
    std::uint64_t probes = 0;                                      // that have had their time
    bool was_answered = true;                                      // the last of them
    notes::network_state gateway = notes::network_state::unknown;  // by ARP, while probes are lost
};

struct relay_input {
    bool is_on = false;
    // The interfaces that have a neighbour now, each with the best state that it can reach.
    std::map<int, relay_state> relayed{};
    std::vector<answer> answers{};  // apart from the others, since they show no working NIC
};

struct host_input {
    std::vector<notes::network_report> told{};  // by the other nodes
    bool is_in_doubt = false;                   // all networks to a living node are silent
    std::set<net::ip_address> doubted{};        // own addresses from which a living node is missed
    std::vector<answer> answers{};
    bool may_ask = true;  // this process has the right
    relay_input relay{};
    unsigned nodes_missed = 0;  // living ones
    // The reports of the nodes that Corosync's network has lost, and that the ring may keep.
    std::map<std::uint32_t, notes::network_report> missed{};
};

struct host_states {
    std::vector<network_facts> networks;
    std::vector<route_state> routes;  // in the order of diskhb.toml
    own_network summary;
    net::network_use use;
    std::string no_evidence;  // see control::services_status
};

class host_sensor {
  public:
    explicit host_sensor(const host::network_record& former = {})
        : served_nodes_alone_(former.serves_nodes_alone), former_strangers_(former.strangers) {}

    // The key `client_networks`; empty without it.
    void name_clients(const std::vector<std::string>& interfaces);

    void take(std::shared_ptr<const net::host_network> host, const net::link_addresses& own,
              std::set<net::ip_address> of_nodes);
    // A way that is not known any more is kept.
    void aim(const std::optional<way_out>& qnetd, const std::vector<route_target>& routes);
    host_states step(const host_input& input, question_list& questions);

  private:
    struct route_probe {
        route_target target;
        route_state state{};
        inquiry gateway{inquiry::role::next_hop};
        std::chrono::milliseconds due_in{0};
        std::optional<std::uint32_t> token{};
        bool is_answered = false;
    };

    void hear_nodes(const std::vector<notes::network_report>& told);
    std::vector<answer> from_outside(const std::vector<answer>& answers);
    void probe(route_probe& route, std::span<const answer> answers, question_list& questions);
    void inquire(inquiry& whom, int interface_index, const host_input& input,
                 question_list& questions) const;
    // For each of networks_, in their order.
    std::vector<std::vector<const notes::network_view*>> counterparts(
        std::span<const notes::network_report> told) const;
    std::map<int, std::vector<missed_node>> missed_by_network(const host_input& input) const;
    bool is_doubted(const network_facts& network, const host_input& input) const;
    std::vector<sensed_network*> by_importance();
    host_states states();
    bool are_clients_relayed(const host_states& found) const;

    std::shared_ptr<const net::host_network> host_ = std::make_shared<net::host_network>();
    std::set<net::ip_address> of_nodes_;
    std::map<int, sensed_network> networks_;  // by the interface's index, or -1 - Corosync's link
    bool served_nodes_alone_;
    std::map<std::string, std::string> former_strangers_;  // until their interface is read
    std::optional<std::string> misnamed_;                  // in client_networks
    bool is_calm_ = true;
    unsigned nodes_missed_ = 0;
    unsigned vanished_for_ = 0;  // steps for which a network of clients counts that has gone
    std::optional<way_out> qnetd_way_;
    inquiry qnetd_{inquiry::role::gateways};
    std::vector<route_probe> routes_;
    std::uint32_t tokens_ = 0;
};

}  // namespace diskhb::sensor
