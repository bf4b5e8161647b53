// SPDX-License-Identifier: BSD-3-Clause
// One running ring: its interface, its engine and the tunnel between them. Main thread only.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <set>
#include <span>
#include <string>

#include "plugin/config/ring_config.hpp"
#include "plugin/ring/change_log.hpp"
#include "plugin/ring/ring_interface.hpp"
#include "plugin/ring/ring_snapshot.hpp"
#include "plugin/ring/tunnel.hpp"

namespace spdlog {
class logger;
}

namespace diskhb::ringd {

class running_ring {
  public:
    // Called on the engine's threads for messages from the other nodes' daemons.
    using message_function = std::function<void(std::uint32_t from, daemon_topic topic,
                                                std::span<const std::byte> bytes)>;

    // Creates the interface. All arguments except on_message must outlive the ring. Throws
    // setup_error.
    running_ring(const ring_config& config, net::netlink& kernel, message_function on_message,
                 spdlog::logger& log);

    // Starts reading the interface, and joins the ring once the volume is available.
    void start();
    // Leaves the ring and stops reading packets; waits at most `timeout` for a hanging volume.
    void stop(std::chrono::milliseconds timeout);

    const ring_config& config() const noexcept { return config_; }
    node& engine() noexcept { return engine_; }
    ring_snapshot snapshot() const;

    // Follows the nodes' features, and logs changes since the last call; returns a status line for
    // systemd.
    std::string log_changes();
    // Checks and repairs the interface. Logs all repairs, but a persistent error only once.
    void check_interface();
    int interface_index() const noexcept { return interface_.index(); }

    // Switches to the nodes in `fresh`, without interrupting traffic with nodes already known.
    // `fresh` must have the same volumes. If this function returns an error, nothing has changed:
    // see node::set_peers. Afterwards, update config() with the same nodes, then call add_routes().
    boost::system::error_code take_nodes(const ring_config& fresh);
    // Adds the routes to the nodes in config(), without logging them as repairs.
    void add_routes();

    // `take` is offered each packet that is not for the ring's address, on the engine's threads,
    // and returns whether it took it. Call before start().
    using packet_function = std::function<bool(std::uint32_t from, std::span<const std::byte>)>;
    void set_other_traffic(packet_function take) { other_traffic_ = std::move(take); }
    // Whether all live nodes take merged packets. Thread-safe.
    bool are_merged_taken() const noexcept { return are_merged_taken_; }

    // For path_service, on its threads. See node_options::note.
    void set_note(const node_note& note) noexcept;
    tunnel& packets() noexcept { return tunnel_; }

  private:
    // Shared with the engine, whose thread may outlive this object if it hangs in I/O.
    struct shared_note;

    // Checks and repairs the interface; logs whether it went down or came up, and new errors.
    void follow_interface();
    // Leaves the record by which later daemons refuse an unsealed volume; see key_in().
    void record_seal();

    const ring_config& config_;
    spdlog::logger& log_;
    ring_interface interface_;
    packet_function other_traffic_;
    std::atomic<bool> are_merged_taken_{false};
    std::shared_ptr<shared_note> note_;
    tunnel tunnel_;
    node engine_;  // delivers into tunnel_, so it must be destroyed before tunnel_
    change_log changes_;
    interface_report report_;
    std::set<std::string> known_errors_;
    bool has_seen_seal_ = false;
    std::future<std::string> seal_problem_;  // valid while the record is being written
};

}  // namespace diskhb::ringd
