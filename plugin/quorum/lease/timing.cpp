// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/timing.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace diskhb::quorumd {
namespace {

// Time that a ballot takes if all I/O is on time: claim, join, acceptance and grant are each read
// within half an interval. Unused slots are known to be empty only `margin` after the claim.
milliseconds decision(const timings& times) noexcept { return times.margin + 2 * times.interval; }

// Corosync may report a failure this soon: the token may have been held for a while before it.
milliseconds detection_min(const timings& times) noexcept { return times.detection * 9 / 10; }

// Time from a failure until the failed node is out for a ballot.
milliseconds out_max(const timings& times) noexcept {
    const milliseconds dead = times.take;
    // The daemon notices that Corosync hangs, orders "no", and waits until its vote has run out.
    const milliseconds hung = times.device_timeout + slewed(times.device_timeout) +
                              slewed(times.detection) + times.margin;
    return std::max(dead, hung) + times.interval;
}

// How long the survivors of a failure may be undecided in Corosync's sync phase.
milliseconds undecided_max(const timings& times) noexcept {
    return std::max(out_max(times) - detection_min(times), times.settle) + decision(times);
}

// The rest of the sync phase after `answer`: the vote thread answers halfway through it.
milliseconds answer_reserve(milliseconds sync_timeout) noexcept {
    return std::max(answer_reserve_min, sync_timeout / 50);
}

milliseconds sync_timeout_for(milliseconds answer) noexcept {
    using std::chrono::seconds;
    return std::chrono::ceil<seconds>(std::max(answer + answer_reserve_min, answer * 50 / 49));
}

template <class... Values>
void refuse(std::vector<finding>& report, fmt::format_string<Values...> text, Values&&... values) {
    report.push_back(
        {finding::severity::error, fmt::format(text, std::forward<Values>(values)...)});
}

void check_ranges(const timings& times, std::vector<finding>& report) {
    if (times.interval < interval_min || times.interval > interval_max) {
        refuse(report, "interval = {} ms is out of range: it must be between {} and {} ms",
               times.interval.count(), interval_min.count(), interval_max.count());
    }
    if (times.drop < intervals_in_drop_min * times.interval) {
        refuse(
            report,
            "drop = {} ms is less than {} intervals of {} ms: one late write would cost the vote; "
            "set drop to {} ms or more",
            times.drop.count(), intervals_in_drop_min, times.interval.count(),
            (intervals_in_drop_min * times.interval).count());
    }
    if (times.margin < milliseconds(1) || times.settle < milliseconds(0) ||
        times.device_timeout < milliseconds(1) || times.sync_timeout < milliseconds(1)) {
        refuse(report,
               "margin = {} ms, settle = {} ms, timeout = {} ms, sync_timeout = {} ms: "
               "none may be negative, and only settle may be 0",
               times.margin.count(), times.settle.count(), times.device_timeout.count(),
               times.sync_timeout.count());
    }
}

// Within these bounds, sums and products of times cannot overflow.
std::optional<std::string> check_bounds(const timings& times) {
    for (const auto& [name, each] :
         {std::pair("interval", times.interval), std::pair("drop", times.drop),
          std::pair("take", times.take), std::pair("settle", times.settle),
          std::pair("margin", times.margin), std::pair("answer", times.answer),
          std::pair("quorum.device.timeout", times.device_timeout),
          std::pair("quorum.device.sync_timeout", times.sync_timeout),
          std::pair("token + consensus", times.detection)}) {
        if (each < milliseconds(0) || each > time_max) {
            return fmt::format("{} = {} ms is out of range: it must be between 0 and {} ms", name,
                               each.count(), time_max.count());
        }
    }
    return std::nullopt;
}

void check_take(const timings& times, std::vector<finding>& report) {
    const milliseconds least = take_min(linger(times), times.margin);
    const auto text = [&](milliseconds take) {
        return fmt::format(
            "take = {} ms is too short: a vote can last for drop {} + quorum.device.timeout {} + "
            "token and consensus {} = {} ms ({} ms on a clock that NTP slews) + margin {} = {} ms",
            take.count(), times.drop.count(), times.device_timeout.count(), times.detection.count(),
            linger(times).count(), slewed(linger(times)).count(), times.margin.count(),
            least.count());
    };
    if (times.take < least) {
        report.push_back({finding::severity::error, text(times.take)});
    } else if (times.short_take != milliseconds(0)) {
        report.push_back({finding::severity::advice,
                          text(times.short_take) + "; that time is used instead; remove take_ms"});
    }
}

void check_sync(const timings& times, std::vector<finding>& report) {
    const milliseconds quick = times.settle + decision(times);
    if (times.answer + answer_reserve_min > times.sync_timeout) {
        refuse(
            report,
            "answer = {} ms leaves less than {} ms of quorum.device.sync_timeout = {} ms: Corosync "
            "would stop waiting before the node answers; raise sync_timeout",
            times.answer.count(), answer_reserve_min.count(), times.sync_timeout.count());
    } else if (times.answer < quick) {
        refuse(
            report,
            "quorum.device.sync_timeout = {} ms is too short: nodes need {} ms (settle) + {} ms "
            "(ballot) to decide, but must answer within {} ms; set sync_timeout to {} ms or more",
            times.sync_timeout.count(), times.settle.count(), decision(times).count(),
            times.answer.count(), sync_timeout_for(quick).count());
    } else if (times.answer < undecided_max(times)) {
        report.push_back(
            {finding::severity::advice,
             fmt::format(
                 "quorum.device.sync_timeout = {} ms: after a node failure, the other nodes may "
                 "lack "
                 "the device's vote for up to {} ms, because take is {} ms and Corosync reports "
                 "the "
                 "failure after {} ms; lower quorum.device.timeout, or raise sync_timeout to {} ms",
                 times.sync_timeout.count(), (undecided_max(times) - times.answer).count(),
                 times.take.count(), times.detection.count(), sync_timeout_min(times).count())});
    }
}

void check_watchdog(const timings& times, std::vector<finding>& report) {
    if (times.watchdog && times.sync_timeout > *times.watchdog) {
        refuse(
            report,
            "quorum.device.sync_timeout = {} ms is longer than SBD_WATCHDOG_TIMEOUT = {} ms: SBD "
            "would distrust Corosync's quorum; set sync_timeout to {} ms or less, or the watchdog "
            "timeout to {} s",
            times.sync_timeout.count(), times.watchdog->count(), times.watchdog->count(),
            (times.sync_timeout.count() + 999) / 1000);
    }
}

}  // namespace

