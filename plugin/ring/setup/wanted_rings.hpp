// SPDX-License-Identifier: BSD-3-Clause
// How the options edit the rings of a layout: one LUN, several, or two sites. These throw
// setup_error. They may look at paths and resolve host names. Thread-safe.
#pragma once

#include "plugin/plan/plan_facts.hpp"

namespace diskhb::ring {

using ring_list = std::vector<health::ring_layout>;

// A new volume replaces one that is lost, or among several one that is not named.
ring_list wanted_rings(const plan::plan_facts& input);

// The ring of plan_facts::leading_volume(). REQUIRES: !rings.empty().
const health::ring_layout& leading_ring(const plan::plan_facts& input, const ring_list& rings);

bool is_first_setup(const plan::plan_facts& input);

}  // namespace diskhb::ring
