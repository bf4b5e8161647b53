// SPDX-License-Identifier: BSD-3-Clause
// Makes systemd-networkd keep addresses without a carrier from the next boot on, and undoes that.
// No action touches what it has in force. Pure functions.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

void describe_managers(const plan::manager_facts& facts, plan::setup_plan& plan);
std::vector<plan::setup_action> keep_addresses(const plan::manager_facts& facts);
std::vector<plan::setup_action> remove_drop_ins(const plan::manager_facts& facts);

}  // namespace diskhb::setup
