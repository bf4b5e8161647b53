// SPDX-License-Identifier: BSD-3-Clause
// Reads the rings, Corosync and the snapshot for path_core, sends the probes, and applies and
// reports what the core decides. It has its own thread, which waits for nothing, so a main loop
// that hangs in the kernel holds up no decision. The public functions are for the main thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "plugin/paths/episode/episode_finder.hpp"
#include "plugin/paths/episode/episode_journal.hpp"
#include "plugin/paths/episode/episode_service.hpp"
#include "plugin/paths/flow_watch.hpp"
#include "plugin/paths/link_muter.hpp"
#include "plugin/paths/loss_report.hpp"
#include "plugin/paths/manager_watch.hpp"
#include "plugin/paths/path_core.hpp"
#include "plugin/paths/path_report.hpp"
#include "plugin/paths/replay/path_recorder.hpp"
#include "plugin/ring/running_ring.hpp"
#include "plugin/sensor/network_watch.hpp"
#include "plugin/sensor/sensor.hpp"

namespace diskhb::paths {

class path_service {
  public:
    // The rings, the sensor, the episodes and the log must outlive the service. `on_firewall_test`
    // is called on its thread.
    path_service(const std::vector<std::unique_ptr<ringd::running_ring>>& rings,
                 sensor::sensor& network, episode_service& episodes, spdlog::logger& log,
                 sensor::network_watch::firewall_listener on_firewall_test);
    ~path_service() { stop(); }
    path_service(const path_service&) = delete;
    path_service& operator=(const path_service&) = delete;

    void start(const ringd::daemon_config& config, const host::network_record& former);
    // Applies a changed configuration.
    void take_config(const ringd::daemon_config& config);
    // Ends the copies. A ring that stands back goes on doing so.
    void stop();

    manager_watch& manager() noexcept { return manager_; }

    // Why `peers` does not carry a lost subnet of the nodes now; empty if it carries them all.
    void take_uncarried(std::string why);
    // For the episodes: the addresses that `peers` carries, and the ports that are relayed.
    void take_carried(std::set<net::ip_address> addresses);
    void take_relayed(std::vector<control::relayed_port_status> ports);

    // The probes are read once a step. Call this when one has been injected, which must not wait.
    void read_probes();

    // These are at most one step old.
    control::paths_status report() const;
    // The other members that the relay may use.
    std::set<std::uint32_t> partners() const;
    ringd::link_monitor::answer corosync() const { return corosync_.latest(); }

  private:
    using nanoseconds = std::chrono::nanoseconds;
    void step();
    void read_rings();
    void divert();
    sensor::network_findings probe(bool is_drill);
    flow_facts facts_of(std::uint32_t node_id, unsigned link) const;
    void apply();
    void keep_record(nanoseconds now);
    loss_sight loss_sight_of(std::uint32_t node_id,
                             const ringd::link_monitor::answer& answer) const;
    std::vector<control::node_path_status> with_losses(const path_input& input,
                                                       const ringd::link_monitor::answer& answer);
    void tell(const path_input& input, const sensor::peer_states& peers,
              const sensor::own_states& own);
    void find_episodes(const path_input& input, const sensor::peer_states& peers,
                       const sensor::own_states& own);
    // Those problems that degrade the cluster.
    std::vector<std::string> failures(const sensor::own_states& own) const;
    std::vector<std::string> problems(const path_input& input,
                                      const ringd::link_monitor::answer& answer,
                                      const sensor::network_findings& findings) const;

    sensor::sensor& sensor_;
    episode_service& episodes_;
    spdlog::logger& log_;
    boost::asio::io_context loop_;
    ringd::link_monitor corosync_;
    manager_watch manager_;

    // Used only by the thread.
    std::vector<ringd::running_ring*> rings_;
    std::vector<ring_reading> readings_;  // in the same order
    path_core core_{readings_};
    const config::path_config& config_ = core_.config();
    const path_decision& decision_ = core_.outcome().decision;
    sensor::network_watch watch_;
    flow_watch flows_;
    link_muter muter_;
    path_recorder recorder_{log_};
    path_report words_;
    std::vector<control::forecast_row> forecast_;  // renewed once a second
    unsigned steps_ = 0;
    bool has_relay_ = false;
    loss_report faults_;
    episode_finder finder_;
    episode_journal journal_;
    std::vector<std::uint32_t> members_;  // the last that this Corosync has named
    std::string socket_;
    host::network_record record_;
    nanoseconds renew_at_{0};
    std::string record_error_;

    mutable std::mutex mutex_;  // guards the next five
    std::set<net::ip_address> carried_;
    std::vector<control::relayed_port_status> relayed_;
    std::string uncarried_;
    std::set<std::uint32_t> partners_;
    control::paths_status status_;

    std::thread thread_;
};

}  // namespace diskhb::paths