milliseconds slewed(milliseconds duration) noexcept {
    const std::int64_t scaled = duration.count() * clock_ratio_numerator;
    return milliseconds((scaled + clock_ratio_denominator - 1) / clock_ratio_denominator);
}

milliseconds linger(const timings& times) noexcept {
    return times.drop + times.device_timeout + times.detection;
}

milliseconds lone_linger(const timings& times) noexcept {
    return linger(times) - times.drop + std::max(times.drop, times.hold);
}

// By default, consensus is 1.2 tokens.
milliseconds unit_watchdog(const timings& times) noexcept {
    return std::max(unit_watchdog_min, std::min(times.device_timeout, times.detection * 5 / 11));
}

milliseconds take_min(milliseconds lingering, milliseconds margin) noexcept {
    return slewed(lingering) + margin;
}

// A daemon that froze must have lost its grant, and its device must have timed out before its
// Corosync began a sync phase. The share of `detection` allows for token timers that differ.
milliseconds brief_take(const timings& times) noexcept {
    return std::max({take_min(times.drop, times.margin),
                     times.device_timeout + times.interval + times.margin,
                     times.detection * 3 / 4});
}

milliseconds device_timeout_max(const timings& times) noexcept {
    timings shortest = times;
    shortest.device_timeout = {};
    const milliseconds silent = detection_min(times) - times.interval;
    return brief_take(shortest) <= silent ? silent - times.interval - times.margin
                                          : milliseconds(0);
}

timings complete(timings times) noexcept {
    if (const milliseconds least = take_min(linger(times), times.margin); times.take < least) {
        times.short_take = std::exchange(times.take, least);
    }
    if (times.answer == milliseconds(0)) {
        times.answer = times.sync_timeout - answer_reserve(times.sync_timeout);
    }
    return times;
}

