// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/verdict.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/control/answers.hpp"
#include "plugin/corosync/node_paths.hpp"
#include "plugin/history/proven_loss.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

ring_facts facts_of_ring(const control::ring_status& ring) {
    ring_facts facts;
    facts.interface = ring.interface;
    facts.link = ring.link;
    facts.write_us = ring.write_latency_us_p50;
    facts.read_us = ring.read_latency_us_p50;
    if (ring.state == "watching_slot") {
        facts.problem = fmt::format(
            "ring {} has just started, and makes sure that no other host uses its slot.",
            ring.interface);
    } else if (ring.state != "running") {
        const auto state = ring.state == "volume_lost"          ? "has lost its volume"
                           : ring.state == "waiting_for_volume" ? "waits for its volume"
                                                                : "is " + ring.state;
        facts.problem = fmt::format("ring {} {}{}{}", ring.interface, state,
                                    ring.error.empty() ? "" : ": ", ring.error);
    } else if (!ring.interface_up) {
        facts.problem = fmt::format("interface {} is down", facts.interface);
    } else if (ring.io_pending_ms >= stall_ms_max) {
        facts.problem = fmt::format("volume {} has not responded for {:.1f} s", ring.volume,
                                    ring.io_pending_ms / 1000);
    }
    facts.works = facts.problem.empty();
    facts.is_starting = ring.state == "watching_slot" && ring.error.empty() && ring.interface_up;
    return facts;
}

std::vector<unsigned> links_of(const std::vector<ring_facts>& rings) {
    std::vector<unsigned> links;
    for (const auto& ring : rings) {
        links.push_back(ring.link);
    }
    return links;
}

// `all`: all rings of this node, whose links do not count as network. `chosen`: the rings that
// peer_facts::on_ring refers to.
std::vector<peer_facts> peers_of(const corosync::link_report& links,
                                 const std::vector<ring_facts>& all,
                                 const std::vector<ring_facts>& chosen) {
    std::vector<peer_facts> peers;
    for (const auto& path : corosync::paths_of(links, links_of(all), links_of(chosen))) {
        peer_facts peer;
        peer.node_id = path.node_id;
        peer.on_network = path.on_network;
        peer.on_ring = path.on_ring;
        peer.in_maintenance = links.is_in_maintenance(path.node_id);
        peers.push_back(peer);
    }
    return peers;
}

// knet takes seconds to notice that a ring stands back, and keeps a faulty network.
corosync::link_report without_closed_links(corosync::link_report links,
                                           const control::ring_daemon_status& status) {
    for (const auto& path : node_paths(status)) {
        const auto node =
            std::ranges::find(links.others, path.node, &corosync::node_links::node_id);
        for (unsigned link = 0; node != links.others.end() && link < node->links.size(); ++link) {
            const bool is_closed =
                std::ranges::count(status.rings, link, &control::ring_status::link) != 0
                    ? path.ring_stands_back
                    : std::ranges::count(path.avoided_links, link) != 0;
            node->links[link].connected = node->links[link].connected && !is_closed;
        }
    }
    return links;
}

// A node that dies misses the read deadline before it counts as silent. But it acknowledges nothing
// late, and its beats have ended.
bool has_outlived_deadline(const control::ring_status& ring,
                           const control::ring_peer_status& node) {
    const double deadline_ms = ring.read_deadline_ms.value_or(0);
    return node.heard_ago_ms.value_or(0) <= deadline_ms / 2 ||
           node.lag_us_recent_most.value_or(node.lag_us_most) / 1000 >= deadline_ms;
}

void add_what_is_heard(const control::ring_status& ring, std::vector<peer_facts>& peers) {
    for (const auto& node : ring.peers) {
        for (auto& peer : peers) {
            if (node.node == peer.node_id) {
                const bool is_late = node.state == "late";
                const bool is_in_time = node.state == "alive";
                peer.name = node.name;
                peer.falters = peer.falters && node.heard_ago_ms.value_or(1000) >= 1000;
                // A peer is late only if it misses the read deadline on every ring on which it is
                // heard.
                peer.late = is_late ? !peer.heard || peer.late : peer.late && !is_in_time;
                peer.reads_late |= is_late && has_outlived_deadline(ring, node);
                peer.heard = peer.heard || is_in_time || is_late;
                peer.unseen = !peer.heard && (peer.unseen || node.state == "unseen");
            }
        }
    }
}

std::string name_of_peer(const peer_facts& peer) {
    return peer.name.empty() ? fmt::format("node {}", peer.node_id) : peer.name;
}

template <class Predicate>
std::vector<std::string> names_where(const node_facts& facts, Predicate predicate) {
    std::vector<std::string> names;
    for (const auto& peer : facts.peers) {
        if (predicate(peer)) {
            names.push_back(name_of_peer(peer));
        }
    }
    return names;
}

