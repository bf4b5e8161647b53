// SPDX-License-Identifier: BSD-3-Clause
#include "engine/node_options_check.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "format/frame.hpp"

namespace diskhb {
namespace {

using namespace std::chrono_literals;
using std::chrono::nanoseconds;

template <class Value>
void require(const char* name, Value value, Value least, Value most) {
    if (value < least || value > most) {
        throw setup_error(exit_config, fmt::format("{} is {}; it must be between {} and {}", name,
                                                   value, least, most));
    }
}

// Receive volumes must be distinct, and each node may belong to at most one of them.
void check_receive_from(const node_options& options, const std::string& send_volume) {
    std::set<std::string> paths = {send_volume};
    std::set<std::uint32_t> nodes;
    for (const receive_volume& each : options.receive_from) {
        if (each.path.empty() || each.nodes.empty()) {
            throw setup_error(
                exit_config,
                fmt::format(
                    "receive volume '{}' for {} nodes: a path and at least one node are required",
                    each.path, each.nodes.size()));
        }
        if (!paths.insert(each.path).second) {
            throw setup_error(exit_config, fmt::format("{} is listed twice: the send volume and "
                                                       "the receive volumes must all be different",
                                                       each.path));
        }
        for (const std::uint32_t id : each.nodes) {
            if (!std::ranges::contains(options.peers, id)) {
                throw setup_error(
                    exit_config,
                    fmt::format("node {}, listed for receive volume {}, is not a peer of this node",
                                id, each.path));
            }
            if (!nodes.insert(id).second) {
                throw setup_error(exit_config,
                                  fmt::format("node id {} has two receive volumes", id));
            }
        }
    }
}

}  // namespace

nanoseconds poll_spare_max(const node_options& options) noexcept {
    const nanoseconds most = std::min({nanoseconds(1s), options.ttl / 4, options.peer_timeout / 8});
    return options.read_deadline == 0ns ? most : std::min(most, options.read_deadline / 3);
}

node_options checked_options(node_options options, const std::string& send_volume) {
    require("realtime_priority", options.realtime_priority, 0, 99);
    require<nanoseconds>("ttl", options.ttl, 1ms, 10s);
    require<nanoseconds>("beat_interval", options.beat_interval, 5ms, 10s);
    require<nanoseconds>("peer_timeout", options.peer_timeout, options.beat_interval * 3, 60s);
    require<nanoseconds>("poll_idle", options.poll_idle, 100us,
                         std::min<nanoseconds>(1s, options.peer_timeout / 8));
    if (options.poll_spare > options.poll_idle) {
        require<nanoseconds>("poll_spare", options.poll_spare, 0ns, poll_spare_max(options));
    }
    if (options.max_iops != 0) {
        require<std::uint32_t>("max_iops", options.max_iops, 50, 1'000'000);
    }
    require<nanoseconds>("poll_slowest", options.poll_slowest, 0ns, poll_spare_max(options));
    require<nanoseconds>("work_time", options.work_time, 0ns, 60s);
    require<nanoseconds>("poll_hot", options.poll_hot, 0ns, options.poll_idle);
    require<nanoseconds>("hot_time", options.hot_time, 0ns, 1s);
    require<nanoseconds>("flush_deadline", options.flush_deadline, 1us, options.ttl);
    constexpr std::size_t frame = format::frame_bytes(max_datagram_bytes);
    require<std::size_t>("queue_bytes", options.queue_bytes, frame * 4, 1U << 30);
    if (options.routed_queue_bytes != 0) {
        require<std::size_t>("routed_queue_bytes", options.routed_queue_bytes, frame, 1U << 30);
        // The minimum is above the size of the longest frame: a frame longer than
        // routed_flush_bytes would never be sent.
        require<std::size_t>("routed_flush_bytes", options.routed_flush_bytes, 80 << 10, 1U << 20);
    }
    require<std::size_t>("fill_bytes", options.fill_bytes, 1, options.queue_bytes);
    require<std::size_t>("batch_bytes", options.batch_bytes, frame + 16384, 1U << 20);
    require<std::size_t>("receive_bytes", options.receive_bytes, options.on_datagram ? 0 : frame,
                         1U << 30);
    if (options.message_window_bytes != 0) {
        require<std::size_t>("message_window_bytes", options.message_window_bytes,
                             max_message_bytes + 65536, 1U << 30);
    }
    std::sort(options.peers.begin(), options.peers.end());
    const auto last = std::unique(options.peers.begin(), options.peers.end());
    options.peers.erase(last, options.peers.end());
    if (options.node_id == 0 || std::ranges::contains(options.peers, 0U)) {
        throw setup_error(exit_config, "node id 0 is invalid: node ids start at 1");
    }
    if (std::ranges::contains(options.peers, options.node_id)) {
        throw setup_error(
            exit_config,
            fmt::format("node id {} is used by both this node and a peer", options.node_id));
    }
    if (options.read_deadline != 0ns) {
        require<nanoseconds>("read_deadline", options.read_deadline, 1ms, 60s);
    }
    check_receive_from(options, send_volume);
    return options;
}

}  // namespace diskhb
