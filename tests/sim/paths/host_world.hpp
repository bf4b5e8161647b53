// SPDX-License-Identifier: BSD-3-Clause
// A service_world of hosts with several networks. Each node runs the sensor on its kernel's tables
// and on raw answers, and the world knows which node clients can really reach.
#pragma once

#include <random>

#include "plugin/sensor/host_sensor.hpp"
#include "service_world.hpp"

namespace diskhb::paths_sim {

enum class nic_fault { none, cable, silent, firewall, loss, address, firewall_but_pings, deleted };

// Node N has the address 10.NETWORK.0.N there.
struct lan {
    enum class outsider { none, ignores_pings, answers };

    bool is_of_cluster = false;
    bool has_service = false;  // a virtual IP, on the node that runs the services
    outsider gateway = outsider::none;
    outsider client = outsider::none;  // only the node with the virtual IP has seen it
    bool has_qnetd = false;

    // Faults.
    std::map<unsigned, nic_fault> nics{};
    nic_fault of_switch = nic_fault::none;
    bool is_router_down = false;
    bool blocks_nodes = false;       // from each other
    bool is_first_room_cut = false;  // node 1 is alone with a spare router
    unsigned relay_loss_percent = 0;
    bool gateway_ignores_relay = false;
    bool withdraws_service = false;
    bool withdraws_node = false;  // the fixed address of node 1
    bool has_guest = false;
    bool has_idle_client = false;  // no node knows it, and only node 2 hears its ARP
    bool has_stranger = false;     // in the neighbour table of node 1
    unsigned pings_per_s = 0;      // that the gateway answers, of all nodes together; 0: all
};

class host_world : public service_world {
  public:
    // With `has_network_manager`, a lost carrier takes addresses and routes away.
    host_world(unsigned nodes, std::vector<lan> networks, bool has_network_manager = false);

    // Whether all clients of the services could reach this node.
    bool can_serve(unsigned node) const;
    void repair();
    void forget(unsigned node) { hosts_.erase(node); }  // as a new diskhbd does
    const sensor::host_states& states(unsigned node) const { return hosts_.at(node).states; }

    std::vector<lan> lans;
    unsigned active = 1;
    bool has_relay = false;
    bool forwards = false;
    std::vector<std::string> client_networks;
    // Changes what the sensor of a node has found.
    std::function<void(unsigned node, diskhb::sensor::own_network&)> distort;
    std::map<sensor::question_kind, unsigned> asked;  // by node 1

  private:
    struct host {
        sensor::host_sensor sensor;
        sensor::question_list questions;
        sensor::host_states states;
        std::vector<sensor::answer> answers;
        std::vector<sensor::answer> relayed_answers;
        std::vector<unsigned> read;  // what the last reading depended on
    };

    nic_fault fault_of(unsigned node, const lan& where) const;
    bool passes_ip(unsigned node, const lan& where) const;
    void follow_wiring();
    net::host_network tables_of(unsigned node) const;
    void read(unsigned node, host& own);
    std::optional<sensor::answer> reply_to(unsigned node, const sensor::question& one);
    void broadcast(unsigned node, int index);
    bool has_budget(const lan& where);
    bool passes_relay(const sensor::question& one);
    sensor::relay_input relay_of(unsigned node, host& own) const;
    void step_sensor(unsigned node, paths::path_input& input);

    unsigned nodes_;
    bool has_network_manager_;
    std::map<unsigned, host> hosts_;
    std::map<unsigned, milliseconds> heard_by_qnetd_;
    milliseconds budget_at_{0};  // of the gateway, for its next ping
    std::mt19937 random_{1};     // NOLINT(cert-msc32-c,cert-msc51-cpp): each run must be the same
};

}  // namespace diskhb::paths_sim
