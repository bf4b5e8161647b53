// SPDX-License-Identifier: BSD-3-Clause
// What a cluster needs when it gets a further network or node. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

// corosync.conf with each network ranked above the rings, and with timers that suit the nodes of
// now. Changes nothing in a sound cluster.
std::string with_fit_networks(const plan::plan_facts& input, const std::string& text,
                              const cli::host_config& config);

// How the cluster's own tool adds a node, with a free address on each ring.
plan::word_list how_to_add_node(const plan::plan_facts& input);

}  // namespace diskhb::setup
