// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/ring/metrics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>
#include <vector>

#include "diskhb/statistics.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::cli {

namespace {

using labels = std::vector<std::pair<const char*, std::string>>;

std::string escaped(const std::string& value) {
    std::string text;
    for (const char c : value) {
        if (c == '\\' || c == '"') {
            text += '\\';
        }
        text += c == '\n' ? std::string("\\n") : std::string(1, c);
    }
    return text;
}

// Collects samples. Prints all samples of a metric together, as the format requires, and the
// metrics in the order of their first samples.
class exposition {
  public:
    void add(const std::string& name, const char* type, const std::string& help,
             const labels& names, double value) {
        auto [place, is_new] = index_.try_emplace(name, families_.size());
        if (is_new) {
            families_.push_back(fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type));
        }
        std::string list;
        for (const auto& [key, text] : names) {
            list += fmt::format("{}{}=\"{}\"", list.empty() ? "" : ",", key, escaped(text));
        }
        // fmt prints numbers in the shortest exact form.
        families_[place->second] +=
            fmt::format("{}{} {}\n", name, list.empty() ? "" : "{" + list + "}", value);
    }
    template <class Number>
    void gauge(const std::string& name, const std::string& help, const labels& names,
               Number value) {
        add(name, "gauge", help, names, static_cast<double>(value));
    }
    template <class Number>
    void counter(const std::string& name, const std::string& help, const labels& names,
                 Number value) {
        add(name, "counter", help, names, static_cast<double>(value));
    }
    std::string text() const { return fmt::format("{}", fmt::join(families_, "")); }

  private:
    std::map<std::string, std::size_t> index_;
    std::vector<std::string> families_;
};

double one_if(bool value) { return value ? 1 : 0; }

// Adds an age or a waiting time, converted to seconds. Adds nothing if `value_ms` is unset.
template <class Number>
void gauge_seconds(exposition& out, const std::string& name, const std::string& help,
                   const labels& names, const std::optional<Number>& value_ms) {
    if (value_ms) {
        out.gauge(name, help, names, static_cast<double>(*value_ms) / 1000);
    }
}
void gauge_seconds(exposition& out, const std::string& name, const std::string& help,
                   const labels& names, double value_ms) {
    out.gauge(name, help, names, value_ms / 1000);
}

void add_latency(exposition& out, const std::string& name, const std::string& help, labels names,
                 double latency_us, const char* quantile) {
    names.emplace_back("quantile", quantile);
    out.add(name, "summary", help, names, latency_us / 1e6);
}

void add_latencies(exposition& out, const std::string& name, const std::string& help,
                   const labels& names, double us_p50, double us_p99) {
    add_latency(out, name, help, names, us_p50, "0.5");
    add_latency(out, name, help, names, us_p99, "0.99");
}

// Adds a sample only if the device has failed. The label `error` contains the name of the errno
// value, such as EIO, which is easier to understand than the number.
void add_io_error(exposition& out, const std::string& name, labels names, int io_errno) {
    if (io_errno > 0) {
        const char* const known = strerrorname_np(io_errno);
        names.emplace_back("error", known != nullptr ? known : std::to_string(io_errno));
        out.gauge(name, "Error from the failing device, in the label error; the value is always 1.",
                  names, 1);
    }
}

template <class Status>
void add_daemon(exposition& out, const std::optional<Status>& status) {
    const labels names = {{"daemon", Status::daemon}};
    out.gauge("diskhb_up", "Whether the daemon is responding on its control socket.", names,
              one_if(status.has_value()));
    if (status) {
        out.gauge("diskhb_build_info",
                  "Version of the daemon, in the label version; the value is always 1.",
                  {{"daemon", Status::daemon}, {"version", status->version}}, 1);
        out.gauge("diskhb_uptime_seconds", "Time since the daemon was started.", names,
                  status->uptime_s);
    }
}

