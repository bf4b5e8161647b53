// SPDX-License-Identifier: BSD-3-Clause
// Runs path_policy: gives it what the rings, the probes and Corosync show, and applies its
// decision. It has its own thread, which waits for nothing, so a main loop that hangs in the kernel
// holds up no decision. The public functions are for the main thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "plugin/host/network_record.hpp"
#include "plugin/ringd/link/running_ring.hpp"
#include "plugin/ringd/path/flow_watch.hpp"
#include "plugin/ringd/path/link_monitor.hpp"
#include "plugin/ringd/path/manager_watch.hpp"
#include "plugin/ringd/path/path_report.hpp"
#include "plugin/ringd/path/port_watch.hpp"

namespace diskhb::ringd {

class path_service {
  public:
    // The rings and the log must outlive the service. `on_firewall_test` is called on its thread.
    path_service(const std::vector<std::unique_ptr<running_ring>>& rings, spdlog::logger& log,
                 network_watch::firewall_listener on_firewall_test);
    ~path_service() { stop(); }
    path_service(const path_service&) = delete;
    path_service& operator=(const path_service&) = delete;

    void start(const daemon_config& config, const daemon::network_record& former);
    void set_port(port_report port);
    // Applies a changed configuration.
    void take_config(const daemon_config& config);
    // Ends the copies. A ring that stands back goes on doing so.
    void stop();

    // These are at most one step old.
    control::paths_status report() const;
    network_findings findings() const;
    bool is_in_doubt() const noexcept { return is_in_doubt_; }  // see port_watch::step()
    bool is_drill() const noexcept { return is_drill_; }
    // See port_signs::nodes_missed. Where no probe has ever passed, knet's links tell.
    std::optional<unsigned> missed_from(const std::set<net::ip_address>& own) const;
    // The other members to which the ring is open.
    std::set<std::uint32_t> partners() const;
    corosync::link_report links() const { return corosync_.latest().links; }
    link_monitor::answer corosync() const { return corosync_.latest(); }
    std::set<net::ip_address> own_addresses() const {
        return corosync().links.local_addresses(ring_links_);
    }

  private:
    using nanoseconds = std::chrono::nanoseconds;
    struct ring_state {
        running_ring* ring = nullptr;
        unsigned link = 0;
        statistics engine{};
        std::uint64_t packets = 0;  // that the host has sent into it
        nanoseconds used_at{0};
    };

    void step();
    void read_rings(nanoseconds now);
    peer_sight sight_of(std::uint32_t node_id, const link_monitor::answer& answer,
                        const network_findings& findings, nanoseconds now) const;
    network_judge::surroundings surroundings_of(const peer_path& path,
                                                const link_monitor::answer& answer) const;
    const ring_state* ring_for_copies(std::uint32_t node_id, link_set up, nanoseconds now) const;
    flow_facts facts_of(std::uint32_t node_id, unsigned link, const link_monitor::answer& answer,
                        nanoseconds now) const;
    void apply(const path_decision& decision);
    void keep_record(const own_network& network, nanoseconds now);
    void keep_roles(nanoseconds now);
    port_report port() const;
    control::services_status services(rules::manager_state manager) const;
    void tell(const path_input& input, const link_monitor::answer& answer,
              network_findings findings);
    std::vector<std::string> problems(const path_input& input, const link_monitor::answer& answer,
                                      const network_findings& findings) const;

    spdlog::logger& log_;
    boost::asio::io_context loop_;
    link_monitor corosync_;
    link_set ring_links_ = 0;
    manager_watch manager_;
    std::atomic<bool> is_in_doubt_ = true;
    std::atomic<bool> is_drill_ = false;

    // Used only by the thread.
    std::vector<ring_state> rings_;
    path_config loaded_;
    path_config config_;  // the same, with all nodes of Corosync
    network_watch watch_;
    flow_watch flows_;
    path_policy policy_;
    path_decision decision_;
    path_report words_;
    unsigned steps_ = 0;
    unsigned losses_ = 0;
    std::string socket_;
    daemon::network_record record_;
    nanoseconds renew_at_{0};
    std::string record_error_;
    std::optional<rules::node_roles> roles_;
    nanoseconds renew_roles_at_{0};

    mutable std::mutex mutex_;  // guards the next four
    std::set<std::uint32_t> partners_;
    port_report port_;
    control::paths_status status_;
    network_findings findings_;

    std::thread thread_;
};

}  // namespace diskhb::ringd
