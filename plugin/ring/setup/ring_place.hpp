// SPDX-License-Identifier: BSD-3-Clause
// Which link and which addresses a ring gets. These throw setup_error: exit_config if there is no
// place for it, exit_usage for an unusable --network. They may resolve host names. Thread-safe.
#pragma once

#include "plugin/plan/plan.hpp"

namespace diskhb::ring {

// Without a diskhb.toml: the link that --link names, the one that another node has added, or a free
// one.
unsigned link_of_first_ring(const plan::plan_facts& input);

// Whether a node has an address on this link.
bool is_used(const corosync::corosync_conf& conf, unsigned link);

// The addresses of a new ring, by node id.
std::map<std::uint32_t, std::string> ring_addresses(const plan::plan_facts& input, unsigned link);

// Rejects a link that exists but is a network: one whose address belongs to another interface, or
// one that knet prefers to all links that are no rings.
void refuse_network(const plan::plan_facts& input, unsigned link, const std::string& interface);

}  // namespace diskhb::ring
