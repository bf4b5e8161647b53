// SPDX-License-Identifier: BSD-3-Clause
// The planner. It compares the wanted layout with what one node has, and orders the steps that
// close the gaps: for a set-up, a repair and a removal. All nodes get the same steps, and differ
// only in what they have to do in each. Pure functions, except that they may look at paths and
// resolve host names; thread-safe.
#pragma once

#include "plugin/plan/plan.hpp"

namespace diskhb::setup {

// Throws setup_error if the wish cannot be fulfilled with these files.
plan::setup_plan plan_for(const plan::plan_facts& input);

// Throws setup_error(exit_config) for a cluster that cannot have a ring.
void refuse_unfit(const corosync::corosync_conf& conf);

// Why ring and vote cannot be taken out now, with the remedy; empty if that is known to be safe.
// `conf`: corosync.conf afterwards.
std::string why_dependent(const corosync::corosync_conf& conf,
                          const health::cluster_picture& cluster, bool has_ring);

// Whether the running Corosync is known to lack our quorum device, and in a removal the rings.
bool is_released(const plan::plan_facts& input);

// The text of diskhb.toml, which keeps all else that the owner has written. Empty for an empty
// layout. Throws setup_error.
std::string planned_config(const plan::plan_facts& input, const health::layout& target);

}  // namespace diskhb::setup
