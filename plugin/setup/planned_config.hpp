// SPDX-License-Identifier: BSD-3-Clause
// The text of diskhb.toml for a layout. It keeps all else that the owner has written. Thread-safe.
#pragma once

#include "plugin/setup/plan_facts.hpp"

namespace diskhb::cli {

// Empty for an empty layout. Throws setup_error.
std::string planned_config(const plan_facts& input, const health::layout& target);

}  // namespace diskhb::cli