std::string problems_of(const node_facts& facts) {
    std::vector<std::string> problems;
    for (const auto& ring : facts.rings) {
        if (!ring.works) {
            problems.push_back(ring.problem);
        }
    }
    return fmt::format("{}", fmt::join(problems, "; "));
}

std::string reason_of(const node_report& report, const node_facts& facts,
                      const fault_list& faults) {
    const auto silent = names_where(facts, [&](const auto& peer) {
        return faults.lacks_spare(facts.node_id, peer.node_id) && !is_closed(peer.path);
    });
    const auto late = names_where(facts, [](const auto& peer) { return peer.late; });
    const auto cut = names_where(facts, [](const auto& peer) {
        return peer.heard && !peer.on_network && !peer.path.ring_stands_back;
    });
    switch (report.how) {
        case verdict::isolated:
            return "no other node is reachable over the network or over the volume" +
                   (report.storage ? "" : ": " + problems_of(facts));
        case verdict::storage_lost:
            return "this node has no spare link: " + problems_of(facts);
        case verdict::network_lost:
            return cut.empty()
                       ? "the network is lost"
                       : fmt::format("the network is lost; reachable only over the volume: {}",
                                     fmt::join(cut, ", "));
        case verdict::maintenance:
            return std::string(report.network ? "" : "no other node is reachable; ") +
                   daemon::maintenance_text;
        case verdict::ok:
        case verdict::unknown:
            break;
    }
    if (!cut.empty()) {
        return fmt::format("reachable only over the volume: {}", fmt::join(cut, ", "));
    }
    if (const auto unseen = names_where(facts, [](const auto& peer) { return peer.unseen; });
        !unseen.empty()) {
        return fmt::format(
            "the volume is not responding on this node, so it is unknown whether {} can be heard",
            fmt::join(unseen, ", "));
    }
    if (!silent.empty()) {
        return fmt::format("the ring does not reach {}{}", fmt::join(silent, ", "),
                           report.maintenance ? ", because of maintenance" : "");
    }
    if (!facts.peers.empty() && !report.sees_any) {
        return "no other node is reachable: the state of the network is unknown";
    }
    if (report.peers_late != 0) {
        return fmt::format(
            "nodes that read this node's writes later than read_deadline_ms allows: {}",
            fmt::join(late, ", "));
    }
    return problems_of(facts);
}

std::string with_choices(const std::string& reason, const node_facts& facts) {
    std::vector<control::node_path_status> paths;
    for (const auto& peer : facts.peers) {
        paths.push_back(peer.path);
    }
    const auto choices = choices_text(paths);
    return reason + (reason.empty() || choices.empty() ? "" : "; ") + choices;
}

// Quorum tells the side that the ring has given up from the side that goes on. The number of nodes
// that are heard does not: those without a ring are not heard, although they live.
void apply_standing_back(const node_facts& facts, node_report& report) {
    if (report.storage && facts.does_ring_stand_back() && !facts.may_be_quorate) {
        const bool reaches_any = std::ranges::any_of(
            facts.peers, [](const peer_facts& peer) { return peer.on_network || peer.on_ring; });
        report.network = false;
        report.how = reaches_any ? verdict::network_lost : verdict::isolated;
    }
}

// A node in maintenance is never `isolated`: red health would stop the resources of the last node.
void apply_maintenance(const node_facts& facts, const fault_list& faults, node_report& report) {
    const auto is_explained = [&](const peer_facts& peer) {
        return !faults.lacks_spare(facts.node_id, peer.node_id) || peer.in_maintenance;
    };
    report.maintenance =
        !report.spare && (facts.in_maintenance ||
                          (report.storage && std::ranges::all_of(facts.peers, is_explained)));
    if (facts.in_maintenance && !report.storage) {
        report.how = verdict::maintenance;
    }
}

// A node that stops, dies or starts loses or gains its paths one after the other.
bool is_coming_or_going(const node_facts& facts, const peer_facts& peer) {
    const auto proven = watch::loss_of(peer.path, links_of(facts.rings));
    const bool is_whole = peer.heard && peer.on_ring && (!peer.late || peer.reads_late);
    return peer.on_network ? !proven.ring && !peer.in_maintenance && !is_whole : !proven.network;
}

// diskhbd tells a boot, which is no fault, from its own restart beside a running Corosync.
bool is_booting(const node_facts& facts, const ring_facts& ring) {
    return ring.is_starting && !facts.peers.empty() &&
           std::ranges::none_of(facts.peers, [&](const peer_facts& peer) {
               return watch::loss_of(peer.path, {ring.link}).ring;
           });
}

// The time of one write and one read on the slowest ring that works.
std::uint64_t slowest_ring_us(const node_facts& facts) {
    std::uint64_t slowest = 0;
    for (const auto& ring : facts.rings) {
        if (ring.works) {
            slowest = std::max(slowest, rounded_up(ring.write_us + ring.read_us));
        }
    }
    return slowest;
}

}  // namespace

