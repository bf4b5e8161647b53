// SPDX-License-Identifier: BSD-3-Clause
// The steps that bring a new corosync.conf into force, for the set-up and for the removal. Plain
// files, pcs, crmsh and Proxmox VE differ only here. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

// Throws setup_error(exit_config) if there is a foreign_difference(). `name` says whose file it is.
void refuse_other_conf(const plan::plan_facts& input, const plan::setup_plan& plan,
                       const corosync::corosync_conf& other, const std::string& name);

// Sets plan.new_conf: `wanted` with the agreed values, and a higher config_version if that is a
// change. Throws setup_error(exit_config) if the files of the nodes, or the master, differ in other
// keys.
corosync::corosync_conf settle_conf(const plan::plan_facts& input, const std::string& wanted,
                                    plan::setup_plan& plan);

// The commands that copy the file to the other nodes; none if each node must write its own.
std::vector<plan::setup_action> push_actions(const plan::plan_facts& input);

bool is_master_behind(const plan::plan_facts& input, const corosync::corosync_conf& planned);

// Writes the planned corosync.conf beside the real one, and removes it (quorumd::planned_suffix).
std::vector<plan::setup_action> announce_plan(const plan::plan_facts& input,
                                              const std::string& text);
plan::setup_action retire_plan(const plan::plan_facts& input);

// Writes the master, if there is one, and makes all nodes read their files.
plan::setup_step reload_step(const plan::plan_facts& input, plan::precondition needs);

// Deletes what a diskhbd that has stopped leaves in the kernel.
std::vector<plan::setup_action> network_cleanup(const plan::plan_facts& input,
                                                const std::set<std::string>& interfaces);

// Adds an obstacle for each of these programs that is not installed.
void require_programs(const plan::plan_facts& input, const plan::word_list& programs,
                      plan::setup_plan& plan);

}  // namespace diskhb::setup
