// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/path_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/daemon/message_ids.hpp"
#include "plugin/paths/episode/episode_journal.hpp"

namespace diskhb::paths {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - ring_stands_back (warning): the ring carries nothing of Corosync to a node that has no network;
//   the text says why
// - ring_is_back (info): the ring no longer stands back from that node
// - network_avoided (warning): a network link to another node is faulty, and Corosync's packets
//   are duplicated to the ring; the text names the fault
// - network_is_back (info): that link is sound again, or the ring no longer makes up for it
// - node_cut_off (warning): this node has lost its network, and another partition has not; the
//   attribute diskhb-cut-off becomes 1
// - node_reachable (info): the network of this node has been steady again

namespace {

// Null if only the sizes of the sides tell them apart.
const char* shortfall_text(shortfall cause) {
    switch (cause) {
        case shortfall::no_carrier:
            return "has no carrier";
        case shortfall::silent:
            return "no longer reaches its gateway or any other host";
        case shortfall::filtered:
            return "gets answers to ARP, but no longer to pings, as behind a firewall";
        case shortfall::gateway:
            return "no longer reaches its gateway";
        case shortfall::lossy:
            return "loses many packets to hosts outside the cluster";
        case shortfall::quorum_device:
            return "no longer reaches the quorum device";
        case shortfall::none:
            break;
    }
    return nullptr;
}

double seconds_of(std::chrono::nanoseconds time) {
    return std::chrono::duration<double>(time).count();
}

std::string stand_back_text(std::uint32_t node_id, const peer_choice& choice) {
    // A view can name this cause although its gate is open.
    if (choice.stands_back == notes::stand_back::time_limit) {
        return fmt::format(
            "node {} is cut off, and keeps out so that its services can run elsewhere", node_id);
    }
    if (choice.stands_back == notes::stand_back::unsteady) {
        return choice.is_theirs
                   ? fmt::format("node {} saw it stall for longer than the token", node_id)
                   : fmt::format("it stalled for {:.1f} s, and must be steady for {:.0f} s",
                                 seconds_of(choice.stall), seconds_of(choice.steady_needed));
    }
    return choice.is_theirs
               ? fmt::format("it cannot join this node to all that node {} reaches", node_id)
               : fmt::format("it does not join nodes {} and {}, and Corosync needs all or none",
                             choice.gap.first, choice.gap.second);
}

// Adds the counts; returns the worst network to the node that is faulty, if any.
const sensor::network_finding* add_flows(const sensor::network_findings& findings,
                                         control::node_path_status& status) {
    const sensor::network_finding* worst = nullptr;
    for (const auto& [address, found] : findings) {
        if (found.path.node_id != status.node) {
            continue;
        }
        status.packets_acknowledged += found.flow.total.arrived;
        status.packets_lost += found.flow.total.lost;
        status.packets_copied += found.flow.total.copied;
        if (found.flow.fault != sensor::network_fault::none &&
            found.flow.loss_share >= status.loss_ratio) {
            worst = &found;
            status.interface = found.interface;
            status.loss_ratio = found.flow.loss_share;
        }
    }
    return worst;
}

void explain_avoidance(const sensor::network_finding* worst, const peer_choice& choice,
                       control::node_path_status& status) {
    if (worst != nullptr) {
        status.cause = name_of(worst->flow.fault);
        status.detail =
            fmt::format("the network from {} to {} {}", worst->interface,
                        net::to_string(worst->path.address), sensor::fault_text(worst->flow));
        return;
    }
    status.cause = "reported";
    status.detail = choice.their_loss_percent == 0
                        ? fmt::format("node {} finds it faulty", status.node)
                        : fmt::format("the network loses {} % of Corosync's packets from node {}",
                                      choice.their_loss_percent, status.node);
}

std::vector<unsigned> without(std::vector<unsigned> links, const std::vector<unsigned>& others) {
    std::erase_if(links, [&](unsigned link) { return std::ranges::contains(others, link); });
    return links;
}

const char* way_of(const peer_choice& choice, const path_facts& facts) {
    if (!facts.has_corosync) {
        return "unknown";
    }
    if ((facts.networks_up & ~choice.avoided) != 0) {
        return "network";
    }
    return facts.is_ring_link_up && choice.stands_back == notes::stand_back::no ? "ring" : "none";
}

}  // namespace

path_event mark_event(const blame& now) {
    if (!now.is_cut_off) {
        return {false, "this node is no longer cut off", daemon::message_id::node_reachable};
    }
    const char* const fault = shortfall_text(now.cause);
    return {true,
            fmt::format("this node is cut off: it {}",
                        fault != nullptr ? fault : "reaches less than other nodes do"),
            daemon::message_id::node_cut_off};
}

std::string closing_text(const peer_choice& choice,
                         const std::map<std::uint32_t, std::string>& names) {
    if (!choice.is_shut || choice.cause.reason == closing_reason::none) {
        return {};
    }
    std::string text = why_closed(choice.cause, names);
    if (choice.opens_in) {
        text += fmt::format("; the network works again, so the ring opens in {} s",
                            std::chrono::ceil<std::chrono::seconds>(*choice.opens_in).count());
    } else if (choice.gate == notes::ring_gate::closed) {
        text += fmt::format("; the ring opens when the network has been sound for {} s",
                            gate::sound_after.count());
    }
    return choice.muted == 0 ? text : text + ", and Corosync gets nothing from the lossy link";
}

std::string evidence_text(const blame& now, const std::map<std::uint32_t, std::string>& names) {
    const char* const fault = shortfall_text(now.cause);
    return fault == nullptr ? "" : fmt::format("{} {}", names.at(now.node_id), fault);
}

std::vector<path_event> path_report::take(std::uint32_t node_id, const peer_choice& choice,
                                          const path_facts& facts,
                                          const sensor::network_findings& findings) {
    control::node_path_status now;
    now.node = node_id;
    now.name = facts.name;
    now.way = way_of(choice, facts);
    now.ring_stands_back = choice.is_in_effect;
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if ((choice.avoided >> link & 1U) != 0) {
            now.avoided_links.push_back(link);
        }
    }
    const sensor::network_finding* const worst = add_flows(findings, now);
    if (now.ring_stands_back && !facts.closing.empty()) {
        now.cause = "closed";
        now.detail = facts.closing;
    } else if (now.ring_stands_back) {
        now.cause = name_of(choice.stands_back);
        now.detail = stand_back_text(node_id, choice);
    } else if (choice.avoided != 0) {
        explain_avoidance(worst, choice, now);
    }

