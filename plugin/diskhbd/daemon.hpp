// SPDX-License-Identifier: BSD-3-Clause
// diskhbd: one engine and one TUN per ring (two if routes or `peers` use it), and a main loop for
// all tasks that are not urgent: signals, the control socket, the change log, interface repairs,
// systemd. Packets never pass through the main loop. Threads: the main loop, two for pings and
// reloads, one for netlink, up to four for the paths, and for each ring the TUN readers (`tunnel`,
// `route_tunnel`) and the threads of the engine (`node`).
#pragma once

#include <spdlog/fwd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/control_request.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/daemon/control_server.hpp"
#include "plugin/diskhbd/control_protocol.hpp"
#include "plugin/diskhbd/node_list.hpp"
#include "plugin/diskhbd/running_addresses.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/paths/path_service.hpp"
#include "plugin/sites/copy_service.hpp"
#include "plugin/traffic/peers/peer_service.hpp"
#include "plugin/traffic/reconciler.hpp"
#include "plugin/traffic/relay/relay_service.hpp"
#include "plugin/traffic/ring_traffic.hpp"
#include "plugin/traffic/routes/route_service.hpp"

namespace diskhb::ringd {

class ring_daemon {
  public:
    // Creates the control socket and the interfaces. `root` is the parsed diskhb.toml. Throws
    // setup_error.
    ring_daemon(daemon_config config, toml::table root, std::string config_path,
                spdlog::logger& log);
    ~ring_daemon();

    // Runs until SIGTERM or SIGINT. Then returns within two seconds, even if a volume hangs, and
    // leaves the interfaces and the control socket free for the next daemon. A thread in
    // uninterruptible I/O keeps the process as a zombie until the volume responds.
    void run();

  private:
    // Each does all that those before it do.
    enum class reload_cause { names, nodes, administrator };

    void make_relay();
    void follow_network();
    void keep_last_resort();
    void reload(reload_cause cause);
    void on_reload(const daemon_config& read, const toml::table& root, bool was_asked);
    daemon_config in_force(const daemon_config& config, const toml::table& root) const;
    void follow_settings();
    void apply_config();
    void resolve_qnetd();
    void take_nodes(node_list_change change);
    void look_at_nodes();
    void follow_corosync();
    void follow_addresses(const corosync::link_report& running);
    bool is_between_corosyncs() const;
    control::node_list_status node_list();
    // Logs what has changed in the rings. Returns one line for systemd with the state of each ring.
    std::string log_changes();
    void check_interfaces();
    void follow_stall();
    std::optional<std::string> stall_text() const;
    void handle_request(const std::string& line,
                        const daemon::control_server::answer_function& answer);
    void handle_ping(const control::control_request& request,
                     const daemon::control_server::answer_function& answer);
    std::vector<ring_access> ring_accesses();
    std::vector<ring_snapshot> snapshots() const;
    void stop();

    // Rings and services hold references to this configuration, so a reload changes its node lists
    // in place.
    daemon_config config_;
    toml::table root_;      // the diskhb.toml from which config_.paths is derived
    std::string settings_;  // those of Corosync, likewise; empty while it does not run
    const std::string config_path_;
    spdlog::logger& log_;
    const std::chrono::steady_clock::time_point started_;
    const std::unique_ptr<traffic::port_inlet>
        inlet_;  // null without the relay; made before any thread
    boost::asio::io_context loop_;
    boost::asio::signal_set signals_;
    // Also used by reload(), which may wait for name resolution.
    boost::asio::thread_pool ping_threads_;
    node_list_watch nodes_;
    std::string nodes_text_;    // the last text that was logged about the node list
    std::string reload_error_;  // error from the last reload; empty if it succeeded
    std::vector<corosync::conf_node> followed_ = config_.nodes;  // what the last reload has tried
    diskhbd::address_book followed_addresses_;                   // likewise
    unsigned looks_since_followed_ = 0;
    unsigned looks_without_cluster_ = 0;
    bool is_reloading_ = false;
    bool is_resolving_ = false;
    std::optional<reload_cause> waiting_reload_;
    net::netlink kernel_;
    traffic::reconciler reconciler_{config_, kernel_};
    const host::network_record former_ = host::read_network_record(config_.control_socket);
    sensor::sensor sensor_{config_, kernel_, former_};
    paths::episode_service episodes_{loop_};
    std::uint64_t checked_changes_ = 0;
    bool has_stalled_ = false;
    bool is_stall_logged_ = false;
    std::unique_ptr<daemon::control_server> control_;
    std::vector<std::unique_ptr<running_ring>> rings_;
    std::vector<std::unique_ptr<traffic::ring_traffic>> traffic_;  // one for each ring
    std::unique_ptr<copy_service> copies_;
    std::unique_ptr<route_service> routes_;
    std::unique_ptr<paths::path_service> paths_;
    std::unique_ptr<peer_service> peers_;  // null unless a ring has peers = true
    std::unique_ptr<traffic::relay_service> relay_;
    std::string status_text_;
};

}  // namespace diskhb::ringd