// Adds the metric that shows whether diskhbd is using the current node list from corosync.conf.
void add_node_list(exposition& out, const control::ring_daemon_status& status) {
    if (status.node_list) {
        out.gauge(
            "diskhb_node_list_current",
            "Whether diskhbd is using the current node list from corosync.conf; 0 until diskhbd is "
            "reloaded.",
            {}, one_if(status.node_list->is_current));
    }
}

void add_counters(exposition& out, const control::ring_status& ring) {
    const labels names = {{"ring", ring.interface}};
    for (std::size_t index = 0; index < counter_count; ++index) {
        const auto which = static_cast<counter>(index);
        const auto* const name = counter_name(which);
        if (const auto count = control::find_count(ring.counters, name)) {
            out.counter(fmt::format("diskhb_ring_{}_total", name),
                        fmt::format("Ring: {}.", counter_help(which)), names, *count);
        }
    }
    for (const auto& [name, count] : ring.packets) {
        out.counter(
            fmt::format("diskhb_interface_{}_total", name),
            fmt::format("Counter {} of the ring's interface; see /usr/share/doc/diskhb/metrics.md.",
                        name),
            names, count);
    }
    // A ring without routes has no `routed` counters.
    for (const auto& [name, count] : ring.routed.value_or(control::named_counts())) {
        out.counter(
            fmt::format("diskhb_routed_{}_total", name),
            fmt::format(
                "Counter {} of the routes' interface; see /usr/share/doc/diskhb/metrics.md.", name),
            names, count);
    }
}

// Adds the metrics of a route that this node uses, carries for other nodes, or both.
void add_route(exposition& out, const control::route_status& route) {
    const labels names = {{"route", route.name}, {"ring", route.ring}};
    if (route.way) {
        for (const auto* const way : {"gateway", "ring", "none"}) {
            auto with_way = names;
            with_way.emplace_back("way", way);
            out.gauge("diskhb_route_way",
                      "Path that the route uses: 1 for the current path, 0 for the others.",
                      with_way, one_if(route.way == way));
        }
        out.gauge("diskhb_route_gateway_answers", "Whether the route's gateway is responding.",
                  names, one_if(route.gateway_answers.value_or(false)));
        out.gauge("diskhb_route_carriers_ready",
                  "Number of nodes that are ready to relay the route's traffic.", names,
                  route.carriers_ready ? route.carriers_ready->size() : 0);
        out.counter("diskhb_route_changes_total", "Number of times the route has changed its path.",
                    names, route.changes.value_or(0));
    }
    if (route.can_carry) {
        const auto users = route.carried_for.value_or(std::vector<control::carried_node>());
        out.gauge("diskhb_route_can_carry",
                  "Whether this node can relay the route's traffic for other nodes.", names,
                  one_if(*route.can_carry));
        out.gauge("diskhb_route_carried_nodes",
                  "Number of nodes whose traffic this node is relaying.", names,
                  std::ranges::count(users, true, &control::carried_node::now));
    }
}

void add_peer_path(exposition& out, const control::peer_path_status& path) {
    const labels names = {
        {"node", std::to_string(path.node)}, {"name", path.name}, {"address", path.address}};
    out.gauge("diskhb_peers_on_ring", "Whether traffic to the address goes over the ring.", names,
              one_if(path.way == "ring"));
    out.gauge("diskhb_peers_network_answers",
              "Whether the address answers probes reliably, unless Corosync keeps reaching its "
              "node only over a ring.",
              names, one_if(path.network_answers));
    const auto count = [&](const char* name, const char* help, std::uint64_t value) {
        out.counter(fmt::format("diskhb_peers_{}_total", name), help, names, value);
    };
    count("changes", "Switches between the network and the ring.", path.changes);
    count("packets_sent", "Packets sent to the address over the ring.", path.packets_sent);
    count("bytes_sent", "Bytes sent to the address over the ring.", path.bytes_sent);
    count("packets_received", "Packets received from it over the ring.", path.packets_received);
    count("bytes_received", "Bytes received from it over the ring.", path.bytes_received);
}

