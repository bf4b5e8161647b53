// SPDX-License-Identifier: BSD-3-Clause
// What the next process of the unit must know (diskhb-standby(8), "FILES"). Pure functions.
#pragma once

#include "plugin/pacemaker/policy/outage_cleanup.hpp"
#include "plugin/pacemaker/policy/standby_policy.hpp"
#include "plugin/pacemaker/unit/tool_run.hpp"

namespace diskhb::pacemaker {

struct unit_memory {
    std::optional<rules::outage_cleanup::outage> outage;
    rules::standby_policy::deadline_map deadlines;
};

// It changes each second while a deadline runs, and otherwise only with the memory.
std::string text_of(const unit_memory& memory, moment now);
// Drops deadlines so old that another standby may have begun since.
unit_memory memory_in(const std::string& text, moment now);

}  // namespace diskhb::pacemaker
