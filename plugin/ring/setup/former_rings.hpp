// SPDX-License-Identifier: BSD-3-Clause
// The links of rings that no longer exist, as an old corosync.conf brings them back. diskhbd takes
// such a link for a failed network, and carries it. Pure functions; thread-safe.
#pragma once

#include "plugin/plan/plan_facts.hpp"

namespace diskhb::ring {

// By what this node knows alone.
std::vector<unsigned> former_rings_here(const plan::plan_facts& input);

// Those that a plan takes out of corosync.conf: no node of the team may doubt them.
std::vector<unsigned> former_rings(const plan::plan_facts& input);

// Sets this node's part of the picture as if these links were gone already.
void overlook_former_rings(plan::plan_facts& input, health::local_answers answers);

// The picture by which the guards judge.
health::cluster_picture picture_for_guards(const plan::plan_facts& input);

}  // namespace diskhb::ring