    control::node_path_status& before = nodes_[node_id];
    const auto who = [&] {
        return fmt::format("node {} ({})", node_id, facts.name.empty() ? "-" : facts.name);
    };
    std::vector<path_event> events;
    if (const auto freed = without(before.avoided_links, now.avoided_links); !freed.empty()) {
        events.push_back({false,
                          fmt::format("the ring no longer makes up for link {} to {}",
                                      fmt::join(freed, ", "), who()),
                          daemon::message_id::network_is_back});
    }
    if (const auto added = without(now.avoided_links, before.avoided_links); !added.empty()) {
        events.push_back({true,
                          fmt::format("the ring makes up for link {} to {}: {}",
                                      fmt::join(added, ", "), who(), now.detail),
                          daemon::message_id::network_avoided});
    }
    now.changes =
        before.changes + events.size() + (now.ring_stands_back != before.ring_stands_back ? 1 : 0);
    if (now.ring_stands_back && facts.closing.empty() && standing_back_.insert(node_id).second) {
        events.push_back({true, fmt::format("the ring stands back from {}: {}", who(), now.detail),
                          daemon::message_id::ring_stands_back});
    } else if (!now.ring_stands_back && facts.closing.empty() &&
               standing_back_.erase(node_id) != 0) {
        // A node that has only fallen silent finds the ring still closed when it returns.
        events.push_back({false, fmt::format("the ring no longer stands back from {}", who()),
                          daemon::message_id::ring_is_back});
    }
    before = std::move(now);
    return events;
}

void path_report::keep_only(const path_decision& decision) {
    std::erase_if(nodes_, [&](const auto& each) { return !decision.peers.contains(each.first); });
}

std::vector<control::node_path_status> path_report::status() const {
    std::vector<control::node_path_status> all;
    all.reserve(nodes_.size());
    for (const auto& [node_id, each] : nodes_) {
        all.push_back(each);
    }
    return all;
}

}  // namespace diskhb::paths
