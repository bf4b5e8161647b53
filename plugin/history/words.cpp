// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <ctime>

#include "plugin/text/reply_text.hpp"

namespace diskhb::history {
namespace {

constexpr std::size_t names_shown = 5;
constexpr std::size_t faults_shown = 3;

const char* by_tense(tense when, const char* present, const char* past) {
    return when == tense::present ? present : past;
}

bool is_everyone(const node_list& nodes, const watch::node_names& names) {
    return names.size() > 1 && nodes.size() == names.size() &&
           std::ranges::all_of(nodes, [&](auto node_id) { return names.contains(node_id); });
}

std::string others_text(const fact& what, const watch::node_names& names) {
    return what.others.empty() || (what.others.size() > 2 && is_everyone(what.involved(), names))
               ? "the other nodes"
               : list_text(what.others, names);
}

std::string nic_text(reason why, const std::string& nic) {
    switch (why) {
        case reason::no_carrier:
            return "no carrier on " + nic;
        case reason::no_answers:
            return "no answer from any host on " + nic;
        case reason::filtered:
            return fmt::format("answers to ARP on {}, but none to pings, as behind a firewall",
                               nic);
        case reason::gateway_lost:
            return "no answer from the gateway on " + nic;
        case reason::address_lost:
            return "no address on " + nic;
        case reason::loss:
            return "heavy packet loss on " + nic;
        default:
            return "a fault on " + nic;
    }
}

std::string split_text(const topic& split, const watch::node_names& names, tense when) {
    const char* const cannot = by_tense(when, "cannot", "could not");
    const auto where = split.network.empty() ? "over the network" : "on " + split.network;
    if (split.is_around_node && split.others.size() != 1) {
        return fmt::format("{} {} reach {} {}", watch::name_of_node(split.node, names), cannot,
                           others_text(split, names), where);
    }
    const auto nodes = split.involved();
    return nodes.size() == 2
               ? fmt::format("{} {} reach each other {}", list_text(nodes, names), cannot, where)
               : fmt::format("{} {} all reach each other {}", list_text(nodes, names), cannot,
                             where);
}

const char* flaw_text(reason why, tense when) {
    switch (why) {
        case reason::loss:
            return by_tense(when, "loses packets", "lost packets");
        case reason::size:
            return by_tense(when, "loses large packets", "lost large packets");
        case reason::delay:
            return by_tense(when, "delays packets", "delayed packets");
        case reason::flapping:
            return by_tense(when, "fails again and again", "failed again and again");
        default:
            return by_tense(when, "is faulty", "was faulty");
    }
}

std::string loss_text(const topic& lost, const watch::node_names& names) {
    const auto who = list_text(lost.nodes, names);
    if (lost.reason == reason::fell_silent) {
        return who + " fell silent on the network and the shared volume";
    }
    if (lost.reason == reason::corosync_ended) {
        return fmt::format("Corosync crashed or hung on {}", who);
    }
    // Each half of a split misses the other.
    node_list witnesses = lost.tellers;
    std::erase_if(witnesses, [&](auto node_id) { return has(lost.nodes, node_id); });
    return who + " dropped out of the cluster" +
           (witnesses.empty() ? "" : ", as seen from " + list_text(witnesses, names));
}

std::string limit_text(const control::episode& action, const char* key) {
    return action.limit_ms > 0 ? fmt::format("{} ({})", length_text(action.limit_ms), key) : key;
}

}  // namespace

std::string length_text(std::int64_t length_ms) {
    constexpr std::int64_t day_ms = 86'400'000;
    if (length_ms >= 3 * day_ms) {
        return fmt::format("{} days", length_ms / day_ms);
    }
    const double seconds = static_cast<double>(std::max<std::int64_t>(length_ms, 0)) / 1000;
    if (seconds < 9.95) {
        const auto tenths = std::lround(seconds * 10);
        return tenths % 10 == 0 ? fmt::format("{} s", tenths / 10)
                                : fmt::format("{:.1f} s", seconds);
    }
    return cli::duration_text(seconds + 0.5);
}

std::string date_text(std::int64_t time_ms) {
    const std::time_t seconds = time_ms / 1000;
    std::tm local{};
    (void)localtime_r(&seconds, &local);
    return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}", local.tm_year + 1900,
                       local.tm_mon + 1, local.tm_mday, local.tm_hour, local.tm_min, local.tm_sec);
}

std::string clock_text(std::int64_t time_ms, std::int64_t reference_ms) {
    const auto text = date_text(time_ms);
    const auto day_bytes = text.find(' ') + 1;
    return date_text(reference_ms).starts_with(text.substr(0, day_bytes)) ? text.substr(day_bytes)
                                                                          : text;
}

