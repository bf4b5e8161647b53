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
    constexpr std::ptrdiff_t repeats_shown = 5;
    std::vector<std::string> paragraphs;
    for (auto each = output.outages.begin(); each != output.outages.end();) {
        auto& text = paragraphs.emplace_back(outage_line(*each) + "\n");
        auto previous_ms = each->began_ms;
        for (const auto& step : each->steps) {
            text += fmt::format("  {}  {}\n", clock_text(step.time_ms, previous_ms), step.text);
            previous_ms = step.time_ms;
        }
        // The summary has the nodes, the cause and the outcome.
        const auto other = std::find_if(each, output.outages.end(), [&](const auto& earlier) {
            return earlier.summary != each->summary;
        });
        if (other - each <= repeats_shown) {
            ++each;
            continue;
        }
        text += fmt::format("  The same happened {} times before, first at {}; --json has each.\n",
                            other - each - 1, date_text(std::prev(other)->began_ms));
        each = other;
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
