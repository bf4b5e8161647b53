// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/host_protection.hpp"

#include "base/printable.hpp"
#include "plugin/health/cluster_picture.hpp"

namespace diskhb::status {
namespace {

finding host_fault(protection level, const std::string& text, const char* fix,
                   const char* subject) {
    return finding{finding::severity::error, printable(text), fix, subject}.leaving(level);
}

// Empty if it works.
std::string problem_of_volume(const control::ring_status& ring) {
    if (ring.state != "running") {
        return ring.error.empty() ? ring.state : ring.error;
    }
    return ring.io_pending_ms < health::stall_ms_max
               ? ""
               : ring.volume + " does not respond on this host";
}

void judge_own_address(const corosync::corosync_conf& hosts, std::uint32_t own_id,
                       const std::vector<net::ip_address>& addresses, std::vector<finding>& found) {
    const auto* const own = hosts.find_node(own_id);
    const auto address =
        own != nullptr ? net::parse_ip_address(own->ring_address[0]) : std::nullopt;
    if (address && !addresses.empty() && !std::ranges::contains(addresses, *address)) {
        found.push_back(
            host_fault(protection::none,
                       "this host lacks " + own->ring_address[0] + ", its address under [cluster]",
                       "correct diskhb.toml on all hosts, or give the interface its address",
                       "configuration"));
    }
}

control::node_row judge_rings_to(const corosync::conf_node& host,
                                 const control::ring_daemon_status& status,
                                 std::vector<finding>& found) {
    const auto rings = std::ranges::count_if(status.rings, [&](const control::ring_status& ring) {
        const auto peer =
            std::ranges::find(ring.peers, host.node_id, &control::ring_peer_status::node);
        return peer != ring.peers.end() && peer->state == "alive" && peer->hears_us == true;
    });
    if (rings != std::ssize(status.rings)) {
        found.push_back(host_fault(rings != 0 ? protection::degraded : protection::none,
                                   host.name + " is not reached in time over a volume",
                                   "check its storage, and that diskhbd runs there", "ring"));
    }
    return {host.node_id,
            host.name,
            status.peers ? "ok" : "-",
            rings != 0 ? "ok" : "lost",
            rings != 0 ? "ok" : "silent",
            "-"};
}

void judge_network_to(control::node_row& row, const control::ring_daemon_status& status,
                      std::vector<finding>& found) {
    for (const auto& path : status.peers.value_or(control::peers_status()).paths) {
        if (path.node != row.node) {
            continue;
        }
        if (path.network_answers && path.way != "ring") {
            if (!path.error.empty()) {
                found.push_back(host_fault(protection::degraded, path.error, "", "configuration"));
            }
            continue;
        }
        row.network = "lost";
        if (path.way == "ring") {
            found.push_back(host_fault(protection::degraded,
                                       "traffic to " + row.name + " runs only on the ring",
                                       "repair the network", "network"));
        } else if (!path.error.empty()) {
            found.push_back(host_fault(protection::none, path.error, "", "network"));
        } else {
            found.push_back(host_fault(protection::none,
                                       row.name + " answers no probes at " + path.address,
                                       "check the network and both firewalls", "network"));
        }
    }
}

const char* carried_fault(std::size_t hosts, const control::paths_status& paths) {
    if (paths.services && paths.services->rule == "stay") {
        return "if the network fails";
    }
    if (hosts == 2 && paths.port != "gateway_answers") {
        return "only if both lose their carrier, since no gateway answers";
    }
    return "if the network fails for all, and none could go on alone";
}

}  // namespace

cluster_state judge_hosts(const corosync::corosync_conf& hosts, const health::ring_answer& daemon,
                          const std::vector<net::ip_address>& addresses) {
    cluster_state state;
    if (!daemon.status) {
        state.add({host_fault(protection::none, "diskhbd does not answer",
                              "run systemctl status diskhbd as root", "ring")});
        return state;
    }
    const auto& status = *daemon.status;
    state.local_node_id = status.node;
    state.reason =
        "this host keeps reaching those of " + hosts.totem.cluster_name + " " +
        carried_fault(hosts.nodes.size(), status.paths.value_or(control::paths_status()));
    const auto working = std::ranges::count(status.rings, "", problem_of_volume);
    std::vector<finding> found;
    judge_own_address(hosts, status.node, addresses, found);
    for (const auto& ring : status.rings) {
        if (const auto problem = problem_of_volume(ring); !problem.empty()) {
            found.push_back(host_fault(working == 0 ? protection::none : protection::degraded,
                                       "ring " + ring.interface + ": " + problem,
                                       "check the storage", "storage"));
        }
    }
    if (!status.peers) {
        found.push_back(
            host_fault(protection::none, "no ring carries the traffic between the hosts",
                       "set peers = true under [[ring]], and restart diskhbd", "configuration"));
    }
    for (const auto& problem : health::note_of(daemon, {}).problems) {
        found.push_back(host_fault(protection::degraded, problem, "", "ring"));
    }
    for (const auto& host : hosts.nodes) {
        if (host.node_id == status.node) {
            state.rows.push_back({host.node_id, host.name, "-", "-",
                                  working == std::ssize(status.rings) ? "ok" : "lost", "-"});
        } else {
            state.rows.push_back(judge_rings_to(host, status, found));
        }
    }
    // Last, because one host that the ring does not reach keeps it from all others.
    for (auto& row : state.rows) {
        judge_network_to(row, status, found);
    }
    state.add(std::move(found));
    return state;
}

}  // namespace diskhb::status
