// SPDX-License-Identifier: BSD-3-Clause
// Manages the copies of the rings' writes: runs the copy commands, watches diskhb-copyd, and
// handles requests for an immediate copy, made on this node or by other nodes. A request to another
// node is sent on two paths: over the ring, which may still work in that direction, and via UDP
// between the nodes' addresses on Corosync's link 0. Main thread, except on_ring_message().
#pragma once

#include <spdlog/fwd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/control_request.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/daemon/control_server.hpp"
#include "plugin/net/datagram_inbox.hpp"
#include "plugin/sites/copy_command.hpp"
#include "plugin/sites/copy_message.hpp"
#include "plugin/sites/copy_network.hpp"
#include "plugin/sites/copy_report.hpp"

namespace diskhb::ringd {

// The parts of a ring that the service uses.
struct ring_access {
    const ring_config* config = nullptr;
    std::function<diskhb::statistics()> statistics;
    // How many times this node has written its table block.
    std::function<std::uint64_t()> count_writes;
    // Sends a daemon message over the ring. The message may be lost.
    std::function<void(std::uint32_t to, packet_type type, std::span<const std::byte> bytes)> send;
};

class copy_service {
  public:
    copy_service(boost::asio::io_context& loop, const daemon_config& config,
                 std::vector<ring_access> rings, spdlog::logger& log);
    ~copy_service();
    copy_service(const copy_service&) = delete;
    copy_service& operator=(const copy_service&) = delete;

    void start();
    // Handles a `copy` request from the control socket.
    void handle(const control::control_request& request,
                const daemon::control_server::answer_function& answer);
    // Handles a daemon message with the topic `copy`. Callable from any thread; does not block or
    // throw, and drops messages that arrive too fast.
    void on_ring_message(std::uint32_t from, std::span<const std::byte> bytes) noexcept {
        inbox_.put(from, bytes);
    }
    control::replication_status report(const ring_config& ring) const;

  private:
    struct copied_ring {
        ring_access access;
        std::unique_ptr<copy_command> command;
        control::replication_status builtin = without_copyd({});
        std::uint64_t requests = 0;
        std::uint64_t peer_requests = 0;
    };
    class errand;
    // Called once; `error` is empty on success.
    using done_function = std::function<void(const std::string& error, int exit_code)>;

    void copy_here(const control::control_request& request,
                   const daemon::control_server::answer_function& answer);
    void copy_ring(copied_ring& ring, bool wait, std::chrono::milliseconds timeout,
                   done_function done);
    void wait_for_run(copied_ring& ring, std::uint64_t run,
                      std::chrono::steady_clock::time_point end, done_function done);
    void ask_node(const control::control_request& request,
                  const daemon::control_server::answer_function& answer);
    void send(const copied_ring& ring, const copy_message& message);
    void on_message(const copy_message& message, message_path path);
    void on_request(const copy_message& message, message_path path);
    void watch_copyd();
    copied_ring* find_link(std::uint32_t link);

    boost::asio::io_context& loop_;
    const daemon_config& config_;
    spdlog::logger& log_;
    std::vector<copied_ring> rings_;
    copy_request_gate gate_;
    // Pending requests to other nodes, by token.
    std::map<std::uint64_t, std::weak_ptr<errand>> errands_;
    boost::asio::steady_timer copyd_timer_;
    copy_network network_;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
