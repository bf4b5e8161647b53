// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/commands/copy_attributes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "plugin/health/verdict.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::cli {

namespace {

// The states of a ring's copy, from best to worst. A state that is not listed, because another
// version of diskhb-copyd reports it, counts as the worst.
constexpr std::array states = {
    "copying", "proving", "waiting_for_target", "stopped", "waiting_for_source", "refused"};
// The number of healthy states, which come first in `states`. "proving" is one of them: until a
// node writes, diskhb-copyd cannot prove that the target is not the source.
constexpr std::size_t well_states = 2;

std::size_t rank_of(const std::string& state) {
    const auto* const found = std::find(states.begin(), states.end(), state);
    return static_cast<std::size_t>(found - states.begin());
}

std::string to_lines(const std::string& state, std::uint64_t behind_ms, bool is_ready,
                     const std::string& reason) {
    return fmt::format("state={}\nready={}\nbehind-ms={}\ndegraded={}\nreason={}\n", state,
                       is_ready ? 1 : 0, behind_ms, is_ready ? 0 : 1, reason);
}

std::string problem_of(const control::copied_ring& ring, double behind_ms_max) {
    if (rank_of(ring.state) >= well_states) {
        return fmt::format("ring {} is not being copied: {}{}{}", ring.interface, ring.state,
                           ring.error.empty() ? "" : ": ", ring.error);
    }
    if (behind_ms_max > 0 && ring.behind_ms > behind_ms_max) {
        return fmt::format("the copy of ring {} is {:.1f} s behind", ring.interface,
                           ring.behind_ms / 1000);
    }
    return "";
}

}  // namespace

std::string copy_attributes(const control::copy_daemon_status& status, double behind_ms_max) {
    std::string worst;
    std::string reason;
    double behind_ms = 0;
    for (const auto& ring : status.rings) {
        const auto& state = ring.state;
        if (worst.empty() || rank_of(state) > rank_of(worst)) {
            worst = state;
        }
        behind_ms = std::max(behind_ms, ring.behind_ms);
        const auto problem = problem_of(ring, behind_ms_max);
        reason += (reason.empty() || problem.empty() ? "" : "; ") + problem;
    }
    if (worst.empty()) {
        return copy_attributes_without_daemon("diskhb-copyd reports no ring to copy");
    }
    return to_lines(worst, rounded_up(behind_ms), reason.empty(), reason);
}

std::string copy_attributes_without_daemon(const std::string& problem, control::absence why) {
    return to_lines(why == control::absence::maintenance ? "maintenance" : "unreachable", 0, false,
                    problem);
}

std::string copy_status_text(const control::copy_daemon_status& status) {
    std::string text;
    for (const auto& ring : status.rings) {
        text += fmt::format("{:<16}{}{} to {}\n", ring.interface,
                            state_text(ring.state, rank_of(ring.state) < well_states, 20),
                            ring.source, ring.target);
        if (!ring.error.empty()) {
            text += fmt::format("  {}\n", ring.error);
        }
        const auto ago = age_text(ring.announced_ago_ms);
        text += fmt::format(
            "  {:.1f} ms behind; lag {:.1f} ms (p50), {:.1f} ms (p99); last copied: {}\n",
            ring.behind_ms, ring.lag_us_p50 / 1000, ring.lag_us_p99 / 1000,
            ago == "never" ? ago : ago + " ago");
    }
    return text;
}

}  // namespace diskhb::cli