const char* name_of(verdict value) noexcept {
    constexpr std::array names = {"ok",       "network-lost", "storage-lost",
                                  "isolated", "maintenance",  "unknown"};
    return names[static_cast<std::size_t>(value)];
}

bool node_facts::does_ring_stand_back() const noexcept {
    return std::ranges::any_of(peers,
                               [](const peer_facts& peer) { return peer.path.ring_stands_back; });
}

const char* node_report::health() const noexcept {
    // A node that is quorate alone needs neither link, and no other node can run its resources.
    if (how == verdict::isolated && !may_be_quorate) {
        return "red";
    }
    return is_degraded() ? "yellow" : "green";
}

node_facts facts_of(const control::ring_daemon_status& status, const corosync::link_report& links,
                    const std::string& interface) {
    std::vector<ring_facts> all;
    node_facts facts;
    facts.node_id = links.local_node_id;
    std::string names;
    for (const auto& ring : status.rings) {
        all.push_back(facts_of_ring(ring));
        names += (names.empty() ? "" : ", ") + all.back().interface;
        if (interface.empty() || all.back().interface == interface) {
            facts.rings.push_back(all.back());
        }
    }
    if (facts.rings.empty()) {
        throw setup_error(exit_usage, fmt::format("diskhbd has no ring {}; the rings are: {}",
                                                  printable(interface), names));
    }
    facts.peers = peers_of(without_closed_links(links, status), all, facts.rings);
    for (const auto& path : node_paths(status)) {
        const auto peer = std::ranges::find(facts.peers, path.node, &peer_facts::node_id);
        if (peer != facts.peers.end()) {
            peer->path = path;
        }
    }
    for (const auto& ring : status.rings) {
        if (interface.empty() || ring.interface == interface) {
            add_what_is_heard(ring, facts.peers);
        }
    }
    // A ring that has lost its volume leaves no doubt about a node that a working ring misses.
    for (const auto& ring : status.rings) {
        for (auto& peer : facts.peers) {
            const auto node =
                std::ranges::find(ring.peers, peer.node_id, &control::ring_peer_status::node);
            if ((interface.empty() || ring.interface == interface) && ring.state == "running" &&
                node != ring.peers.end() && node->state != "unseen") {
                peer.unseen = false;
            }
        }
    }
    return facts;
}

node_facts facts_without_daemon(std::vector<ring_facts> rings, const corosync::link_report& links,
                                const std::string& problem) {
    for (auto& ring : rings) {
        ring.works = false;
        ring.problem = problem;
    }
    node_facts facts;
    facts.peers = peers_of(links, rings, rings);
    // All rings have the same problem: report it once, with the first ring.
    rings.resize(std::min<std::size_t>(rings.size(), 1));
    facts.rings = std::move(rings);
    return facts;
}

node_facts without_drill(node_facts facts, std::uint32_t drilled_id) {
    for (auto& peer : facts.peers) {
        const bool is_cut =
            drilled_id == 0 || drilled_id == facts.node_id || drilled_id == peer.node_id;
        peer.on_network = peer.on_network || (is_cut && peer.heard && peer.on_ring);
    }
    return facts;
}

drill::view view_of(const node_facts& facts) {
    drill::view view;
    view.corosync = watch::corosync_state::running;
    for (const auto& ring : facts.rings) {
        view.rings.push_back(
            {static_cast<std::uint8_t>(ring.link), ring.works, 0, ring.interface, ring.problem});
    }
    for (const auto& peer : facts.peers) {
        view.others.push_back(
            {peer.node_id, peer.on_network || peer.on_ring, peer.on_network, peer.on_ring});
        if (peer.heard) {
            view.heard.push_back(peer.node_id);
        }
    }
    return view;
}

fault_list faults_of(const node_facts& facts) {
    fault_list found;
    found.add(facts.node_id, view_of(facts));
    for (const auto& peer : facts.peers) {
        if (peer.late) {
            found.add({fault_kind::late, facts.node_id, peer.node_id});
        }
    }
    return found;
}

