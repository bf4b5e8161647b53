// SPDX-License-Identifier: BSD-3-Clause
// The relay's share of the set-up.
#pragma once

#include "plugin/plan/plan.hpp"

namespace diskhb::traffic {

inline constexpr const char* relay_drop_in = "/etc/systemd/system/diskhbd.service.d/relay.conf";

// Reads the host's interfaces once, if the relay is wanted.
void survey_for_relay(plan::plan_facts& input, const corosync::link_report& links);

// What the plan says about a relay that stays on or is turned on.
void describe_relay(const plan::plan_facts& input, plan::setup_plan& plan);

// None if the unit of diskhbd has the rights that are wanted.
std::vector<plan::setup_action> relay_drop_in_actions(const plan::plan_facts& input,
                                                      bool is_wanted);

}  // namespace diskhb::traffic
