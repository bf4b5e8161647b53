// SPDX-License-Identifier: BSD-3-Clause
// Runs the relay (doc/admin/relay.md) for each port on a network that another node shares, in both
// roles: asks for a neighbour while the port is lost, and lends it to others while it works. Main
// thread only; the packets take other threads.
#pragma once

#include <future>

#include "plugin/net/datagram_inbox.hpp"
#include "plugin/paths/path_service.hpp"
#include "plugin/traffic/reconciler.hpp"
#include "plugin/traffic/relay/cut_ports.hpp"
#include "plugin/traffic/relay/lent_port.hpp"
#include "plugin/traffic/relay/relay_recorder.hpp"
#include "plugin/traffic/relay/relay_report.hpp"
#include "plugin/traffic/ring_traffic.hpp"

namespace diskhb::ringd {

class relay_service {
  public:
    // All must outlive the service.
    struct parts {
        const daemon_config& config;
        const path_service& paths;
        sensor& network;
        reconciler& shared;
        const port_inlet& inlet;
        net::netlink& kernel;
        spdlog::logger& log;
    };

    // `ring` is the one with `peers`. No ring may have started yet.
    relay_service(boost::asio::io_context& loop, ring_traffic& ring, const parts& others);

    // Call after each step of the sensor.
    void step();
    // Call before the rings stop.
    void stop();
    control::relay_status report() const;

  private:
    struct own_port {
        relay_policy policy;
        relay_recorder recorder;
        std::string obstacle;                    // to being relayed
        std::string error;                       // of lending
        std::vector<net::ip_address> confirmed;  // the neighbour claims these
        std::map<std::uint32_t, std::vector<net::ip_address>> claimed;  // for other nodes
        std::map<std::uint32_t, std::optional<bool>> proven;            // as these tell
        relay_state at_best = relay_state::complete;                    // by the neighbour's offer
        unsigned lent_at = 0;
    };

    bool on_datagram(std::uint32_t from, ring_datagram datagram);
    void on_message(std::uint32_t from, std::span<const std::byte> bytes);
    void on_request(std::uint32_t from, const network_facts& port, relay_message request);
    void on_offer(std::uint32_t from, const network_facts& port, const relay_message& offer);

    void follow_volumes();
    std::string why_not_covered(const network_facts& port) const;
    std::vector<peer_path> paths_by(const network_facts& port) const;
    std::vector<std::uint32_t> candidates_for(const network_facts& port) const;
    std::optional<net::ip_address> name_of(const network_facts& port) const;
    void follow_port(const network_facts& port);
    relay_policy::action decide(const network_facts& port);
    void ask(const network_facts& port, const std::set<std::uint32_t>& nodes);
    void keep_way(const network_facts& port);
    void want_detours();
    void add_detour(const network_facts& port, kernel_wish& all);

    lent_port* lend(const network_facts& port);
    void follow_lent_ports();
    void update(lent_port& lent, const network_facts& port);
    void report_port(const network_facts& port, control::relay_status& status) const;

    const parts the_;
    snapshot seen_;
    relay_link link_;
    cut_ports cut_;
    relay_filter filter_;
    std::map<std::string, own_port> states_;        // of the covered interfaces
    std::map<std::string, std::string> uncovered_;  // the others, with the reason
    std::set<std::string> to_volumes_;
    std::future<std::set<std::string>> next_to_volumes_;
    std::map<net::ip_address, net::mac_address> node_macs_;
    relay_journal journal_;
    decision_store decisions_{the_.log};
    unsigned steps_ = 0;
    boost::asio::thread_pool slow_{1};
    priority_mutex lock_;  // for changing lent_, and for using it on another thread
    std::map<std::string, std::unique_ptr<lent_port>> lent_;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
