// SPDX-License-Identifier: BSD-3-Clause
// Runs the relay (doc/admin/relay.md) for each port on a network of Corosync, in both roles: asks
// for a neighbour while the port is lost, and lends it to others while it works. Main thread only;
// the packets take other threads.
#pragma once

#include "plugin/ringd/path/port_evidence.hpp"
#include "plugin/ringd/peer/peer_service.hpp"
#include "plugin/ringd/relay/cut_ports.hpp"
#include "plugin/ringd/relay/lent_port.hpp"

namespace diskhb::ringd {

class relay_service {
  public:
    // All must outlive the service.
    struct parts {
        const daemon_config& config;
        const path_service& paths;
        const port_watch& watch;
        port_evidence& evidence;
        peer_service& peers;
        detours& shared;
        const port_inlet& inlet;
        net::netlink& kernel;
        spdlog::logger& log;
    };

    // `ring` is the one with `peers`. No ring may have started yet.
    relay_service(boost::asio::io_context& loop, running_ring& ring, const parts& others);

    // Call after each step of the evidence.
    void step();
    // Call before the rings stop.
    void stop();
    control::relay_status report() const;

  private:
    struct own_port {
        relay_policy policy;
        std::string obstacle;                    // to being relayed
        std::string error;                       // of lending
        std::vector<net::ip_address> confirmed;  // the neighbour claims these
        std::map<std::uint32_t, std::vector<net::ip_address>> claimed;  // for other nodes
        unsigned lent_at = 0;
    };

    bool on_datagram(std::uint32_t from, std::span<const std::byte> bytes);
    void on_message(std::uint32_t from, std::span<const std::byte> bytes);
    void on_request(const peer_path& path, const port_facts& port, relay_message request);
    void on_offer(std::uint32_t from, const port_facts& port, const relay_message& offer);

    std::vector<peer_path> paths_by(const port_facts& port) const;
    void follow_port(const port_facts& port);
    relay_policy::action decide(const port_facts& port);
    void ask(const port_facts& port, const std::set<std::uint32_t>& nodes);
    void keep_way(const port_facts& port);
    void keep_kernel();
    void add_detour(const port_facts& port, detour& all) const;

    lent_port* lend(const port_facts& port);
    void follow_lent_ports();
    void update(lent_port& lent, const port_facts& port);
    void log_changes();
    control::relayed_port_status status_of(std::uint32_t node_id, std::uint32_t neighbour,
                                           const std::string& port,
                                           const std::vector<net::ip_address>& addresses) const;

    const parts the_;
    relay_link link_;
    cut_ports cut_;
    relay_filter filter_;
    std::map<std::string, own_port> states_;
    std::map<net::ip_address, net::mac_address> node_macs_;
    control::relay_status logged_;
    unsigned steps_ = 0;
    boost::asio::thread_pool slow_{1};
    priority_mutex lock_;  // for changing lent_, and for using it on another thread
    std::map<std::string, std::unique_ptr<lent_port>> lent_;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
