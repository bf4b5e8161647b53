// SPDX-License-Identifier: BSD-3-Clause
// Pairs this node's addresses with those that the other nodes name, and knows on which of these
// subnets the nodes have reached each other. A pure state machine, which counts steps of 100 ms;
// not thread-safe.
#pragma once

#include <map>

#include "plugin/config/peer_config.hpp"
#include "plugin/sensor/network_judge.hpp"
#include "plugin/traffic/peers/own_subnets.hpp"

namespace diskhb::traffic {

// Subnets that only look alike, such as those of containers, stay at `none`.
enum class subnet_proof {
    none,
    arp,    // the node's own MAC address has answered, so a firewall drops the probes
    probe,  // only these are covered
};

struct shared_subnet {
    std::uint32_t node_id = 0;
    net::ip_address source;
    subnet_proof proof = subnet_proof::none;
    net::mac_address mac{};   // of the other node
    bool is_listed = false;   // by the other node, at present
    unsigned arp_missed = 0;  // questions since the last answer
    unsigned age = 0;

    bool is_silent() const noexcept {
        return proof == subnet_proof::arp && arp_missed >= sensor::network_judge::lost_after;
    }
};

class shared_subnets {
  public:
    // A node repeats its list. One that beats without it has no `peers`.
    static constexpr unsigned list_interval = 100;
    static constexpr unsigned list_lifetime = 350;
    // A node that has restarted in a fault may have forgotten a subnet that is still needed.
    static constexpr unsigned drop_after_calm = 10;

    struct surroundings {
        std::vector<own_subnet> own{};
        std::set<net::ip_address> configured{};  // of all nodes
        std::set<net::ip_address> local{};       // all that this host has
        std::set<std::uint32_t> nodes{};
    };
    struct actions {
        std::vector<std::uint32_t> tell{};  // send our list to these nodes
        std::vector<net::ip_address> ask_by_arp{};
    };

    void take_own(surroundings now);
    void take_list(std::uint32_t node_id, subnet_list list);
    // Our list has changed.
    void tell_all();
    // Each ignores an address that is not paired.
    void take_probe(const net::ip_address& address);
    void take_arp(const net::ip_address& address, const net::mac_address& mac);
    // What an earlier diskhbd has known.
    void remember(const net::ip_address& address, const shared_subnet& pair);

    actions step(const std::set<std::uint32_t>& beating, bool is_calm);

    // By the other node's address.
    const std::map<net::ip_address, shared_subnet>& all() const noexcept { return pairs_; }
    // Grows with each take_own(), and whenever a pair or its proof may have changed.
    std::uint64_t revision() const noexcept { return revision_; }
    // Null if the node has sent none.
    const subnet_list* list_of(std::uint32_t node_id) const;

  private:
    struct other_node {
        std::optional<subnet_list> list;
        unsigned unheard_for = 0;  // while it beats
        unsigned untold_for = list_interval;
        unsigned repeats_left = 0;  // the ring may lose a message
    };

    void pair_up();
    void add_pair(std::uint32_t node_id, const subnet_entry& theirs);
    bool is_obsolete(const net::ip_address& address, const shared_subnet& pair) const;
    bool is_list_due(other_node& node);

    surroundings around_;
    std::map<std::uint32_t, other_node> nodes_;
    std::map<net::ip_address, shared_subnet> pairs_;
    unsigned calm_for_ = 0;
    std::uint64_t revision_ = 1;
};

}  // namespace diskhb::traffic
