// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/diskhbd/control_protocol.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "format/features.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/feature_report.hpp"

namespace diskhb::ringd {

namespace {

using daemon::to_ms;
using daemon::to_us;

// The incarnation as hexadecimal text, because most JSON parsers cannot represent every 64-bit
// number exactly.
std::string incarnation_text(std::uint64_t incarnation) {
    return incarnation == 0 ? std::string() : fmt::format("{:016x}", incarnation);
}

// The status of one node in the node list, even if the engine does not have the node as a peer yet.
control::ring_peer_status status_of(const ring_peer& node, const statistics& engine) {
    const auto found = std::ranges::find(engine.peers, node.node_id, &peer_status::node_id);
    const auto peer = found == engine.peers.end() ? peer_status() : *found;
    control::ring_peer_status status;
    status.node = node.node_id;
    status.name = node.name;
    status.address = net::to_string(node.address);
    status.state = peer_state_name(peer.state);
    if (peer.state != peer_state::unknown) {
        status.heard_ago_ms = to_ms(peer.heard_ago);
    }
    status.incarnation = incarnation_text(peer.incarnation);
    status.frames_read = peer.frames_read;
    status.frames_lost = peer.frames_lost;
    status.unread_by_peer = peer.unread_by_peer;
    status.acknowledges_us = peer.acknowledges_us;
    status.hears_us = peer.hears_us;
    status.lag_us_p50 = to_us(peer.lag_p50);
    status.lag_us_p99 = to_us(peer.lag_p99);
    status.lag_us_recent_most = to_us(peer.lag_recent_most);
    status.lag_us_most = to_us(peer.lag_most);
    status.deadline_breaches = peer.deadline_breaches;
    status.deadline_bursts = peer.deadline_bursts;
    daemon::set_statement(status, peer.program_version, peer.features);
    return status;
}

control::receive_status status_of(const receive_area_status& area) {
    control::receive_status status;
    status.volume = area.volume;
    status.nodes = area.nodes;
    status.state = ring_state_name(area.state);
    status.error = area.error;
    status.io_errno = area.io_errno;
    status.volume_uuid = area.volume_uuid;
    status.read_latency_us_p50 = to_us(area.read_latency_p50);
    status.read_latency_us_p99 = to_us(area.read_latency_p99);
    status.io_pending_ms = to_ms(area.io_pending);
    if (area.table_seen_ago.count() != 0) {
        status.seen_ago_ms = to_ms(area.table_seen_ago);
    }
    return status;
}

control::ring_status status_of(const ring_snapshot& ring) {
    const auto& config = *ring.config;
    const auto& engine = ring.engine;
    control::ring_status status;
    status.interface = config.interface;
    status.link = config.link;
    status.address = net::to_string(config.address);
    status.interface_up = ring.interface_up;
    status.interface_error = ring.interface_error;
    status.qdisc = ring.qdisc;
    status.mtu = config.mtu_bytes;
    status.volume = config.volume;
    status.state = ring_state_name(engine.state);
    status.error = engine.ring_error;
    status.io_errno = engine.io_errno;
    status.incarnation = incarnation_text(engine.incarnation);
    status.memory_bytes = engine.memory_bytes;
    status.realtime = engine.is_realtime;
    status.seal_key_id = engine.seal_key_id;
    if (engine.backend != io_backend::automatic) {
        status.io = engine.backend == io_backend::uring ? "uring" : "posix";
    }
    status.slow_polling = engine.is_spare;
    status.ttl_ms = to_ms(config.engine.ttl);
    status.write_latency_us_p50 = to_us(engine.write_latency_p50);
    status.write_latency_us_p99 = to_us(engine.write_latency_p99);
    status.read_latency_us_p50 = to_us(engine.read_latency_p50);
    status.read_latency_us_p99 = to_us(engine.read_latency_p99);
    status.io_pending_ms = to_ms(engine.io_pending);
    daemon::set_features(status, format::ring_features(), voices_of(engine));
    status.read_deadline_ms = to_ms(config.engine.read_deadline);
    for (const auto& area : engine.receive_areas) {
        status.receive.push_back(status_of(area));
    }
    status.copy = ring.copy;
    for (const auto& peer : config.peers) {
        status.peers.push_back(status_of(peer, engine));
    }
    status.counters = counts_of(engine.counters, counter_name);
    status.packets = counts_of(ring.packets, tunnel_counter_name);
    if (ring.routed) {
        status.route_interface = config.route_interface;
        status.routed = *ring.routed;
    }
    return status;
}

}  // namespace

std::string status_reply(const daemon_config& config, const control::node_list_status& nodes,
                         const std::vector<ring_snapshot>& rings,
                         const std::vector<control::route_status>& routes,
                         const std::optional<control::peers_status>& peers,
                         std::chrono::seconds uptime,
                         const std::optional<control::paths_status>& paths,
                         const std::optional<control::relay_status>& relay) {
    control::ring_daemon_status status;
    daemon::identify(status, config, uptime);
    status.node_list = nodes;
    for (const auto& ring : rings) {
        status.rings.push_back(status_of(ring));
    }
    status.routes = routes;
    status.peers = peers;
    status.paths = paths;
    status.relay = relay;
    return control::json_text(control::as_json(status));
}

std::string ping_reply(std::chrono::nanoseconds round_trip) {
    return control::json_text(control::as_json(control::ping_reply{true, to_us(round_trip)}));
}

std::string ping_error_reply(const boost::system::error_code& error, std::uint32_t node_id,
                             std::chrono::milliseconds timeout) {
    if (error == errc::timed_out) {
        return daemon::error_reply(
            fmt::format("no reply from node {} within {} ms", node_id, timeout.count()),
            exit_failed);
    }
    if (error == errc::no_such_node) {
        return daemon::error_reply(fmt::format("node {} is not on this ring", node_id), exit_usage);
    }
    if (error == errc::not_joined) {
        return daemon::error_reply("this node has not joined the ring: see diskhb status",
                                   exit_volume);
    }
    return daemon::error_reply(error.message(), exit_failed);
}

}  // namespace diskhb::ringd
