// SPDX-License-Identifier: BSD-3-Clause
// Runs the steps of a setup_plan on this host. Not thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "plugin/cli/cluster/setup_plan.hpp"

namespace diskhb::cli {

// nullopt if Corosync is not responding.
std::optional<running_corosync> ask_what_runs();

// The record that apply_plan() has saved beside this corosync.conf. Throws setup_error.
std::optional<conf_record> read_record(const std::string& conf_path);

// Throws setup_error at the first step that fails. `verify` is called before each step that has a
// precondition, and throws if the step must not run.
void apply_plan(const setup_plan& plan, const std::string& conf_path,
                const std::function<void(precondition)>& verify);

}  // namespace diskhb::cli
