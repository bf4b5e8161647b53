// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/verdict.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/corosync/node_paths.hpp"
#include "plugin/history/proven_loss.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

using peer_view = watch::node_view;

// The defaults if diskhbd does not report it.
control::node_path_status path_to(const health::cluster_picture& picture, const peer_view& peer) {
    const auto paths = text::node_paths(picture.daemon);
    const auto found = std::ranges::find(paths, peer.node_id, &control::node_path_status::node);
    return found == paths.end() ? control::node_path_status() : *found;
}

bool is_listed(const std::vector<std::uint32_t>& nodes, const peer_view& peer) {
    return std::ranges::contains(nodes, peer.node_id);
}

bool is_heard(const health::cluster_picture& picture, const peer_view& peer) {
    return is_listed(picture.own_view().heard, peer);
}

bool is_late(const health::cluster_picture& picture, const peer_view& peer) {
    return is_listed(picture.notes.at(picture.local_node_id).late, peer);
}

// A node that dies misses the read deadline before it counts as silent. But it acknowledges nothing
// late, and its beats have ended.
bool has_outlived_deadline(const control::ring_status& ring,
                           const control::ring_peer_status& node) {
    const double deadline_ms = ring.read_deadline_ms.value_or(0);
    return node.state == "late" &&
           (node.heard_ago_ms.value_or(0) <= deadline_ms / 2 ||
            node.lag_us_recent_most.value_or(node.lag_us_most) / 1000 >= deadline_ms);
}

template <class Predicate>
std::vector<std::string> names_where(const health::cluster_picture& picture, Predicate predicate) {
    std::vector<std::string> names;
    for (const auto& peer : picture.own_view().others) {
        if (predicate(peer)) {
            names.push_back(picture.name(peer.node_id));
        }
    }
    return names;
}

std::string problems_of(const health::cluster_picture& picture) {
    std::vector<std::string> problems;
    for (const auto& ring : picture.own_view().rings) {
        if (!ring.works) {
            problems.push_back(ring.problem);
        }
    }
    return fmt::format("{}", fmt::join(problems, "; "));
}

std::string reason_of(const node_report& report, const health::cluster_picture& picture,
                      const health::fault_list& faults) {
    const auto silent = names_where(picture, [&](const auto& peer) {
        return faults.lacks_spare(picture.local_node_id, peer.node_id) &&
               !text::is_closed(path_to(picture, peer));
    });
    const auto late =
        names_where(picture, [&](const auto& peer) { return is_late(picture, peer); });
    const auto cut = names_where(picture, [&](const auto& peer) {
        return is_heard(picture, peer) && !peer.on_network &&
               !path_to(picture, peer).ring_stands_back;
    });
    switch (report.how) {
        case verdict::isolated:
            return "no other node is reachable over the network or over the volume" +
                   (report.storage ? "" : ": " + problems_of(picture));
        case verdict::storage_lost:
            return "this node has no spare link: " + problems_of(picture);
        case verdict::network_lost:
            return cut.empty()
                       ? "the network is lost"
                       : fmt::format("the network is lost; reachable only over the volume: {}",
                                     fmt::join(cut, ", "));
        case verdict::maintenance:
            return std::string(report.network ? "" : "no other node is reachable; ") +
                   control::maintenance_text;
        case verdict::ok:
        case verdict::unknown:
            break;
    }
    if (!cut.empty()) {
        return fmt::format("reachable only over the volume: {}", fmt::join(cut, ", "));
    }
    if (const auto unseen =
            names_where(picture, [&](const auto& peer) { return is_listed(picture.unseen, peer); });
        !unseen.empty()) {
        return fmt::format(
            "the volume is not responding on this node, so it is unknown whether {} can be heard",
            fmt::join(unseen, ", "));
    }
    if (!silent.empty()) {
        return fmt::format("the ring does not reach {}{}", fmt::join(silent, ", "),
                           report.maintenance ? ", because of maintenance" : "");
    }
    if (!picture.own_view().others.empty() && !report.sees_any) {
        return "no other node is reachable: the state of the network is unknown";
    }
    if (report.peers_late != 0) {
        return fmt::format(
            "nodes that read this node's writes later than read_deadline_ms allows: {}",
            fmt::join(late, ", "));
    }
    return problems_of(picture);
}

