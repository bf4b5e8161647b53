// SPDX-License-Identifier: BSD-3-Clause
// Makes the host's network manager keep addresses without a carrier, and undoes that. No action
// disturbs a running address. Pure functions.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

void describe_managers(const manager_facts& facts, setup_plan& plan);
std::vector<setup_action> keep_addresses(const manager_facts& facts);
std::vector<setup_action> remove_drop_ins(const manager_facts& facts);

}  // namespace diskhb::cli
