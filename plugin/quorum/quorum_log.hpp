// SPDX-License-Identifier: BSD-3-Clause
// Formats the lease's events and state for the log. Pure functions; thread-safe.
#pragma once

#include <string>

#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd {

struct log_line {
    bool is_warning = false;
    std::string text;
};
// Describes an event returned by the latest step of the lease.
log_line describe(lease_event event, const lease& state, std::uint64_t now_ns);

// One line for `systemctl status`: vote, grant and membership.
std::string summary(const lease& state, std::uint64_t now_ns);

// Explains how `objection` prevents this node from voting, and what to do about it. Empty if there
// is no objection.
std::string describe(const volume_objection& objection, const lease& state);

// Warnings, one line each: nodes that do not report their volumes, members without a quorum device,
// a configured volume that is not in the set in use.
std::vector<std::string> agreement_warnings(const lease& state);

}  // namespace diskhb::quorumd