void add_node_path(exposition& out, const control::node_path_status& path) {
    const labels names = {{"node", std::to_string(path.node)}, {"name", path.name}};
    const auto with = [&](const char* key, const std::string& value) {
        auto all = names;
        all.emplace_back(key, value);
        return all;
    };
    for (const auto* const way : {"network", "ring", "none", "unknown"}) {
        out.gauge("diskhb_path_way",
                  "Corosync's path to the node: 1 for the current path, 0 for the others.",
                  with("way", way), one_if(path.way == way));
    }
    out.gauge("diskhb_path_ring_stands_back", "Whether the ring stands back from the node.", names,
              one_if(path.ring_stands_back));
    out.gauge("diskhb_path_avoided_links",
              "Number of faulty network links to the node that Corosync is kept off.", names,
              path.avoided_links.size());
    out.counter("diskhb_path_changes_total",
                "Number of times the ring stood back or returned, or the avoided links changed.",
                names, path.changes);
    if (!path.cause.empty()) {
        out.gauge("diskhb_path_cause_info",
                  "Why the ring stands back or a link is avoided, in the label cause; the value is "
                  "always 1.",
                  with("cause", path.cause), 1);
    }
}

void add_paths(exposition& out, const control::paths_status& paths) {
    out.gauge("diskhb_path_problems",
              "Number of reasons why a rule for the paths cannot work; diskhb status lists them.",
              {}, paths.problems.size());
    for (const auto& path : paths.nodes) {
        add_node_path(out, path);
    }
}

void add_peer(exposition& out, const std::string& ring, const control::ring_peer_status& peer) {
    const labels names = {{"ring", ring}, {"node", std::to_string(peer.node)}, {"name", peer.name}};
    const auto& state = peer.state;
    // Add no sample while the volume is not responding on this node, because 0 would mean that the
    // peer is dead.
    if (state != "unseen") {
        out.gauge("diskhb_peer_alive",
                  "Whether the peer is still writing heartbeats to the volume.", names,
                  one_if(state == "alive" || state == "late"));
    }
    out.gauge("diskhb_peer_late",
              "Whether the peer is reading this node's writes later than the read deadline.", names,
              one_if(state == "late"));
    out.gauge("diskhb_peer_acknowledges", "Whether the peer is reading this node's writes.", names,
              one_if(peer.acknowledges_us));
    out.gauge("diskhb_peer_hears_this_node",
              "Whether the peer is still reading this node's heartbeats.", names,
              one_if(peer.hears_us.value_or(false)));
    gauge_seconds(out, "diskhb_peer_heard_ago_seconds", "Time since the peer's last heartbeat.",
                  names, peer.heard_ago_ms);
    out.gauge("diskhb_peer_unread_frames", "Frames from this node that the peer has not read yet.",
              names, peer.unread_by_peer);
    out.counter("diskhb_peer_frames_read_total", "Frames from the peer that this node has read.",
                names, peer.frames_read);
    out.counter("diskhb_peer_frames_lost_total",
                "Frames from the peer that were lost before this node could read them.", names,
                peer.frames_lost);
    add_latencies(out, "diskhb_peer_lag_seconds",
                  "Time from a write by this node to the peer's acknowledgement.", names,
                  peer.lag_us_p50, peer.lag_us_p99);
    out.gauge("diskhb_peer_lag_most_seconds",
              "Longest time from a write by this node to the peer's acknowledgement since diskhbd "
              "was started.",
              names, peer.lag_us_most / 1e6);
    out.counter("diskhb_peer_deadline_breaches_total",
                "Writes by this node that the peer read later than the read deadline.", names,
                peer.deadline_breaches);
    out.counter("diskhb_peer_deadline_bursts_total",
                "Number of times the peer began to read later than the read deadline.", names,
                peer.deadline_bursts);
}