std::vector<finding> check(const timings& times) {
    if (const auto error = check_bounds(times)) {
        return {{finding::severity::error, *error}};
    }
    std::vector<finding> report;
    check_ranges(times, report);
    check_take(times, report);
    check_sync(times, report);
    check_watchdog(times, report);
    return report;
}

std::vector<std::string> explain(const timings& times) {
    std::vector<std::string> lines;
    lines.push_back(fmt::format("interval {} ms: every node writes its block once per interval",
                                times.interval.count()));
    lines.push_back(
        fmt::format("drop {} ms >= {} x interval: a vote ends when the block that it is based on "
                    "is older than drop",
                    times.drop.count(), intervals_in_drop_min));
    lines.push_back(
        fmt::format("take {} ms >= {} ms = (drop {} + quorum.device.timeout {} + token and "
                    "consensus {}) x {}/{} + margin {}: a node that has been silent this long no "
                    "longer has a vote, even if it is merely hung",
                    times.take.count(), take_min(linger(times), times.margin).count(),
                    times.drop.count(), times.device_timeout.count(), times.detection.count(),
                    clock_ratio_numerator, clock_ratio_denominator, times.margin.count()));
    lines.push_back(
        fmt::format("answer {} ms < quorum.device.sync_timeout {} ms: a node that is still "
                    "undecided after 'answer' votes no",
                    times.answer.count(), times.sync_timeout.count()));
    if (times.watchdog) {
        lines.push_back(fmt::format("sync_timeout {} ms <= SBD_WATCHDOG_TIMEOUT {} ms",
                                    times.sync_timeout.count(), times.watchdog->count()));
    }
    lines.push_back(
        fmt::format("another partition gets the vote at most {} ms after a node failure",
                    recovery_max(times).count()));
    return lines;
}

milliseconds recovery_max(const timings& times) noexcept {
    // The wait for the failed node and Corosync's detection of the failure run in parallel.
    return std::max(out_max(times), slewed(times.detection)) + 2 * times.settle + decision(times) +
           times.interval;
}

milliseconds sync_timeout_min(const timings& times) noexcept {
    return sync_timeout_for(undecided_max(times));
}

// A holder that has lost may wait `settle` before it gives way. If it dies then, the others wait
// for `take` and settle again.
milliseconds sync_timeout_ample(const timings& times) noexcept {
    const milliseconds late = 2 * times.settle + times.take + times.interval + decision(times);
    return sync_timeout_for(std::max(late, undecided_max(times)));
}

const char* name_of(mode which) noexcept {
    return which == mode::last_man_standing ? "last-man-standing" : "tie-breaker";
}

unsigned device_votes(mode which, unsigned nodes) noexcept {
    if (which == mode::last_man_standing) {
        return nodes >= 2 ? nodes - 1 : 0;
    }
    return nodes >= 2 && nodes % 2 == 0 ? 1 : 0;
}

std::optional<std::string> check_votes(mode which, unsigned nodes, unsigned votes) {
    const unsigned right = device_votes(which, nodes);
    if (nodes < 2) {
        return fmt::format(
            "a quorum device needs at least 2 nodes, not {}; add a node, or remove the device if "
            "this one stays alone",
            nodes);
    }
    if (right == 0 && votes == 1) {
        return fmt::format(
            "mode tie-breaker needs an even number of nodes, not {}: the disk decides nothing, and "
            "the smallest majority needs diskhb-quorumd; remove the device if the number stays odd",
            nodes);
    }
    if (votes == right && right != 0) {
        return std::nullopt;
    }
    const bool breaks_ties = which == mode::tie_breaker;
    // The mode is also the default of a missing key, so the votes may be what the owner wants.
    const bool suits_ties = !breaks_ties && votes == 1 && nodes % 2 == 0;
    return fmt::format("mode {} with {} nodes needs quorum.device.votes = {}, not {}: {}; {}{}",
                       name_of(which), nodes, breaks_ties ? 1 : right, votes,
                       votes >= nodes  ? "even all nodes together need diskhb-quorumd"
                       : votes > right ? "a majority needs the disk"
                                       : "fewer nodes may fail than in this mode",
                       run_setup_text,
                       suits_ties ? ", with --quorum=tie-breaker to keep the one vote" : "");
}

}  // namespace diskhb::quorumd
