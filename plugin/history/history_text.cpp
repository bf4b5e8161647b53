// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/history_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/history/words.hpp"

namespace diskhb::history {

std::string outage_line(const control::outage_output& told) {
    return fmt::format(
        "{}, {}: {}", date_text(told.began_ms),
        told.ended_ms ? "for " + length_text(*told.ended_ms - told.began_ms) : "not over yet",
        told.summary);
}

std::string history_text(const control::history_output& output) {
    std::vector<std::string> paragraphs;
    for (const auto& each : output.outages) {
        auto& text = paragraphs.emplace_back(outage_line(each) + "\n");
        auto previous_ms = each.began_ms;
        for (const auto& step : each.steps) {
            text += fmt::format("  {}  {}\n", clock_text(step.time_ms, previous_ms), step.text);
            previous_ms = step.time_ms;
        }
    }
    paragraphs.emplace_back(
        output.outages.empty()
            ? "No outage is on record.\n"
            : "The ring is Corosync's spare link through the shared volume. Where diskhb closes "
              "it, Corosync cannot use it, so a fault that lasts ends in a failover, as without "
              "diskhb.\n");
    if (!output.silent.empty()) {
        paragraphs.back() += fmt::format(
            "No record from {}: down, cut off, or without diskhb-watch. Run diskhb history there "
            "too.\n",
            fmt::join(output.silent, ", "));
    }
    for (const auto& problem : output.problems) {
        paragraphs.back() += problem + "\n";
    }
    return fmt::format("{}", fmt::join(paragraphs, "\n"));
}

}  // namespace diskhb::history
