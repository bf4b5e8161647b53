// SPDX-License-Identifier: BSD-3-Clause
// The quorum device that `diskhb setup --quorum` adds. Thread-safe.
#pragma once

#include "plugin/plan/plan.hpp"
#include "plugin/quorum/findings/quorum_check.hpp"

namespace diskhb::cli {

// Adds the device to the text of corosync.conf, with the values that suit it and `config`. Throws
// setup_error(exit_config) if the cluster cannot have the device.
std::string with_device(const plan::plan_facts& input, const std::string& text,
                        const host_config& config);

// The value of `mode` in [quorum].
std::string mode_in(const host_config& config);
// Whether the cluster shall have the device in the end, and in another mode than now.
bool wants_device(const plan::plan_facts& input);
bool changes_mode(const plan::plan_facts& input);
// Whether it must first lose the device, or what is left of one.
bool drops_device(const plan::plan_facts& input);
// Whether a tie-breaker would only add to this cluster's quorum.
bool suits_tie_breaker(const corosync::corosync_conf& conf);
// What the device gives and takes, in sentences.
plan::word_list quorum_price(const corosync::corosync_conf& before,
                             const quorumd::quorum_config& quorum);

// The answers of a host with this corosync.conf, whether or not this host is one of its nodes.
daemon::host_questions host_with(const plan::plan_facts& input,
                                 const corosync::corosync_conf& conf);

// What `diskhb quorum check` will see with these files, except the volumes.
quorum_check_facts planned_quorum(const plan::plan_facts& input,
                                  const corosync::corosync_conf& conf, const host_config& config);

}  // namespace diskhb::cli
