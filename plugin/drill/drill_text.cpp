// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/drill_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

using drill::drill_report;
using drill::drill_result;

namespace {

constexpr const char* part_names[drill::latency_parts] = {"before", "switching", "on_ring",
                                                          "after"};

std::string ms_text(std::uint64_t us) {
    return us >= 100'000 ? fmt::format("{:.0f}", static_cast<double>(us) / 1000)
                         : fmt::format("{:.1f}", static_cast<double>(us) / 1000);
}

answer answer_of(const finding& check) {
    using enum finding::severity;
    return check.how_bad == error     ? answer::no
           : check.how_bad == unknown ? answer::unknown
                                      : answer::yes;
}

control::nullable<std::uint32_t> or_null(const std::optional<std::uint32_t>& value) {
    return value ? control::nullable<std::uint32_t>(*value) : std::nullopt;
}

std::uint64_t longest_gap_us(const drill_report& report) {
    std::uint64_t longest = 0;
    for (const auto& sender : report.senders) {
        longest = std::max(longest, sender.longest_gap_us);
    }
    return longest;
}

control::drill_node output_of(const drill_report& report) {
    control::drill_node node;
    node.detected_ms = or_null(report.detected_ms);
    node.back_ms = or_null(report.back_ms);
    node.longest_gap_us = longest_gap_us(report);
    for (std::size_t part = 0; part < std::min(report.latency.size(), drill::latency_parts);
         ++part) {
        const auto& each = report.latency[part];
        node.latency.push_back(
            {part_names[part], {each.messages, each.us_p50, each.us_p99, each.us_max}});
    }
    node.quorum_losses = report.quorum_losses;
    node.membership_changes = report.membership_changes;
    node.ring_losses = report.ring_losses;
    node.problem = report.problem;
    for (const auto& each : report.senders) {
        node.senders.push_back({each.node_id, each.received, each.lost, each.duplicated,
                                each.reordered, each.corrupt, each.is_complete,
                                each.longest_gap_us});
    }
    return node;
}

}  // namespace

std::string detection_text(const std::optional<std::uint32_t>& ms) {
    return ms ? fmt::format("{} ms", *ms) : "-";
}

std::string checks_text(const std::vector<finding>& checks) {
    std::string text;
    for (const auto& each : checks) {
        const bool is_good = answer_of(each) == answer::yes;
        const char* const word = is_good                         ? "ok"
                                 : answer_of(each) == answer::no ? "UNSAFE"
                                                                 : "UNKNOWN";
        text +=
            fmt::format("  {}{:<11}{}\n",
                        in_colour(is_good ? colour::good : colour::bad, fmt::format("{:<9}", word)),
                        each.subject, each.text);
    }
    return folded(text, terminal_width());
}

std::vector<control::drill_check_output> checks_output(const std::vector<finding>& checks) {
    std::vector<control::drill_check_output> output;
    for (const auto& each : checks) {
        output.push_back({each.subject, answer_of(each) == answer::yes,
                          diskhb::name_of(answer_of(each)), each.text});
    }
    return output;
}

std::string connections_text(const std::vector<control::drill_connection>& connections) {
    using control::drill_connection;
    if (connections.empty()) {
        return {};
    }
    const auto missing = std::ranges::count(connections, false, &drill_connection::measured);
    std::vector<std::string> parts;
    if (missing != std::ssize(connections)) {
        parts.push_back(fmt::format(
            "{} measured, {} lost, longest pause {} ms", std::ssize(connections) - missing,
            std::ranges::count(connections, true, &drill_connection::lost),
            std::ranges::max(connections, {}, &drill_connection::longest_pause_ms)
                .longest_pause_ms));
    }
    if (missing != 0) {
        parts.push_back(fmt::format(
            "{} NOT MEASURED, because they could not be opened: all nodes need peers = true, and a "
            "firewall must accept TCP on peer_port (default 5404)",
            missing));
    }
    return fmt::format("TCP connections between the nodes: {}", fmt::join(parts, "; "));
}

std::string result_text(const drill_result& result, const watch::node_names& names) {
    table nodes({{"node", 0, true},
                 {"noticed", 2},
                 {"back", 3},
                 {"longest gap"},
                 {"p99 before", 4},
                 {"p99 on the ring", 1},
                 {"p99 after", 5}});
    for (const auto& [node_id, report] : result.reports) {
        const auto latency = [&part = report.latency](std::size_t index) {
            return index < part.size() && part[index].messages != 0
                       ? ms_text(part[index].us_p99) + " ms"
                       : "-";
        };
        nodes.add({watch::name_of_node(node_id, names), detection_text(report.detected_ms),
                   detection_text(report.back_ms), ms_text(longest_gap_us(report)) + " ms",
                   latency(0), latency(2), latency(3)});
    }
    auto text = nodes.text(terminal_width() != 0 ? terminal_width() : 80);
    text += fmt::format("  messages delivered: {} of {}, {} lost{}\n", result.delivered,
                        result.expected, result.lost,
                        result.packets_copied
                            ? fmt::format("; {} packets duplicated", *result.packets_copied)
                            : "");
    if (const auto tcp = connections_text(output_of(result, names).connections); !tcp.empty()) {
        text += "  " + tcp + "\n";
    }
    for (const auto& failure : result.failures) {
        text += "  " + in_colour(colour::bad, printable(failure)) + "\n";
    }
    text = folded(text, terminal_width());
    if (!result.has_passed) {
        return text + in_colour(colour::bad, "FAILED") +
               ": fix the cause, and repeat the drill; diskhb report collects the logs\n";
    }
    const auto figure = result.detected_ms
                            ? fmt::format("network loss detected after {}", *result.detected_ms)
                            : "longest gap " + ms_text(result.longest_gap_us);
    return fmt::format("{}{}: {} ms, no messages lost; the ring works\n", text,
                       in_colour(colour::good, "passed"), figure);
}

control::drill_result_output output_of(const drill_result& result, const watch::node_names& names) {
    control::drill_result_output output;
    output.passed = result.has_passed;
    output.failures = result.failures;
    output.detected_ms = or_null(result.detected_ms);
    output.longest_gap_us = result.longest_gap_us;
    output.expected = result.expected;
    output.delivered = result.delivered;
    output.lost = result.lost;
    output.packets_copied = result.packets_copied;
    for (const auto& [node_id, report] : result.reports) {
        auto& node = output.nodes.emplace_back(output_of(report));
        node.node = node_id;
        node.name = watch::name_of_node(node_id, names);
    }
    for (const auto& [node_id, books] : result.connections) {
        for (const auto& each : books) {
            output.connections.push_back({node_id, each.node_id, printable(each.address),
                                          each.was_connected, each.is_lost, each.longest_pause_ms});
        }
    }
    return output;
}

}  // namespace diskhb::cli
