// SPDX-License-Identifier: BSD-3-Clause
// The hosts that are no nodes: what they and the switches answer, and to which node they send the
// packets for an address.
#pragma once

#include "addresses.hpp"
#include "manager.hpp"
#include "plugin/net/neighbour_packet.hpp"

namespace diskhb::situations {

class outsiders {
  public:
    struct onward {
        unsigned node = 0;
        bool is_by_ring = false;  // and so is the reply; or else by the network, as a stray packet
    };
    // The relay of all nodes.
    struct relay_hooks {
        // Where the packets go that `neighbour` receives for the address of another.
        std::function<std::optional<onward>(unsigned neighbour, const net::ip_address& address,
                                            bool is_proof)>
            passes_on;
        std::function<void(unsigned node, unsigned network, const net::neighbour_message&)> hear;
    };
    struct delivery {
        unsigned node = 0;
        double odds = 0;  // of a packet and its reply
    };

    outsiders(const stage& at, const wiring& wires, const manager& services, relay_hooks relay)
        : at_(at), wires_(wires), services_(services), relay_(std::move(relay)) {}

    // Call at each tick.
    void step();
    // An ARP frame of a node.
    void speak(unsigned node, unsigned network, const net::neighbour_message& message);
    // hosts_most for a virtual IP that no node has.
    unsigned holder_of(const net::ip_address& address) const;
    // Whether a question that leaves by the node's own NIC is answered, by whomever.
    bool answers(unsigned node, unsigned whom, unsigned network, packet kind);
    // The same for a ping from this address through the relay.
    bool answers_relayed(unsigned node, unsigned whom, const net::ip_address& sender,
                         bool is_proof);
    // The chance that a client gets an answer from a service now.
    double serves(place_kind place, std::size_t service);

  private:
    struct arp_entry {
        std::optional<unsigned> node{};
        time worked_at = long_ago;
    };

    bool holds(unsigned node, const net::ip_address& address) const;
    bool hears(unsigned from, unsigned to, unsigned network) const;
    void spread(unsigned from, unsigned network, const net::neighbour_message& message);
    void resolve(unsigned who, const net::ip_address& address, arp_entry& entry);
    delivery deliver(unsigned who, const net::ip_address& address, packet kind, bool is_proof);
    delivery pass_on(unsigned who, unsigned neighbour, const net::ip_address& address, packet kind,
                     bool is_proof);
    bool is_willing(unsigned whom);

    const stage& at_;
    const wiring& wires_;
    const manager& services_;
    address_plan plan_{at_.the, wires_};
    relay_hooks relay_;
    std::map<std::pair<unsigned, net::ip_address>, arp_entry> caches_;
    time pings_spent_until_ = long_ago;  // of a router that limits them
    unsigned serial_ = 0;                // of the questions in this tick
};

}  // namespace diskhb::situations
