// SPDX-License-Identifier: BSD-3-Clause
// The timeouts of the quorum lease, and the constraints between them and the timeouts of Corosync
// and SBD. doc/design/timeouts.md has a timeline for each kind of failure. Pure functions;
// thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "plugin/control/finding.hpp"

namespace diskhb::quorumd {

using std::chrono::milliseconds;

// Corosync's timers follow a clock that NTP slews: chrony by up to 1/12 with its defaults. The
// daemon's clock is not slewed. So what another clock measures as a duration lasts at most 10/9 of
// it by ours.
inline constexpr std::int64_t clock_ratio_numerator = 10;
inline constexpr std::int64_t clock_ratio_denominator = 9;
// The longest time by our clock that another clock may measure as `duration`.
milliseconds slewed(milliseconds duration) noexcept;

constexpr std::uint64_t to_ns(milliseconds duration) noexcept {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(duration).count());
}

// Durations, measured by the node's own clock.
struct timings {
    // Time between two blocks from a node, and thus between two renewals of a grant.
    milliseconds interval{500};
    // A vote or grant expires this long after the creation of the block that it is based on.
    milliseconds drop{3000};
    // A node that has shown no sign of life for this long has neither a vote nor a grant.
    // complete() raises it to the shortest safe value.
    milliseconds take{0};
    // How long a grant holder waits for partitions to form before choosing one.
    milliseconds settle{1000};
    // Allowance for local delays (a poll in transit to Corosync, a process that is not scheduled)
    // and for how long a volume may keep returning stale data.
    milliseconds margin{500};
    // A node that is still undecided this long into Corosync's sync phase votes no.
    // If 0, computed by complete().
    milliseconds answer{0};

    // quorum.device.timeout and quorum.device.sync_timeout from corosync.conf, with their defaults.
    milliseconds device_timeout{10000};
    milliseconds sync_timeout{30000};
    // token + consensus: how long Corosync takes to detect a dead node. Even if the token is lost,
    // a message goes around the token ring within this time, or the membership changes.
    milliseconds detection{0};
    // SBD_WATCHDOG_TIMEOUT, if SBD is used.
    std::optional<milliseconds> watchdog;
    // The configured `take`, if complete() had to raise it; otherwise 0.
    milliseconds short_take{0};
    // Replaces `drop` for a lone survivor. It covers the default path failovers of FC, iSCSI and
    // NVMe.
    milliseconds hold{30000};

    bool operator==(const timings&) const = default;
};

// Valid range for `interval`.
inline constexpr milliseconds interval_min{100};
inline constexpr milliseconds interval_max{10000};
// Minimum `drop` in intervals, so that a few lost or late blocks do not end a vote.
inline constexpr int intervals_in_drop_min = 4;
// WatchdogSec of diskhb-quorumd.service.
inline constexpr milliseconds unit_watchdog_min{5000};
// Upper limit for each time in `timings`.
inline constexpr milliseconds time_max = std::chrono::hours(24);
// Minimum time between `answer` and the end of the sync phase, so that the answer arrives in time.
inline constexpr milliseconds answer_reserve_min{200};

// How long a vote may outlive the block that it is based on: `drop`, plus the time for which
// votequorum keeps the last poll of a hung daemon, plus the time until the votes are recounted
// without that vote. For the recount, a message must go around the token ring, and the token may
// just have been lost.
milliseconds linger(const timings& times) noexcept;
// The same for the vote of a lone survivor.
milliseconds lone_linger(const timings& times) noexcept;
// How long the daemon may stand still before systemd ends it: like Corosync for about one token,
// but not beyond its vote.
milliseconds unit_watchdog(const timings& times) noexcept;
// The minimum `take` if no vote outlives its block by more than `lingering`. `take`, measured by
// the fastest clock, must cover `lingering`, measured by the slowest clock, plus `margin`.
milliseconds take_min(milliseconds lingering, milliseconds margin) noexcept;
// Replaces `take` for a node that fell silent in a membership that was quorate by its nodes alone,
// if it has been silent this long when Corosync drops it.
milliseconds brief_take(const timings& times) noexcept;
// The longest quorum.device.timeout with which a node that dies has been silent for brief_take()
// when Corosync drops it; 0 if there is none.
milliseconds device_timeout_max(const timings& times) noexcept;
// Computes `answer` if it is 0, and raises `take` if it is too short.
timings complete(timings times) noexcept;

// Returns one line per problem, with the values and the remedy. An error keeps the daemon from
// starting. REQUIRES: `times` was returned by complete().
std::vector<finding> check(const timings& times);
// Describes the constraints with their values, one per line. REQUIRES:
// `times` was returned by complete().
std::vector<std::string> explain(const timings& times);

// Maximum time from the death of a node, or a hang of its Corosync, until another partition has the
// vote, if all I/O is on time and Corosync detects the failure within times.detection. REQUIRES:
// `times` was returned by complete().
milliseconds recovery_max(const timings& times) noexcept;
// The shortest quorum.device.sync_timeout with which Corosync waits for that vote, so that the
// survivors keep their quorum. REQUIRES: `times` was returned by complete().
milliseconds sync_timeout_min(const timings& times) noexcept;
// The same if a node falls silent only while the others decide, e.g. one that is cut off and then
// dies. REQUIRES: `times` was returned by complete().
milliseconds sync_timeout_ample(const timings& times) noexcept;

// The purpose of the quorum device, which determines how many votes it must have.
enum class mode {
    last_man_standing,  // any partition with the device's votes is quorate, down to one node
    tie_breaker,  // a partition needs more than half of the nodes, or half and the device's vote
};
const char* name_of(mode which) noexcept;
// The correct quorum.device.votes for `nodes` nodes with one vote each; 0 if no value is correct,
// e.g. for a tie-breaker with an odd number of nodes.
unsigned device_votes(mode which, unsigned nodes) noexcept;
// Whether a majority of the nodes can lack quorum for want of the device's vote.
constexpr bool majority_needs_device(mode which, std::size_t nodes) noexcept {
    return which == mode::last_man_standing && nodes > 2;
}
// nullopt if `votes` suits the mode, otherwise one line with its effect and the remedy. Any number
// is safe: see electorate.hpp.
std::optional<std::string> check_votes(mode which, unsigned nodes, unsigned votes);

}  // namespace diskhb::quorumd
