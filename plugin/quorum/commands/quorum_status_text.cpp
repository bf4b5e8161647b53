// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/commands/quorum_status_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "plugin/quorum/findings/quorum_waits.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/text/version_text.hpp"

namespace diskhb::cli {
namespace {

std::string membership_text(const std::string& id, const std::vector<std::uint32_t>& members) {
    if (id.empty()) {
        return "no membership";
    }
    return members.empty()
               ? "membership " + id
               : fmt::format("membership {} with nodes {}", id, fmt::join(members, " "));
}

// The node id, with the node's name from `status`.
std::string named_node(const control::quorum_daemon_status& status, std::uint32_t id) {
    const auto found = std::ranges::find(status.nodes, id, &control::quorum_node::node);
    return node_text(id, found == status.nodes.end() ? "" : found->name);
}

double to_seconds(std::uint64_t value_ms) { return static_cast<double>(value_ms) / 1000; }

std::string vote_line(const control::quorum_vote& vote) {
    const auto since = duration_text(to_seconds(vote.since_ms));
    if (vote.state != "yes") {
        return fmt::format("vote {} for {}{}\n", in_colour(colour::bad, vote.state), since,
                           vote.basis == "count"
                               ? "; Corosync gets it anyway, since a majority of the nodes is here"
                           : vote.basis == "word" ? "; Corosync gets it anyway, by an override"
                                                  : "");
    }
    return fmt::format("vote {} for {}, under grant {}, valid for another {} ms\n",
                       in_colour(colour::good, "yes"), since, vote.epoch, vote.valid_for_ms);
}

std::string grant_line(const control::quorum_daemon_status& status) {
    if (!status.grant) {
        return in_colour(colour::bad, "no node holds the grant") + "\n";
    }
    const auto& grant = *status.grant;
    return fmt::format(
        "grant {} held by node {} for {}, renewed {} times, last seen {} ms ago; {}{}\n",
        grant.epoch, named_node(status, grant.holder),
        duration_text(to_seconds(grant.held_for_ms.value_or(0))), grant.renewals, grant.age_ms,
        membership_text(grant.ring, grant.members),
        grant.kept ? "; the grant survives a crash of diskhb-quorumd" : "");
}

std::string corosync_line(const control::quorum_corosync& corosync) {
    const auto word = [](bool good, const char* yes, const char* no) {
        return good ? std::string(yes) : in_colour(colour::bad, no);
    };
    std::string line = fmt::format(
        "Corosync {}, {}, {}; {}; {} polls, {} refused",
        word(corosync.connected, "connected", "not connected"),
        word(corosync.registered, "device registered", "device not registered"),
        word(corosync.quorate, "quorate", "not quorate"),
        membership_text(corosync.ring, corosync.members), corosync.polls, corosync.polls_refused);
    if (corosync.in_call_ms >= 1000) {
        line += "; " + in_colour(colour::bad, fmt::format("has not responded for {:.1f} s",
                                                          to_seconds(corosync.in_call_ms)));
    }
    return line + "\n";
}

std::string volume_lines(const control::quorum_volume& volume) {
    const auto state = volume_state_text(volume.state, static_cast<double>(volume.io_pending_ms));
    std::string text =
        fmt::format("volume {}: {}", volume.path, state_text(state, state == "ok", 0));
    if (!volume.error.empty()) {
        text += ", " + in_colour(colour::bad, volume.error);
    }
    text += fmt::format(
        "; lost {} times\n"
        "  written {} ago (p50 {} us, max {} us), read {} ago (p50 {} us, max {} us)",
        volume.times_lost, age_text(volume.last_write_ago_ms), volume.write_latency_us_p50,
        volume.write_latency_us_max, age_text(volume.last_read_ago_ms), volume.read_latency_us_p50,
        volume.read_latency_us_max);
    if (volume.io_pending_ms >= 1000) {
        text += "; " + in_colour(colour::bad, fmt::format("no response for {:.1f} s",
                                                          to_seconds(volume.io_pending_ms)));
    }
    return text + "\n";
}

// Describes whether the nodes agree on the quorum volumes, and whether a volume change is in
// progress. Lists any warnings.
std::string volume_set_lines(const control::quorum_volume_set& set) {
    std::string text = fmt::format(
        "volumes {}{}\n", state_text(set.state, set.state == "agreed", 0),
        set.phase == "joint" || set.phase == "leaving"
            ? ", change in progress: requires a majority of both the old and the new volumes"
            : "");
    if (!set.reason.empty()) {
        text += "  " + in_colour(colour::bad, set.reason) + "\n";
    }
    for (const auto& warning : set.warnings) {
        text += fmt::format("  warning: {}\n", warning);
    }
    return text;
}

std::string node_lines(const std::vector<control::quorum_node>& nodes) {
    table rows({{"node", 0, true},
                {"state", 0, true},
                {"membership", 4, true},
                {"vote", 0, true},
                {"score", 6},
                {"heuristics", 5, true},
                {"grant", 3, true},
                {"seen ago", 1},
                {"hears us", 2, true}});
    for (const auto& node : nodes) {
        const auto& state = node.state;
        // The last vote of a silent node may be out of date: show it in parentheses.
        rows.add({node_text(node.node, node.name), state_text(state, state == "running", 0),
                  node.ring, state == "silent" ? "(" + node.vote + ")" : node.vote,
                  std::to_string(node.score), node.heuristics, node.granting,
                  age_text(node.seen_ago_ms), node.hears_us ? "yes" : "no"});
    }
    return rows.text(terminal_width());
}

// `volumes`: the number of usable ones. `reason`: why the device is degraded; otherwise empty.
std::string attribute_lines(const control::quorum_daemon_status& status, std::size_t volumes,
                            const std::string& reason) {
    return fmt::format(
        "state={}\nvote={}\nready={:d}\nholder={}\nvolumes={}\nnodes={}\ndegraded={:d}\nreason={}"
        "\n",
        status.state, status.vote.state, status.ready, status.grant ? status.grant->holder : 0,
        volumes, std::ranges::count(status.nodes, "running", &control::quorum_node::state),
        !reason.empty(), reason);
}

}  // namespace

std::string quorum_attributes(const control::quorum_daemon_status& status) {
    std::vector<std::string> lost;  // or without a response for more than drop_ms
    for (const auto& volume : status.volumes) {
        const bool is_ok = volume.state == "ok";
        if (!is_ok || std::cmp_greater(volume.io_pending_ms, status.timings.drop_ms)) {
            lost.push_back(fmt::format("volume {} is {}{}{}", volume.path,
                                       is_ok ? "silent" : volume.state,
                                       volume.error.empty() ? "" : ": ", volume.error));
        }
    }
    std::string reason;
    if (status.state != "running") {
        reason = "diskhb-quorumd is " + status.state;
    } else if (!status.corosync.registered) {
        reason = "diskhb-quorumd is not registered with Corosync";
    } else if (status.volume_set && status.volume_set->state == "refused") {
        reason = status.volume_set->reason;
    } else if (!lost.empty()) {
        reason = fmt::format("{}", fmt::join(lost, "; "));
    } else if (!status.ready) {
        reason = "this node's blocks are not reaching the volumes in time";
    }
    return attribute_lines(status, status.volumes.size() - lost.size(), reason);
}

std::string quorum_attributes_without_daemon(const std::string& problem, control::absence why) {
    control::quorum_daemon_status status;
    status.state = why == control::absence::maintenance ? "maintenance" : "unreachable";
    status.vote.state = "no";
    return attribute_lines(status, 0, problem);
}

std::string quorum_status_text(const control::quorum_daemon_status& status) {
    std::string text = fmt::format("node {} of cluster {}, diskhb-quorumd {}, up {}\n",
                                   node_text(status.node, status.name),
                                   in_colour(colour::bold, status.cluster_name), status.version,
                                   duration_text(static_cast<double>(status.uptime_s)));
    text += fmt::format(
        "{}{}; mode {}, the device has {} votes; score {}\n",
        state_text(status.state, status.state == "running", 0),
        status.ready ? "" : in_colour(colour::bad, ", cannot reach enough volumes in time"),
        status.mode, status.device_votes, status.score);
    text += vote_line(status.vote) + grant_line(status) + corosync_line(status.corosync);
    for (const auto& wait : quorumd::quorum_waits(status)) {
        text += in_colour(colour::bad, wait.line()) + "\n";
    }
    for (const auto& volume : status.volumes) {
        text += volume_lines(volume);
    }
    if (status.volume_set) {
        text += volume_set_lines(*status.volume_set);
    }
    text += node_lines(status.nodes) + version_lines(status, status.nodes, "");
    return folded(text, terminal_width());
}

}  // namespace diskhb::cli