std::string with_choices(const std::string& reason, const health::cluster_picture& picture) {
    std::vector<control::node_path_status> paths;
    for (const auto& peer : picture.own_view().others) {
        paths.push_back(path_to(picture, peer));
    }
    const auto choices = text::choices_text(paths);
    return reason + (reason.empty() || choices.empty() ? "" : "; ") + choices;
}

// Quorum tells the side that the ring has given up from the side that goes on. The number of nodes
// that are heard does not: those without a ring are not heard, although they live.
void apply_standing_back(const health::cluster_picture& picture, const verdict_options& options,
                         node_report& report) {
    if (report.storage && does_ring_stand_back(picture) && !options.may_be_quorate) {
        const bool reaches_any = std::ranges::any_of(
            picture.own_view().others,
            [](const peer_view& peer) { return peer.on_network || peer.on_ring; });
        report.network = false;
        report.how = reaches_any ? verdict::network_lost : verdict::isolated;
    }
}

// A node in maintenance is never `isolated`: red health would stop the resources of the last node.
void apply_maintenance(const health::cluster_picture& picture, const verdict_options& options,
                       const health::fault_list& faults, node_report& report) {
    const auto is_explained = [&](const peer_view& peer) {
        return !faults.lacks_spare(picture.local_node_id, peer.node_id) ||
               is_listed(picture.in_maintenance, peer);
    };
    report.maintenance =
        !report.spare &&
        (options.in_maintenance ||
         (report.storage && std::ranges::all_of(picture.own_view().others, is_explained)));
    if (options.in_maintenance && !report.storage) {
        report.how = verdict::maintenance;
    }
}

// A node that stops, dies or starts loses or gains its paths one after the other.
bool is_coming_or_going(const health::cluster_picture& picture, const peer_view& peer) {
    std::vector<unsigned> links;
    for (const auto& ring : picture.own_view().rings) {
        links.push_back(ring.link);
    }
    const auto proven = history::loss_of(path_to(picture, peer), links);
    const bool is_whole =
        is_heard(picture, peer) && peer.on_ring &&
        (!is_late(picture, peer) ||
         health::any_ring_shows(picture.daemon, peer.node_id, has_outlived_deadline));
    return peer.on_network ? !proven.ring && !is_listed(picture.in_maintenance, peer) && !is_whole
                           : !proven.network;
}

// diskhbd tells a boot, which is no fault, from its own restart beside a running Corosync.
bool is_booting(const health::cluster_picture& picture, const control::ring_status& ring) {
    const auto& peers = picture.own_view().others;
    return ring.state == "watching_slot" && ring.error.empty() && ring.interface_up &&
           !peers.empty() && std::ranges::none_of(peers, [&](const peer_view& peer) {
               return history::loss_of(path_to(picture, peer), {ring.link}).ring;
           });
}