std::string list_text(const node_list& nodes, const watch::node_names& names) {
    std::string text;
    for (std::size_t at = 0; at < nodes.size(); ++at) {
        const bool is_last = at + 1 == nodes.size();
        if (at == names_shown && !is_last) {
            return fmt::format("{} and {} more", text, nodes.size() - at);
        }
        text += (at == 0 ? "" : is_last ? " and " : ", ") + watch::name_of_node(nodes[at], names);
    }
    return text;
}

std::string who_text(const node_list& nodes, const watch::node_names& names) {
    return is_everyone(nodes, names) ? "all nodes" : list_text(nodes, names);
}

std::string between_text(const fact& what, const watch::node_names& names) {
    if (!what.is_around_node) {
        return "among " + who_text(what.involved(), names);
    }
    const auto others = what.others.size() > 1 && is_everyone(what.involved(), names)
                            ? "the other nodes"
                            : others_text(what, names);
    return fmt::format("between {} and {}", watch::name_of_node(what.node, names), others);
}

std::string in_brackets(const std::string& text) { return text.empty() ? "" : " (" + text + ")"; }

std::string fault_text(const topic& fault, const watch::node_names& names, tense when) {
    const auto who = who_text(fault.nodes, names);
    const char* const have = by_tense(when, fault.nodes.size() == 1 ? "has" : "have", "had");
    switch (fault.kind) {
        case kind::nic_failed:
            return fmt::format("{} {} {}{}", who, have,
                               nic_text(fault.reason, fault.network.empty() ? "a network interface"
                                                                            : fault.network),
                               is_everyone(fault.nodes, names) ? ", as when the switch fails" : "");
        case kind::network_split:
            return split_text(fault, names, when);
        case kind::network_faulty:
            return fmt::format("the network{}{} {} {}{}", fault.network.empty() ? "" : " on ",
                               fault.network, flaw_text(fault.reason, when),
                               between_text(fault, names), in_brackets(fault.detail));
        case kind::volume_lost:
            return fmt::format("{} {} no access to the shared volume{}", who, have,
                               in_brackets(fault.detail));
        case kind::daemon_silent:
            if (fault.reason == reason::fell_silent) {
                return who + " was silent on the network and the shared volume, as in a pause";
            }
            return fmt::format("diskhbd on {} {} nothing to the shared volume", who,
                               by_tense(when, "writes", "wrote"));
        case kind::node_lost:
        case kind::unknown:
        case kind::links_down:
        case kind::quorum_lost:
        case kind::node_left:
        case kind::on_ring:
        case kind::duplicates:
        case kind::peers_on_ring:
        case kind::relay:
        case kind::ring_closed:
        case kind::ring_stands_back:
        case kind::standby:
        case kind::fencing:
        case kind::resources_stopped:
        case kind::failures_cleaned:
            break;
    }
    return loss_text(fault, names);
}

std::string faults_text(std::span<const topic> faults, const watch::node_names& names, tense when) {
    // One card or one uplink can have several interfaces.
    std::vector<topic> told;
    for (const auto& each : faults) {
        const auto same = std::ranges::find_if(told, [&](const topic& known) {
            return each.kind == kind::nic_failed && known.kind == each.kind &&
                   known.reason == each.reason && known.nodes == each.nodes;
        });
        if (same == told.end()) {
            told.push_back(each);
        } else if (same->network != each.network && !each.network.empty()) {
            same->network += (same->network.empty() ? "" : " and ") + each.network;
        }
    }
    std::vector<std::string> texts;
    for (std::size_t at = 0; at < std::min(told.size(), faults_shown); ++at) {
        texts.push_back(fault_text(told[at], names, when));
    }
    if (told.size() > faults_shown) {
        texts.push_back(fmt::format("there {} further faults", by_tense(when, "are", "were")));
    }
    return fmt::format("{}", fmt::join(texts, ", and "));
}

std::string because_text(const control::episode& action, tense when, bool is_plural) {
    const char* const its = is_plural ? "their" : "its";
    const char* const it = is_plural ? "them" : "it";
    switch (action.reason) {
        case reason::unserved:
            return fmt::format(", because {} clients {} reach {}", its,
                               by_tense(when, "cannot", "could not"), it);
        case reason::no_evidence:
            return fmt::format(", because nothing showed that {} clients still reached {}", its,
                               it);
        case reason::uncarried_subnet:
            return fmt::format(
                ", because the ring {} replace a lost network between {} and the other nodes",
                by_tense(when, "cannot", "could not"), it);
        case reason::time_limit:
            return fmt::format(", because {} network had been down for {}", its,
                               limit_text(action, "max_on_ring_s"));
        case reason::deadline:
            return fmt::format(
                ", because {} did not stop within {}",
                action.detail.empty() ? std::string(its) + " resources" : action.detail,
                limit_text(action, "stop_deadline_s"));
        case reason::partial:
            return fmt::format(", because it {} reach all nodes, and Corosync needs all or none",
                               by_tense(when, "does not", "did not"));
        case reason::unsteady:
            return ", because the shared volume stalled for too long";
        default:
            return {};
    }
}

}  // namespace diskhb::history
