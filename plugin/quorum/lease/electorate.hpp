// SPDX-License-Identifier: BSD-3-Clause
// Rule: the number of a partition's nodes decides before the disk does (doc/design/quorum.md,
// "Counting"). Pure functions; thread-safe.
#pragma once

#include <algorithm>

#include "plugin/quorum/lease/partition.hpp"
#include "plugin/quorum/lease/timing.hpp"

namespace diskhb::quorumd {

struct electorate {
    mode how = mode::last_man_standing;
    slot_set listed;            // the nodes of corosync.conf
    unsigned device_votes = 0;  // in corosync.conf
    // What the running Corosync counts with; 0 until it has said so.
    unsigned expected_in_force = 0;
    unsigned device_votes_in_force = 0;

    bool is_majority(const slot_set& members) const noexcept {
        return listed.count() != 0 && 2 * members.count() > listed.count();
    }

    // Whether these members get the vote whatever the disk says. Beside a device with more than one
    // vote, a minority could be quorate too; then only all nodes do, if they need the vote.
    bool wins_by_count(const slot_set& members) const noexcept {
        if (how == mode::tie_breaker && device_votes == 1 && device_votes_in_force == 1) {
            return is_majority(members) && 2 * members.count() >= expected_in_force;
        }
        return !listed.empty() && members == listed && device_votes_in_force >= listed.count() &&
               listed.count() + device_votes_in_force >= expected_in_force;
    }

    // Whether the other nodes could be quorate without the disk. Until all nodes have met, Corosync
    // expects only the votes of the members and the device, or of the nodelist if that is more
    // (exec/votequorum.c, recalculate_quorum).
    bool loses_by_count(const slot_set& members) const noexcept {
        const unsigned absent = listed.count() - std::min(listed.count(), members.count());
        return 2 * absent > listed.count() && (how == mode::tie_breaker || absent > device_votes);
    }

    bool operator==(const electorate&) const = default;
};

}  // namespace diskhb::quorumd