// The time of one write and one read on the slowest ring that works.
std::uint64_t slowest_ring_us(const health::cluster_picture& picture) {
    std::uint64_t slowest = 0;
    for (std::size_t index = 0; index < picture.daemon.rings.size(); ++index) {
        if (const auto& ring = picture.daemon.rings[index]; picture.own_view().rings[index].works) {
            slowest =
                std::max(slowest, rounded_up(ring.write_latency_us_p50 + ring.read_latency_us_p50));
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

bool does_ring_stand_back(const health::cluster_picture& picture) {
    return std::ranges::any_of(picture.own_view().others, [&](const peer_view& peer) {
        return path_to(picture, peer).ring_stands_back;
    });
}

const char* node_report::health() const noexcept {
    // A node that is quorate alone needs neither link, and no other node can run its resources.
    if (how == verdict::isolated && !may_be_quorate) {
        return "red";
    }
    return is_degraded() ? "yellow" : "green";
}

health::cluster_picture without_drill(health::cluster_picture picture, std::uint32_t drilled_id) {
    for (auto& peer : picture.own_view().others) {
        const bool is_cut =
            drilled_id == 0 || drilled_id == picture.local_node_id || drilled_id == peer.node_id;
        peer.on_network = peer.on_network || (is_cut && is_heard(picture, peer) && peer.on_ring);
    }
    return picture;
}

std::size_t count_absent(const health::cluster_picture& picture) {
    const auto has_fresh_beat = [](const auto&, const control::ring_peer_status& entry) {
        return entry.heard_ago_ms.value_or(1000) < 1000;
    };
    return static_cast<std::size_t>(
        std::ranges::count_if(picture.own_view().others, [&](const peer_view& peer) {
            return !peer.on_network &&
                   !health::any_ring_shows(picture.daemon, peer.node_id, has_fresh_beat);
        }));
}

namespace {

node_report judge_all_of(const health::cluster_picture& picture, const verdict_options& options) {
    using enum health::fault_kind;
    const auto faults = health::faults_of(picture);
    node_report report;
    report.storage = !faults.has(blind, picture.local_node_id);
    unsigned connected = 0;
    unsigned cut = 0;  // nodes that are alive but unreachable over the network
    for (const auto& peer : picture.own_view().others) {
        const auto has = [&](health::fault_kind kind) {
            return faults.has(kind, picture.local_node_id, peer.node_id);
        };
        report.peers_heard += has(unheard) ? 0 : 1;
        report.peers_late += has(late) ? 1 : 0;
        connected += has(no_network) ? 0 : 1;
        report.sees_any |= !has(unheard) || !has(no_network);
        const bool is_alive = !has(unheard) || (is_listed(picture.unseen, peer) &&
                                                path_to(picture, peer).ring_stands_back);
        cut += is_alive && has(no_network) ? 1 : 0;
        report.on_ring |= has(no_network) && !has(no_link);
        report.spare &= !faults.lacks_spare(picture.local_node_id, peer.node_id);
    }
    if (report.storage) {
        report.network = !corosync::is_network_lost(connected, cut);
        report.how = report.network ? verdict::ok : verdict::network_lost;
        report.latency_us = slowest_ring_us(picture);
    } else {
        // Without the volume, it is unknown whether the other nodes are dead or cut off. So one
        // reachable node is enough to consider the network working.
        report.network = connected > 0;
        report.spare = false;
        report.how = report.network ? verdict::storage_lost : verdict::isolated;
    }
    apply_standing_back(picture, options, report);
    apply_maintenance(picture, options, faults, report);
    report.reason = with_choices(reason_of(report, picture, faults), picture);
    return report;
}

}  // namespace

node_report judge(const health::cluster_picture& picture, const verdict_options& options) {
    health::cluster_picture settled = picture;
    auto& rings = settled.own_view().rings;
    for (std::size_t index = 0; index < picture.daemon.rings.size(); ++index) {
        rings[index].works = rings[index].works || is_booting(picture, picture.daemon.rings[index]);
    }
    if (std::ranges::none_of(rings, &drill::ring_view::works)) {
        return judge_all_of(picture, options);
    }
    const auto is_in_doubt = [&](const peer_view& peer) {
        return is_coming_or_going(picture, peer);
    };
    std::erase_if(settled.own_view().others, is_in_doubt);
    node_report report = judge_all_of(settled, options);
    report.peers_heard = static_cast<unsigned>(picture.own_view().heard.size());
    if (const auto names = names_where(picture, is_in_doubt);
        report.reason.empty() && !names.empty()) {
        report.reason = fmt::format("not counted, as they may be stopped, dead or starting: {}",
                                    fmt::join(names, ", "));
    }
    return report;
}

control::verdict_output output_of(const node_report& report,
                                  const health::cluster_picture& picture) {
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
    for (const auto& ring : picture.own_view().rings) {
        output.rings.push_back({ring.interface, ring.link, ring.works, ring.problem});
    }
    for (const auto& peer : picture.own_view().others) {
        const auto path = path_to(picture, peer);
        output.peers.push_back({peer.node_id, picture.names.at(peer.node_id), peer.on_network,
                                peer.on_ring, is_heard(picture, peer), is_late(picture, peer),
                                path.ring_stands_back, path.avoided_links, path.cause});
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

std::string to_text(const node_report& report, const health::cluster_picture& picture) {
    auto text =
        in_colour(report.how == verdict::ok ? colour::good : colour::bad, name_of(report.how)) +
        (report.reason.empty() ? "" : ": " + report.reason) + "\n";
    if (report.how == verdict::ok && report.is_degraded()) {
        text += "  " + in_colour(colour::bad, "the cluster is degraded") + "; see diskhb status\n";
    }
    for (const auto& peer : picture.own_view().others) {
        text +=
            fmt::format("  {:<16}network {:<6}ring {:<6}volume {}\n", picture.name(peer.node_id),
                        peer.on_network ? "yes" : "no", peer.on_ring ? "yes" : "no",
                        is_late(picture, peer)            ? "late"
                        : is_heard(picture, peer)         ? "heard"
                        : is_listed(picture.unseen, peer) ? "(not known)"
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