void add_ring_states(exposition& out, const std::string& name, const std::string& help,
                     const labels& names, const std::string& current) {
    for (const auto state :
         {ring_state_name(ring_state::waiting_for_volume),
          ring_state_name(ring_state::watching_slot), ring_state_name(ring_state::running),
          "silent", ring_state_name(ring_state::volume_lost), ring_state_name(ring_state::refused),
          ring_state_name(ring_state::stopped)}) {
        auto with_state = names;
        with_state.emplace_back("state", state);
        out.gauge(name, help, with_state, one_if(current == state));
    }
}

// Adds the metrics of a receive volume, from which this node reads copies of other nodes' writes.
void add_receive_area(exposition& out, const std::string& ring,
                      const control::receive_status& area) {
    const labels names = {{"ring", ring}, {"volume", area.volume}};
    auto with_nodes = names;
    with_nodes.emplace_back("nodes", fmt::format("{}", fmt::join(area.nodes, ",")));
    out.gauge("diskhb_receive_info",
              "Nodes whose writes are read from the receive volume, in the label nodes; the value "
              "is always 1.",
              with_nodes, 1);
    add_ring_states(out, "diskhb_receive_state",
                    "State of the receive volume: 1 for the current state, 0 for the others.",
                    names, volume_state_text(area.state, area.io_pending_ms));
    add_io_error(out, "diskhb_receive_io_error", names, area.io_errno);
    gauge_seconds(out, "diskhb_receive_read_ago_seconds",
                  "Time since the node table of the receive volume was last read.", names,
                  area.seen_ago_ms);
    gauge_seconds(out, "diskhb_receive_io_pending_seconds",
                  "Age of the oldest pending read from the receive volume.", names,
                  area.io_pending_ms);
    add_latencies(out, "diskhb_receive_read_latency_seconds",
                  "Latency of reads from the receive volume.", names, area.read_latency_us_p50,
                  area.read_latency_us_p99);
}

void add_copy_command(exposition& out, const labels& names,
                      const control::replication_status& copy) {
    out.gauge("diskhb_copy_run_seconds", "Duration of the last run of the copy command.", names,
              copy.last_run_ms.value_or(0) / 1000);
    out.counter("diskhb_copy_runs_total", "Runs of the copy command.", names,
                copy.runs.value_or(0));
    out.counter("diskhb_copy_failures_total", "Failed runs of the copy command.", names,
                copy.failures.value_or(0));
    out.counter("diskhb_copy_timeouts_total", "Runs of the copy command that were killed.", names,
                copy.timeouts.value_or(0));
    out.counter("diskhb_copy_writes_total", "Writes by this node that the copy command has copied.",
                names, copy.flushes.value_or(0));
}

void add_copy_builtin(exposition& out, const labels& names,
                      const control::replication_status& copy) {
    add_latencies(out, "diskhb_copy_lag_seconds",
                  "Time from finding a write until it has been copied to the target.", names,
                  copy.lag_us_p50.value_or(0), copy.lag_us_p99.value_or(0));
    out.gauge("diskhb_copy_lag_most_seconds",
              "Longest time taken to copy a write to the target since diskhb-copyd was started.",
              names, copy.lag_us_most.value_or(0) / 1e6);
    out.counter("diskhb_copy_blocks_announced_total", "Table blocks written to the copy target.",
                names, copy.blocks_announced.value_or(0));
    out.counter("diskhb_copy_ring_bytes_total", "Bytes of the log written to the copy target.",
                names, copy.ring_bytes_written.value_or(0));
}

