// SPDX-License-Identifier: BSD-3-Clause
// Runs the relay (doc/admin/relay.md): gives relay_broker its input, and sets up the ways and the
// lent ports that it asks for. Main thread only; the packets take other threads.
#pragma once

#include <future>

#include "plugin/net/datagram_inbox.hpp"
#include "plugin/paths/path_service.hpp"
#include "plugin/traffic/reconciler.hpp"
#include "plugin/traffic/relay/cut_ports.hpp"
#include "plugin/traffic/relay/lent_port.hpp"
#include "plugin/traffic/relay/relay_broker.hpp"
#include "plugin/traffic/relay/relay_recorder.hpp"
#include "plugin/traffic/relay/relay_report.hpp"
#include "plugin/traffic/ring_traffic.hpp"

namespace diskhb::traffic {

class relay_service {
  public:
    // All must outlive the service.
    struct parts {
        const ringd::daemon_config& config;
        const paths::path_service& paths;
        sensor::sensor& network;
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
        relay_recorder recorder;
        std::string error;                                              // of lending
        std::map<std::uint32_t, std::vector<net::ip_address>> claimed;  // for other nodes
        std::map<std::uint32_t, std::optional<bool>> proven;            // as these tell
        unsigned lent_at = 0;
    };

    bool on_datagram(std::uint32_t from, ring_datagram datagram);
    void on_message(std::uint32_t from, std::span<const std::byte> bytes);
    void on_request(std::uint32_t from, const sensor::network_facts& port,
                    const relay_message& request);

    void follow_volumes();
    relay_policy::action record_step(const sensor::network_facts& port, relay_policy& policy,
                                     sensor::port_verdict verdict,
                                     const std::vector<std::uint32_t>& candidates,
                                     relay_policy::time now);
    void act(const relay_broker::port_actions& todo);
    cut_port way_by(std::uint32_t neighbour, const sensor::network_facts& port) const;
    void want_detours();
    void add_detour(const sensor::network_facts& port, firewall::kernel_wish& all);

    lent_port* lend(const sensor::network_facts& port);
    void follow_lent_ports();
    void update(lent_port& lent, const sensor::network_facts& port);
    void report_port(const sensor::network_facts& port, control::relay_status& status) const;

    const parts the_;
    relay_link link_;
    cut_ports cut_;
    relay_broker broker_;
    const sensor::snapshot& seen_ = broker_.seen();
    std::map<std::string, own_port> states_;  // of the covered interfaces
    std::set<std::string> to_volumes_;
    std::future<std::set<std::string>> next_to_volumes_;
    relay_journal journal_;
    paths::decision_store decisions_{the_.log};
    unsigned steps_ = 0;
    boost::asio::thread_pool slow_{1};
    priority_mutex lock_;  // for changing lent_, and for using it on another thread
    std::map<std::string, std::unique_ptr<lent_port>> lent_;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::traffic
