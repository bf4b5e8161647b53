// SPDX-License-Identifier: BSD-3-Clause
// All that the relay decides on one node, in both roles: which ports it covers, whom it asks while
// one is lost, and whom it serves while one works. A pure state machine: every 100 ms,
// take_snapshot(), and then step(partners, now) -> actions. Not thread-safe.
#pragma once

#include <functional>

#include "plugin/config/ring_config.hpp"
#include "plugin/sensor/snapshot.hpp"
#include "plugin/traffic/relay/address_claims.hpp"

namespace diskhb::traffic {

std::vector<net::ip_address> addresses_to_relay(const sensor::network_facts& port);

// Each pointer to a port lasts until the next take_snapshot(). An argument `port` must be covered.
class relay_broker {
  public:
    using time = std::chrono::nanoseconds;
    using node_set = std::set<std::uint32_t>;
    // Takes each step of a port's policy, and may record it.
    using stepper = std::function<relay_policy::action(const sensor::network_facts&, relay_policy&,
                                                       sensor::port_verdict,
                                                       const std::vector<std::uint32_t>&, time)>;

    struct covered_port {
        relay_policy policy;
        std::string obstacle;                                         // to being relayed
        std::vector<net::ip_address> confirmed;                       // the neighbour claims these
        sensor::relay_state at_best = sensor::relay_state::complete;  // by the neighbour's offer
    };
    struct port_actions {
        const sensor::network_facts* port = nullptr;
        // Pass its packets by this node for relay_lifetime; 0: by none, from now on.
        std::optional<std::uint32_t> way{};
        bool announces = false;  // see address_claims::announce_own()
        std::vector<std::pair<std::uint32_t, relay_message>> requests{};  // send to these nodes
    };

    // The configuration must outlive this object.
    explicit relay_broker(const ringd::daemon_config& config, stepper step = {})
        : config_(config), step_(std::move(step)) {}

    // `to_volumes`: the interfaces that lead to the ring's volume. `lent`: those that still have
    // address_claims. Returns the ports for which take_obstacle() is due.
    std::vector<const sensor::network_facts*> take_snapshot(sensor::snapshot seen,
                                                            const std::set<std::string>& to_volumes,
                                                            const std::set<std::string>& lent);
    // A filter that relayed packets would evade; usually empty.
    void take_obstacle(const sensor::network_facts& port, std::string obstacle);
    // `partners`: the members that the relay may use. Leaves out ports with nothing to do.
    std::vector<port_actions> step(const node_set& partners, time now);

    // The port for a message from the ring; null if it must be ignored. Call before the next two.
    const sensor::network_facts* admit(std::uint32_t from, const relay_message& message,
                                       const node_set& partners);
    std::optional<port_actions> take_offer(std::uint32_t from, const sensor::network_facts& port,
                                           const relay_message& offer, const node_set& partners,
                                           time now);
    // Returns the offer that answers it. `claims` are those of the port.
    relay_message take_request(std::uint32_t from, const sensor::network_facts& port,
                               relay_message request, address_claims& claims, time now) const;

    // For the claims of a port. REQUIRES: the snapshot has tables, and the port a MAC address.
    port_surroundings surroundings_of(const sensor::network_facts& port);
    // For its speech_budget. `ports_lent` includes it. `has_taken`: it has addresses of other
    // nodes.
    std::size_t arp_limit(const sensor::network_facts& port, std::size_t ports_lent,
                          bool has_taken) const;

    // See relay_input::relayed.
    std::map<int, sensor::relay_state> relayed() const;
    relay_filter filter() const;
    const sensor::snapshot& seen() const noexcept { return seen_; }
    // Both by the interface's name; the second has the reason.
    const std::map<std::string, covered_port>& covered() const noexcept { return covered_; }
    const std::map<std::string, std::string>& uncovered() const noexcept { return uncovered_; }

  private:
    std::vector<const ringd::peer_path*> paths_by(const sensor::network_facts& port) const;
    std::vector<std::uint32_t> candidates_for(const sensor::network_facts& port,
                                              const node_set& partners) const;
    std::optional<net::ip_address> name_of(const sensor::network_facts& port) const;
    relay_policy::action decide(port_actions& todo, const node_set& partners, time now);
    void ask(port_actions& todo, const node_set& nodes) const;

    const ringd::daemon_config& config_;
    stepper step_;
    sensor::snapshot seen_;
    std::map<std::string, covered_port> covered_;
    std::map<std::string, std::string> uncovered_;
    std::map<net::ip_address, net::mac_address> node_macs_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::traffic