// Adds the metrics of the replication of this node's writes to the other site.
void add_copy(exposition& out, const std::string& ring, const control::replication_status& copy) {
    const auto& mode = copy.mode;
    if (mode.empty() || mode == "none") {
        return;
    }
    const labels names = {{"ring", ring}};
    out.gauge(
        "diskhb_copy_info",
        "Mode in which this node's writes are copied, in the label mode; the value is always 1.",
        {{"ring", ring}, {"mode", mode}}, 1);
    out.counter("diskhb_copy_peer_requests_total", "Requests from other nodes to copy immediately.",
                names, copy.peer_requests.value_or(0));
    if (mode == "storage") {
        return;  // the storage reports no state
    }
    const auto state = copy.state.value_or("");
    out.gauge("diskhb_copy_ok", "Whether this node's writes are being copied without errors.",
              names, one_if(is_copied(state)));
    add_io_error(out, "diskhb_copy_io_error", names, copy.io_errno.value_or(0));
    gauge_seconds(out, "diskhb_copy_behind_seconds",
                  "Age of the oldest write that has not been copied yet.", names, copy.behind_ms);
    out.counter("diskhb_copy_requests_total", "Requests from this node to copy immediately.", names,
                copy.requests.value_or(0));
    if (mode == "builtin") {
        add_copy_builtin(out, names, copy);
    } else {
        add_copy_command(out, names, copy);
    }
}

void add_ring(exposition& out, const control::ring_status& ring) {
    const labels names = {{"ring", ring.interface}};
    add_ring_states(out, "diskhb_ring_state",
                    "State of the ring: 1 for the current state, 0 for the others.", names,
                    volume_state_text(ring.state, ring.io_pending_ms));
    out.gauge("diskhb_ring_interface_up", "Whether the interface of the ring is up.", names,
              one_if(ring.interface_up));
    out.gauge("diskhb_ring_interface_ok",
              "Whether the interface of the ring is up, with its address and routes.", names,
              one_if(ring.interface_up && !ring.interface_error));
    // While the ring is running, io_errno is the error of a receive volume. add_receive_area()
    // reports that error.
    if (ring.state != ring_state_name(ring_state::running)) {
        add_io_error(out, "diskhb_ring_io_error", names, ring.io_errno);
    }
    gauge_seconds(out, "diskhb_ring_io_pending_seconds",
                  "Age of the oldest pending I/O on the ring's volume.", names, ring.io_pending_ms);
    add_latencies(out, "diskhb_ring_write_latency_seconds",
                  "Latency of writes to the ring's volume.", names, ring.write_latency_us_p50,
                  ring.write_latency_us_p99);
    add_latencies(out, "diskhb_ring_read_latency_seconds",
                  "Latency of reads from the ring's volume.", names, ring.read_latency_us_p50,
                  ring.read_latency_us_p99);
    out.gauge("diskhb_ring_memory_bytes", "Memory used by the ring's buffers; fixed at start.",
              names, ring.memory_bytes);
    gauge_seconds(out, "diskhb_ring_ttl_seconds", "Age at which a frame is dropped.", names,
                  ring.ttl_ms);
    gauge_seconds(out, "diskhb_ring_read_deadline_seconds",
                  "Time within which other nodes should read this node's writes.", names,
                  ring.read_deadline_ms);
    add_counters(out, ring);
    for (const auto& peer : ring.peers) {
        add_peer(out, ring.interface, peer);
    }
    for (const auto& area : ring.receive) {
        add_receive_area(out, ring.interface, area);
    }
    add_copy(out, ring.interface, ring.copy);
}

void add_quorum_volume(exposition& out, const control::quorum_volume& volume) {
    const labels names = {{"volume", volume.path}};
    const auto pending_ms = static_cast<double>(volume.io_pending_ms);
    out.gauge("diskhb_quorum_volume_ok", "Whether the quorum volume can be read and written.",
              names, one_if(volume_state_text(volume.state, pending_ms) == "ok"));
    add_io_error(out, "diskhb_quorum_volume_io_error", names, volume.io_errno);
    gauge_seconds(out, "diskhb_quorum_volume_io_pending_seconds",
                  "Age of the pending I/O on the quorum volume.", names, pending_ms);
    add_latency(out, "diskhb_quorum_volume_write_latency_seconds",
                "Latency of writes to the quorum volume.", names,
                static_cast<double>(volume.write_latency_us_p50), "0.5");
    add_latency(out, "diskhb_quorum_volume_read_latency_seconds",
                "Latency of reads from the quorum volume.", names,
                static_cast<double>(volume.read_latency_us_p50), "0.5");
    out.counter("diskhb_quorum_volume_writes_total", "Writes to the quorum volume.", names,
                volume.writes);
    out.counter("diskhb_quorum_volume_reads_total", "Reads from the quorum volume.", names,
                volume.reads);
    out.counter("diskhb_quorum_volume_losses_total", "Number of times the quorum volume was lost.",
                names, volume.times_lost);
    out.counter("diskhb_quorum_volume_blocks_rejected_total",
                "Rejected blocks that are intact, but belong to another volume, slot or version, "
                "or have a field out of range.",
                names, volume.blocks_rejected);
}

