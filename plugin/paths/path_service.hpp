// SPDX-License-Identifier: BSD-3-Clause
// Runs the sensor's probes and path_policy: gives it what the rings and the snapshot show, and
// applies its decision. It has its own thread, which waits for nothing, so a main loop that hangs
// in the kernel holds up no decision. The public functions are for the main thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "plugin/host/network_record.hpp"
#include "plugin/paths/episode/episode_finder.hpp"
#include "plugin/paths/episode/episode_journal.hpp"
#include "plugin/paths/episode/episode_service.hpp"
#include "plugin/paths/flow_watch.hpp"
#include "plugin/paths/link_muter.hpp"
#include "plugin/paths/loss_report.hpp"
#include "plugin/paths/manager_watch.hpp"
#include "plugin/paths/path_report.hpp"
#include "plugin/paths/replay/path_recorder.hpp"
#include "plugin/ring/running_ring.hpp"
#include "plugin/sensor/sensor.hpp"

namespace diskhb::ringd {

class path_service {
  public:
    // The rings, the sensor, the episodes and the log must outlive the service. `on_firewall_test`
    // is called on its thread.
    path_service(const std::vector<std::unique_ptr<running_ring>>& rings, sensor& network,
                 episode_service& episodes, spdlog::logger& log,
                 network_watch::firewall_listener on_firewall_test);
    ~path_service() { stop(); }
    path_service(const path_service&) = delete;
    path_service& operator=(const path_service&) = delete;

    void start(const daemon_config& config, const daemon::network_record& former);
    // Applies a changed configuration.
    void take_config(const daemon_config& config);
    // Ends the copies. A ring that stands back goes on doing so.
    void stop();

    manager_watch& manager() noexcept { return manager_; }

    // Why `peers` does not carry a lost subnet of the nodes now; empty if it carries them all.
    void take_uncarried(std::string why);
    // For the episodes: the addresses that `peers` carries, and the ports that are relayed.
    void take_carried(std::set<net::ip_address> addresses);
    void take_relayed(std::vector<control::relayed_port_status> ports);

    // These are at most one step old.
    control::paths_status report() const;
    // The other members that the relay may use.
    std::set<std::uint32_t> partners() const;
    // The nodes to which the ring has closed for good, so that it passes no traffic of theirs.
    std::set<std::uint32_t> shut_out() const;
    link_monitor::answer corosync() const { return corosync_.latest(); }

  private:
    using nanoseconds = std::chrono::nanoseconds;
    struct ring_state {
        running_ring* ring = nullptr;
        unsigned link = 0;
        statistics engine{};
        std::uint64_t packets = 0;  // that the host has sent into it
        nanoseconds used_at{0};
        nanoseconds wait{0};  // see mean_wait()
    };

    void step();
    void read_rings(nanoseconds now);
    void choose_rings(const link_monitor::answer& answer, nanoseconds now);
    const ring_state* ring_to(std::uint32_t node_id) const;
    peer_sight sight_of(std::uint32_t node_id, const link_monitor::answer& answer,
                        const network_findings& findings) const;
    flow_facts facts_of(std::uint32_t node_id, unsigned link,
                        const link_monitor::answer& answer) const;
    rules::own_network network_of(const own_states& own, proxmox_state proxmox);
    void apply(const path_decision& decision);
    void keep_record(const path_input& input, nanoseconds now);
    loss_sight loss_sight_of(std::uint32_t node_id, const link_monitor::answer& answer) const;
    std::vector<control::node_path_status> with_losses(const path_input& input,
                                                       const link_monitor::answer& answer);
    void tell(const path_input& input, const peer_states& peers, const own_states& own);
    void find_episodes(const path_input& input, const peer_states& peers, const own_states& own);
    void name_partners(const link_monitor::answer& answer);
    // Those problems that degrade the cluster.
    std::vector<std::string> failures(const own_states& own) const;
    std::vector<std::string> problems(const path_input& input, const link_monitor::answer& answer,
                                      const network_findings& findings) const;

    sensor& sensor_;
    episode_service& episodes_;
    spdlog::logger& log_;
    boost::asio::io_context loop_;
    link_monitor corosync_;
    link_set ring_links_ = 0;
    manager_watch manager_;

    // Used only by the thread.
    std::vector<ring_state> rings_;
    std::map<std::uint32_t, std::optional<unsigned>> chosen_;  // the link of a ring, by node id
    path_config loaded_;
    path_config config_;  // the same, with all nodes of Corosync
    network_watch watch_;
    flow_watch flows_;
    link_muter muter_;
    path_policy policy_;
    path_recorder recorder_{log_};
    path_decision decision_;
    path_report words_;
    loss_report faults_;
    episode_finder finder_;
    episode_journal journal_;
    std::vector<std::uint32_t> members_;  // the last that this Corosync has named
    unsigned steps_ = 0;
    unsigned losses_ = 0;
    unsigned uncarried_for_ = 0;  // steps
    unsigned blind_for_ = 0;
    std::string socket_;
    daemon::network_record record_;
    nanoseconds renew_at_{0};
    std::string record_error_;

    mutable std::mutex mutex_;  // guards the next six
    std::set<net::ip_address> carried_;
    std::vector<control::relayed_port_status> relayed_;
    std::string uncarried_;
    std::set<std::uint32_t> shut_out_;
    std::set<std::uint32_t> partners_;
    control::paths_status status_;

    std::thread thread_;
};

}  // namespace diskhb::ringd