namespace {

node_report judge_all_of(const node_facts& facts) {
    using enum fault_kind;
    const auto faults = faults_of(facts);
    node_report report;
    report.storage = !faults.has(blind, facts.node_id);
    unsigned connected = 0;
    unsigned cut = 0;  // nodes that are alive but unreachable over the network
    for (const auto& peer : facts.peers) {
        const auto has = [&](fault_kind kind) {
            return faults.has(kind, facts.node_id, peer.node_id);
        };
        report.peers_heard += has(unheard) ? 0 : 1;
        report.peers_late += has(late) ? 1 : 0;
        connected += has(no_network) ? 0 : 1;
        report.sees_any |= !has(unheard) || !has(no_network);
        const bool is_alive = !has(unheard) || (peer.unseen && peer.path.ring_stands_back);
        cut += is_alive && has(no_network) ? 1 : 0;
        report.on_ring |= has(no_network) && !has(no_link);
        report.spare &= !faults.lacks_spare(facts.node_id, peer.node_id);
    }
    if (report.storage) {
        report.network = !corosync::is_network_lost(connected, cut);
        report.how = report.network ? verdict::ok : verdict::network_lost;
        report.latency_us = slowest_ring_us(facts);
    } else {
        // Without the volume, it is unknown whether the other nodes are dead or cut off. So one
        // reachable node is enough to consider the network working.
        report.network = connected > 0;
        report.spare = false;
        report.how = report.network ? verdict::storage_lost : verdict::isolated;
    }
    apply_standing_back(facts, report);
    apply_maintenance(facts, faults, report);
    report.reason = with_choices(reason_of(report, facts, faults), facts);
    return report;
}

}  // namespace

node_report judge(const node_facts& facts) {
    node_facts settled = facts;
    for (ring_facts& ring : settled.rings) {
        ring.works = ring.works || is_booting(facts, ring);
    }
    if (std::ranges::none_of(settled.rings, &ring_facts::works)) {
        return judge_all_of(facts);
    }
    const auto is_in_doubt = [&](const peer_facts& peer) {
        return is_coming_or_going(facts, peer);
    };
    std::erase_if(settled.peers, is_in_doubt);
    node_report report = judge_all_of(settled);
    report.peers_heard =
        static_cast<unsigned>(std::ranges::count(facts.peers, true, &peer_facts::heard));
    if (const auto names = names_where(facts, is_in_doubt);
        report.reason.empty() && !names.empty()) {
        report.reason = fmt::format("not counted, as they may be stopped, dead or starting: {}",
                                    fmt::join(names, ", "));
    }
    return report;
}

control::verdict_output output_of(const node_report& report, const node_facts& facts) {
    control::verdict_output output;
    output.verdict = name_of(report.how);
    output.network = report.network;
    output.storage = report.storage;
    output.on_ring = report.on_ring;
    output.spare = report.spare;
    output.peers_heard = report.peers_heard;
    output.peers_late = report.peers_late;
    output.latency_us = report.latency_us;
    output.health = report.health();
    output.degraded = report.is_degraded();
    output.reason = report.reason;
    for (const auto& ring : facts.rings) {
        output.rings.push_back({ring.interface, ring.link, ring.works, ring.problem});
    }
    for (const auto& peer : facts.peers) {
        output.peers.push_back({peer.node_id, peer.name, peer.on_network, peer.on_ring, peer.heard,
                                peer.late, peer.path.ring_stands_back, peer.path.avoided_links,
                                peer.path.cause});
    }
    return output;
}

std::string to_attributes(const node_report& report) {
    const auto digit = [](bool value) { return value ? 1 : 0; };
    return fmt::format(
        "verdict={}\nstorage={}\nnetwork={}\non-ring={}\nspare={}\npeers={}\nlate={}\n"
        "latency-us={}\nhealth={}\ndegraded={}\nreason={}\n",
        name_of(report.how), digit(report.storage), digit(report.network), digit(report.on_ring),
        digit(report.spare), report.peers_heard, report.peers_late, report.latency_us,
        report.health(), digit(report.is_degraded()), report.reason);
}

std::string to_text(const node_report& report, const node_facts& facts) {
    auto text =
        in_colour(report.how == verdict::ok ? colour::good : colour::bad, name_of(report.how)) +
        (report.reason.empty() ? "" : ": " + report.reason) + "\n";
    if (report.how == verdict::ok && report.is_degraded()) {
        text += "  " + in_colour(colour::bad, "the cluster is degraded") + "; see diskhb status\n";
    }
    for (const auto& peer : facts.peers) {
        text += fmt::format("  {:<16}network {:<6}ring {:<6}volume {}\n", name_of_peer(peer),
                            peer.on_network ? "yes" : "no", peer.on_ring ? "yes" : "no",
                            peer.late     ? "late"
                            : peer.heard  ? "heard"
                            : peer.unseen ? "(not known)"
                                          : "silent");
    }
    return text;
}

std::uint64_t rounded_up(double value) noexcept {
    if (!(value > 0)) {
        return 0;
    }
    constexpr std::uint64_t largest = 10'000'000'000;  // 2.8 hours in us, longer than any I/O
    for (std::uint64_t power = 1; power < largest; power *= 10) {
        for (const std::uint64_t step : {1U, 2U, 5U}) {
            if (value <= static_cast<double>(step * power)) {
                return step * power;
            }
        }
    }
    return largest;
}

}  // namespace diskhb::cli
