// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/drill_page.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/drill/drill_text.hpp"

namespace diskhb::cli {
namespace {

std::string whole_us_text(std::uint64_t us) { return latency_text(static_cast<double>(us)); }

void add_drill_verdict(html_page& page, const control::drill_output& output,
                       const std::string& problem) {
    const std::string untouched =
        "This command did not cut the network, and proves nothing about the ring.";
    if (!problem.empty()) {
        page.add_verdict(tone::bad, "Not completed", {problem});
    } else if (output.skipped) {
        page.add_verdict(tone::plain, "Skipped", {*output.skipped, untouched});
    } else if (output.refused) {
        std::vector<std::string> reasons{
            "Not all safety checks passed, so the network was not cut."};
        for (const auto& check : output.checks) {
            if (!check.ok) {
                reasons.push_back(check.text);
            }
        }
        page.add_verdict(tone::warning, "Refused", reasons);
    } else if (!output.result) {
        page.add_verdict(tone::plain, "Checked only", {"It was safe to run a drill.", untouched});
    } else if (output.result->passed) {
        page.add_verdict(
            tone::good, "Passed",
            {fmt::format(
                "The drill cut Corosync's network on {}, and the cluster kept running over the "
                "ring, its link through shared storage. Quorum and membership did not change. "
                "Every test message arrived once, intact and in order.",
                output.result->for_all ? "every node" : "this node")});
    } else {
        page.add_verdict(tone::bad, "Failed", output.result->failures);
    }
}

// A cut that lets knet's pings pass is never detected, since the link stays up.
page_facts::value_type first_figure(const control::drill_result_output& result, bool spares_pings) {
    if (spares_pings) {
        return {"Packets duplicated to the ring",
                result.packets_copied ? std::to_string(*result.packets_copied) : "not known"};
    }
    return {"Cut detected after",
            result.detected_ms ? detection_text(result.detected_ms) : "never"};
}

void add_drill_figures(html_page& page, const control::drill_result_output& result,
                       bool spares_pings) {
    page.add_key_figures({first_figure(result, spares_pings),
                          {"Longest gap", whole_us_text(result.longest_gap_us)},
                          {"Messages delivered", std::to_string(result.delivered)},
                          {"Messages lost", std::to_string(result.lost)}});
    if (const auto tcp = connections_text(result.connections); !tcp.empty()) {
        page.add_paragraph(tcp + ".");
    }
    if (!result.passed) {
        page.add_paragraph(
            "These figures cover only the nodes that reported, and the messages that they knew "
            "of.");
    }
}

void add_node_latencies(html_page& page, const std::vector<control::drill_node>& nodes,
                        bool spares_pings) {
    std::vector<page_row> rows{{"Sender", "Count", "Median", "99 %", "Slowest"}};
    for (const auto& node : nodes) {
        for (auto [part, times] : node.latency) {
            std::ranges::replace(part, '_', ' ');
            const auto text = [count = times.messages](std::uint64_t us) {
                return count == 0 ? "-" : whole_us_text(us);
            };
            rows.push_back({fmt::format("{}, {}", node.name, part), std::to_string(times.messages),
                            text(times.us_p50), text(times.us_p99), text(times.us_max)});
        }
    }
    page.add_table(rows);
    page.add_paragraph(
        fmt::format("Switching lasts from the cut until shortly after {}. Messages wait during "
                    "that time, and the limit for the ring does not apply to them.",
                    spares_pings ? "it" : "its detection"));
}

void add_node_results(html_page& page, const std::vector<control::drill_node>& nodes,
                      bool spares_pings) {
    std::vector<page_row> times{
        {"Node", "Cut detected after", "Return detected after", "Longest gap"}};
    std::vector<page_row> counts{
        {"Node", "Messages lost", "Quorum losses", "Member changes", "Ring losses"}};
    for (const auto& node : nodes) {
        std::uint64_t lost = 0;
        for (const auto& sender : node.senders) {
            lost += sender.lost;
        }
        times.push_back({node.name, detection_text(node.detected_ms), detection_text(node.back_ms),
                         whole_us_text(node.longest_gap_us)});
        counts.push_back({node.name, std::to_string(lost), std::to_string(node.quorum_losses),
                          std::to_string(node.membership_changes),
                          std::to_string(node.ring_losses)});
    }
    if (spares_pings) {
        for (page_row& row : times) {
            row = {row.front(), row.back()};
        }
    }
    page.add_heading("What each node reported");
    page.add_table(times);
    page.add_table(counts);
}

void add_drill_checks(html_page& page, const drill_record& record) {
    std::vector<page_entry> checks;
    for (const auto& check : record.output.checks) {
        const char* const failure = check.answer == name_of(answer::no) ? "unsafe" : "unknown";
        checks.push_back({check.ok ? tone::good : tone::bad, check.ok ? "ok" : failure,
                          fmt::format("{}: {}", check.check, check.text)});
    }
    page.add_heading("Checks before the drill");
    page.add_entries(checks);

    using level = finding::severity;
    std::vector<page_entry> advice;
    for (const auto& each : record.facts.setup) {
        const auto shade = each.how_bad == level::note     ? tone::plain
                           : each.how_bad == level::advice ? tone::warning
                                                           : tone::bad;
        advice.push_back({shade, name_of(each.how_bad), each.text});
    }
    page.add_heading("Advice");
    page.add_paragraph(fmt::format("Before the drill, the check of this node's set-up reported{}",
                                   advice.empty() ? " nothing." : ":"));
    page.add_entries(advice);
}

page_facts plan_facts(const drill::drill_plan& plan) {
    const auto in_s = [](std::chrono::duration<double> time) { return time.count(); };
    return {
        {"Planned cut", fmt::format("{:g} s on {}, with {:g} s before and {:g} s after",
                                    in_s(plan.during), plan.for_all ? "every node" : "this node",
                                    in_s(plan.before), in_s(plan.after))},
        {"Test messages",
         fmt::format("{} per second of {} B from each of {} nodes", plan.messages_per_s,
                     plan.message_bytes, plan.participants.size())},
        {"Limits", fmt::format("{} ms for 99 % of the messages on the ring, {} ms for a gap",
                               plan.latency_max.count(), plan.silence.count())}};
}

page_facts corosync_facts(const drill_facts& facts) {
    const auto& totem = facts.conf.totem;
    page_facts list{
        {"Corosync", fmt::format("{}: {} nodes, link mode {}, cipher {}, hash {}", facts.conf.path,
                                 facts.conf.nodes.size(), totem.link_mode, totem.crypto_cipher,
                                 totem.crypto_hash)},
        {"Effective timers", fmt::format("token {} ms, consensus {} ms, join {} ms", totem.token_ms,
                                         totem.consensus_ms, totem.join_ms)}};
    for (const auto& [node_id, name] : facts.names) {
        list.emplace_back(fmt::format("Node {}", node_id), name);
    }
    for (unsigned number = 0; number < facts.conf.links.size(); ++number) {
        if (const auto& link = facts.conf.links[number]; link.configured) {
            const bool is_ring = std::ranges::contains(facts.ring_links, number);
            list.emplace_back(
                fmt::format("Link {} ({})", number, is_ring ? "ring" : "network"),
                fmt::format("priority {}, ping interval {} ms, ping timeout {} ms, pong count {}",
                            link.priority, link.ping_interval_ms, link.ping_timeout_ms,
                            link.pong_count));
        }
    }
    return list;
}

void add_drill_settings(html_page& page, const drill_record& record) {
    page.add_heading("Settings");
    if (record.trace) {
        page.add_facts(plan_facts(record.trace->plan()));
    }
    auto list = corosync_facts(record.facts);
    if (record.daemon) {
        for (const auto& ring : record.daemon->rings) {
            list.emplace_back(fmt::format("Volume of link {}", ring.link), ring.volume);
        }
    }
    page.add_facts(list);
}

page_facts daemon_versions(const control::ring_daemon_status& daemon,
                           const watch::node_names& names) {
    std::map<std::uint32_t, std::string> versions{{daemon.node, daemon.version}};
    for (const auto& ring : daemon.rings) {
        for (const auto& peer : ring.peers) {
            auto& version = versions.try_emplace(peer.node, "not known").first->second;
            if (peer.program_version) {
                version = peer.program_version->value_or(version);
            }
        }
    }
    page_facts list;
    for (const auto& [node_id, version] : versions) {
        list.emplace_back(fmt::format("diskhbd on {}", watch::name_of_node(node_id, names)),
                          version);
    }
    return list;
}

}  // namespace

std::string drill_page(const drill_record& record, const page_origin& origin,
                       const std::string& problem) {
    const auto& cluster = record.facts.conf.totem.cluster_name;
    html_page page(cluster.empty() ? "Fire drill" : "Fire drill of cluster " + cluster, origin);
    add_drill_verdict(page, record.output, problem.empty() ? record.problem : problem);
    const auto& result = record.output.result;
    const bool has_reports = result && !result->nodes.empty();
    const bool spares_pings = record.trace && record.trace->plan().spares_pings;
    if (has_reports) {
        add_drill_figures(page, *result, spares_pings);
    }
    if (record.trace) {
        page.add_heading("Time-line");
        page.add_chart(record.trace->time_line());
        page.add_heading("Latency before, during and after the cut");
        page.add_chart(record.trace->latencies());
        if (has_reports) {
            add_node_latencies(page, result->nodes, spares_pings);
            add_node_results(page, result->nodes, spares_pings);
        }
        page.add_heading("Events");
        page.add_entries(record.trace->events());
    }
    if (!record.output.checks.empty()) {
        add_drill_checks(page, record);
        add_drill_settings(page, record);
    }
    page.add_heading("Versions");
    page.add_facts(origin.versions);
    if (record.daemon) {
        page.add_facts(daemon_versions(*record.daemon, record.facts.names));
    }
    return page.html();
}

}  // namespace diskhb::cli
