// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/metrics.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "diskhb/statistics.hpp"
#include "plugin/quorum/commands/quorum_metrics.hpp"
#include "plugin/text/metric_sampler.hpp"
#include "plugin/traffic/relay/commands/relay_status.hpp"

namespace diskhb::cli {

namespace {

template <class Status>
void add_daemon(const text::sampler& all, const std::optional<Status>& status) {
    const auto out = all.with("daemon", Status::daemon);
    out.gauge("up", "Whether the daemon is responding on its control socket.", status.has_value());
    if (status) {
        out.label("build_info", "Version of the daemon", "version", status->version);
        out.gauge("uptime_seconds", "Time since the daemon was started.", status->uptime_s);
    }
}

void add_counters(const text::sampler& out, const control::ring_status& ring) {
    for (std::size_t index = 0; index < counter_count; ++index) {
        const auto which = static_cast<counter>(index);
        if (const auto count = control::find_count(ring.counters, counter_name(which))) {
            out.total(counter_name(which), fmt::format("Ring: {}.", counter_help(which)), *count);
        }
    }
    const auto add = [&](const char* subject, const char* owner, const auto& counts) {
        for (const auto& [name, count] : counts) {
            const auto help =
                fmt::format("Counter {} of the {} interface; see /usr/share/doc/diskhb/metrics.md.",
                            name, owner);
            out.about(subject).total(name, help, count);
        }
    };
    add("interface", "ring's", ring.packets);
    add("routed", "routes'", ring.routed.value_or(control::named_counts()));
}

// A route that this node uses, carries for other nodes, or both.
void add_route(const text::sampler& out, const control::route_status& route) {
    if (route.way) {
        out.choice("way", "Path that the route uses: 1 for the current path, 0 for the others.",
                   {"gateway", "ring", "none"}, *route.way);
        out.gauge("gateway_answers", "Whether the route's gateway is responding.",
                  route.gateway_answers.value_or(false));
        out.gauge("carriers_ready", "Number of nodes that are ready to carry the route's traffic.",
                  route.carriers_ready ? route.carriers_ready->size() : 0);
        out.total("changes", "Number of times the route has changed its path.",
                  route.changes.value_or(0));
    }
    if (route.can_carry) {
        const auto users = route.carried_for.value_or(std::vector<control::carried_node>());
        out.gauge("can_carry", "Whether this node can carry the route's traffic for other nodes.",
                  *route.can_carry);
        out.gauge("carried_nodes", "Number of nodes whose traffic this node is carrying.",
                  std::ranges::count(users, true, &control::carried_node::now));
    }
}

void add_peer_path(const text::sampler& out, const control::peer_path_status& path) {
    out.gauge("on_ring", "Whether traffic to the address goes over the ring.", path.way == "ring");
    out.gauge("network_answers",
              "Whether the address answers probes reliably, unless Corosync keeps reaching its "
              "node only over a ring.",
              path.network_answers);
    out.total("changes", "Switches between the network and the ring.", path.changes);
    out.total("packets_sent", "Packets sent to the address over the ring.", path.packets_sent);
    out.total("bytes_sent", "Bytes sent to the address over the ring.", path.bytes_sent);
    out.total("packets_received", "Packets received from it over the ring.", path.packets_received);
    out.total("bytes_received", "Bytes received from it over the ring.", path.bytes_received);
}

void add_node_path(const text::sampler& out, const control::node_path_status& path) {
    out.choice("way", "Corosync's path to the node: 1 for the current path, 0 for the others.",
               {"network", "ring", "none", "unknown"}, path.way);
    out.gauge("ring_stands_back", "Whether the ring stands back from the node.",
              path.ring_stands_back);
    out.gauge("avoided_links",
              "Number of faulty network links to the node that the ring makes up for.",
              path.avoided_links.size());
    out.total("changes",
              "Number of times the ring stood back or returned, or the avoided links changed.",
              path.changes);
    out.total("packets_acknowledged", "Corosync's packets that reached the node over a network.",
              path.packets_acknowledged);
    out.total("packets_lost", "Corosync's packets to the node that a network has lost.",
              path.packets_lost);
    out.total("packets_copied", "Corosync's packets to the node that were duplicated to a ring.",
              path.packets_copied);
    out.gauge("loss_ratio", "Share of Corosync's packets to the node that a faulty network loses.",
              path.loss_ratio);
    if (!path.interface.empty()) {
        out.label("interface_info", "The interface of the faulty network", "interface",
                  path.interface);
    }
    if (!path.cause.empty()) {
        out.label("cause_info", "Why the ring stands back or a link is avoided", "cause",
                  path.cause);
    }
}

void add_peer(const text::sampler& out, const control::ring_peer_status& peer) {
    // Add no sample while the volume is not responding on this node, because 0 would mean that the
    // peer is dead.
    if (peer.state != "unseen") {
        out.gauge("alive", "Whether the peer is still writing heartbeats to the volume.",
                  peer.state == "alive" || peer.state == "late");
    }
    out.gauge("late",
              "Whether the peer is reading this node's writes later than the read deadline.",
              peer.state == "late");
    out.gauge("acknowledges", "Whether the peer is reading this node's writes.",
              peer.acknowledges_us);
    out.gauge("hears_this_node", "Whether the peer is still reading this node's heartbeats.",
              peer.hears_us.value_or(false));
    out.seconds("heard_ago", "Time since the peer's last heartbeat.", peer.heard_ago_ms);
    out.gauge("unread_frames", "Frames from this node that the peer has not read yet.",
              peer.unread_by_peer);
    out.total("frames_read", "Frames from the peer that this node has read.", peer.frames_read);
    out.total("frames_lost",
              "Frames from the peer that were lost before this node could read them.",
              peer.frames_lost);
    out.latency("lag", "Time from a write by this node to the peer's acknowledgement.",
                peer.lag_us_p50, peer.lag_us_p99);
    out.gauge("lag_most_seconds",
              "Longest time from a write by this node to the peer's acknowledgement since diskhbd "
              "was started.",
              peer.lag_us_most / 1e6);
    out.total("deadline_breaches",
              "Writes by this node that the peer read later than the read deadline.",
              peer.deadline_breaches);
    out.total("deadline_bursts",
              "Number of times the peer began to read later than the read deadline.",
              peer.deadline_bursts);
}

// A volume from which this node reads copies of other nodes' writes.
void add_receive_area(const text::sampler& out, const control::receive_status& area) {
    out.label("info", "Nodes whose writes are read from the receive volume", "nodes",
              fmt::format("{}", fmt::join(area.nodes, ",")));
    out.volume_state("State of the receive volume: 1 for the current state, 0 for the others.",
                     area);
    out.io_error(area.io_errno);
    out.seconds("read_ago", "Time since the node table of the receive volume was last read.",
                area.seen_ago_ms);
    out.seconds("io_pending", "Age of the oldest pending read from the receive volume.",
                area.io_pending_ms);
    out.latency("read_latency", "Latency of reads from the receive volume.",
                area.read_latency_us_p50, area.read_latency_us_p99);
}

// The replication of this node's writes to the other site.
void add_copy(const text::sampler& out, const control::replication_status& copy) {
    if (copy.mode.empty() || copy.mode == "none") {
        return;
    }
    out.label("info", "Mode in which this node's writes are copied", "mode", copy.mode);
    out.total("peer_requests", "Requests from other nodes to copy immediately.",
              copy.peer_requests.value_or(0));
    if (copy.mode == "storage") {
        return;  // the storage reports no state
    }
    out.gauge("ok", "Whether this node's writes are being copied without errors.",
              is_copied(copy.state.value_or("")));
    out.io_error(copy.io_errno.value_or(0));
    out.seconds("behind", "Age of the oldest write that has not been copied yet.", copy.behind_ms);
    out.total("requests", "Requests from this node to copy immediately.",
              copy.requests.value_or(0));
    if (copy.mode == "builtin") {
        out.latency("lag", "Time from finding a write until it has been copied to the target.",
                    copy.lag_us_p50.value_or(0), copy.lag_us_p99.value_or(0));
        out.gauge(
            "lag_most_seconds",
            "Longest time taken to copy a write to the target since diskhb-copyd was started.",
            copy.lag_us_most.value_or(0) / 1e6);
        out.total("blocks_announced", "Table blocks written to the copy target.",
                  copy.blocks_announced.value_or(0));
        out.total("ring_bytes", "Bytes of the log written to the copy target.",
                  copy.ring_bytes_written.value_or(0));
        return;
    }
    out.seconds("run", "Duration of the last run of the copy command.",
                copy.last_run_ms.value_or(0));
    out.total("runs", "Runs of the copy command.", copy.runs.value_or(0));
    out.total("failures", "Failed runs of the copy command.", copy.failures.value_or(0));
    out.total("timeouts", "Runs of the copy command that were killed.", copy.timeouts.value_or(0));
    out.total("writes", "Writes by this node that the copy command has copied.",
              copy.flushes.value_or(0));
}

void add_ring(const text::sampler& out, const control::ring_status& ring) {
    out.volume_state("State of the ring: 1 for the current state, 0 for the others.", ring);
    out.gauge("interface_up", "Whether the interface of the ring is up.", ring.interface_up);
    out.gauge("interface_ok",
              "Whether the interface of the ring is up, with its address and routes.",
              ring.interface_up && !ring.interface_error);
    // While the ring is running, io_errno is the error of a receive volume. add_receive_area()
    // reports that error.
    if (ring.state != ring_state_name(ring_state::running)) {
        out.io_error(ring.io_errno);
    }
    out.seconds("io_pending", "Age of the oldest pending I/O on the ring's volume.",
                ring.io_pending_ms);
    out.latency("write_latency", "Latency of writes to the ring's volume.",
                ring.write_latency_us_p50, ring.write_latency_us_p99);
    out.latency("read_latency", "Latency of reads from the ring's volume.",
                ring.read_latency_us_p50, ring.read_latency_us_p99);
    out.gauge("memory_bytes", "Memory used by the ring's buffers; fixed at start.",
              ring.memory_bytes);
    out.seconds("ttl", "Age at which a frame is dropped.", ring.ttl_ms);
    out.seconds("read_deadline", "Time within which other nodes should read this node's writes.",
                ring.read_deadline_ms);
    add_counters(out, ring);
    for (const auto& peer : ring.peers) {
        add_peer(out.about("peer").with_node(peer), peer);
    }
    for (const auto& area : ring.receive) {
        add_receive_area(out.about("receive").with("volume", area.volume), area);
    }
    add_copy(out.about("copy"), ring.copy);
}

void add_ring_daemon(const text::sampler& out, const control::ring_daemon_status& status) {
    traffic::add_relay_metrics(out.about("relay"), status);
    if (status.node_list) {
        out.gauge("node_list_current",
                  "Whether diskhbd is using the current node list from corosync.conf; 0 until "
                  "diskhbd is reloaded.",
                  status.node_list->is_current);
    }
    for (const auto& each : status.rings) {
        add_ring(out.about("ring").with("ring", each.interface), each);
    }
    for (const auto& each : status.routes) {
        add_route(out.about("route").with("route", each.name).with("ring", each.ring), each);
    }
    for (const auto& each : status.peers.value_or(control::peers_status()).paths) {
        add_peer_path(out.about("peers").with_node(each).with("address", each.address), each);
    }
}

// An action can be over before the next scrape, so each also has its latest time.
void add_node_actions(const text::sampler& out, const std::vector<control::episode>& episodes) {
    using enum control::episode_kind;
    using control::episode_end;
    const auto in_force = [&](const char* name, const char* help, control::episode_kind kind) {
        out.gauge(name, help, std::ranges::any_of(episodes, [&](const control::episode& each) {
                      return each.kind == kind && each.is_in_force();
                  }));
    };
    const auto latest = [&](const std::string& name, const char* help, control::episode_kind kind,
                            std::optional<episode_end> result = {}) {
        std::map<std::string, std::int64_t> by_reason;
        for (const control::episode& each : episodes) {
            // Only attempts that have failed are continued, so a retry stands for one.
            const bool is_retry = each.is_in_force() && each.times > 1;
            if (each.kind == kind &&
                (!result || result == (is_retry ? episode_end::failed : each.end))) {
                auto& at_ms = by_reason[boost::describe::enum_to_string(each.reason, "unknown")];
                at_ms = std::max({at_ms, each.began_ms, each.last_began_ms,
                                  result ? each.ended_ms.value_or(0) : 0});
            }
        }
        for (const auto& [reason, at_ms] : by_reason) {
            out.with("reason", reason)
                .seconds(name + "_timestamp", help, static_cast<double>(at_ms));
        }
    };
    in_force("ring_closed", "Whether diskhb keeps the ring closed because of the node.",
             ring_closed);
    latest("ring_closed", "When diskhb last closed the ring because of the node.", ring_closed);
    in_force("fencing", "Whether Pacemaker is fencing the node, at anybody's request.", fencing);
    latest("fenced", "When the node was last fenced.", fencing, episode_end::over);
    latest("fencing_failed", "When an attempt to fence the node last failed.", fencing,
           episode_end::failed);
}

void add_actions(const text::sampler& out, const control::ring_daemon_status& status,
                 const std::vector<control::episode>& episodes) {
    std::map<std::uint32_t, std::string> names{{status.node, status.name}};
    for (const auto& ring : status.rings) {
        for (const auto& peer : ring.peers) {
            names.try_emplace(peer.node, peer.name);
        }
    }
    for (const auto& node : names) {
        auto own = episodes;
        std::erase_if(own, [&](const control::episode& each) { return each.node != node.first; });
        add_node_actions(out.with("node", std::to_string(node.first)).with("name", node.second),
                         own);
    }
}

}  // namespace

std::string metrics_text(const std::optional<control::ring_daemon_status>& ring,
                         const std::optional<control::episodes_reply>& episodes,
                         const std::optional<control::quorum_daemon_status>& quorum,
                         last_drill drill_passed, const std::optional<std::string>& in_maintenance,
                         protection level) {
    text::metric_families families;
    const text::sampler out{families, "diskhb_"};
    add_daemon(out, ring);
    add_daemon(out, quorum);
    if (ring) {
        add_ring_daemon(out, *ring);
    }
    if (ring && episodes) {
        add_actions(out.about("action"), *ring, episodes->episodes);
    }
    if (quorum) {
        quorumd::add_quorum_metrics(out.about("quorum"), *quorum);
    }
    if (drill_passed) {
        out.gauge("drill_last_passed_timestamp_seconds",
                  "When this node last took part in a drill that passed; 0 if never.",
                  *drill_passed);
    }
    if (ring && ring->paths) {
        out.gauge(
            "path_problems",
            "Number of reasons why a rule for the paths cannot work; diskhb status lists them.",
            ring->paths->problems.size());
        for (const auto& path : ring->paths->nodes) {
            add_node_path(out.about("path").with_node(path), path);
        }
    }
    out.with("name", in_maintenance.value_or(""))
        .gauge("maintenance",
               "Whether this node is in maintenance, and therefore not protected by diskhb.",
               in_maintenance.has_value());
    for (const protection each : named_levels) {
        out.with("state", name_of(each))
            .gauge("protection",
                   "The first words of diskhb status, as diskhb-watch finds them: 1 for the "
                   "current state, 0 for the others.",
                   each == level);
    }
    std::string text;
    for (const auto& [name, lines] : families) {
        text += lines;
    }
    return text;
}

}  // namespace diskhb::cli