void add_quorum(exposition& out, const control::quorum_daemon_status& status) {
    const auto& corosync = status.corosync;
    out.gauge("diskhb_quorum_ready", "Whether this node's blocks are reaching the volumes in time.",
              {}, one_if(status.ready));
    out.gauge("diskhb_quorum_vote", "Whether the device votes for this node.", {},
              one_if(status.vote.state == "yes"));
    out.gauge("diskhb_quorum_vote_valid_seconds",
              "Time until the vote expires if no further block is read.", {},
              static_cast<double>(status.vote.valid_for_ms) / 1000);
    out.gauge("diskhb_quorum_grant_holder", "Id of the node that holds the grant; 0 for none.", {},
              status.grant ? status.grant->holder : 0);
    out.gauge("diskhb_quorum_registered", "Whether the device is registered with Corosync.", {},
              one_if(corosync.registered));
    out.gauge("diskhb_quorum_quorate", "Whether Corosync reports that this node is quorate.", {},
              one_if(corosync.quorate));
    out.counter("diskhb_quorum_polls_total",
                "Polls of the quorum device that Corosync has accepted.", {}, corosync.polls);
    out.counter(
        "diskhb_quorum_polls_refused_total",
        "Polls of the quorum device that Corosync has refused because its membership had changed.",
        {}, corosync.polls_refused);
    for (const auto& volume : status.volumes) {
        add_quorum_volume(out, volume);
    }
    for (const auto& node : status.nodes) {
        const labels names = {{"node", std::to_string(node.node)}, {"name", node.name}};
        out.gauge("diskhb_quorum_node_running",
                  "Whether the node's quorum daemon is alive on the volumes.", names,
                  one_if(node.state == "running"));
        out.gauge("diskhb_quorum_node_vote", "Whether the device votes for the node.", names,
                  one_if(node.vote == "yes"));
    }
}

}  // namespace

std::string metrics_text(const std::optional<control::ring_daemon_status>& ring,
                         const std::optional<control::quorum_daemon_status>& quorum,
                         last_drill drill_passed) {
    exposition out;
    add_daemon(out, ring);
    add_daemon(out, quorum);
    if (ring) {
        add_node_list(out, *ring);
        for (const auto& each : ring->rings) {
            add_ring(out, each);
        }
        for (const auto& each : ring->routes) {
            add_route(out, each);
        }
        for (const auto& each : ring->peers.value_or(control::peers_status()).paths) {
            add_peer_path(out, each);
        }
    }
    if (quorum) {
        add_quorum(out, *quorum);
    }
    if (drill_passed) {
        out.gauge("diskhb_drill_last_passed_timestamp_seconds",
                  "When this node last took part in a drill that passed; 0 if never.", {},
                  *drill_passed);
    }
    if (ring && ring->paths) {
        add_paths(out, *ring->paths);
    }
    return out.text();
}

std::string maintenance_metric(const std::optional<std::string>& node_name) {
    exposition out;
    out.gauge("diskhb_maintenance",
              "Whether this node is in maintenance, and therefore not protected by diskhb.",
              {{"name", node_name.value_or("")}}, one_if(node_name.has_value()));
    return out.text();
}

std::string http_answer(const char* status, const std::string& type, const std::string& body) {
    return fmt::format(
        "HTTP/1.1 {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
        status, type, body.size(), body);
}

}  // namespace diskhb::cli
