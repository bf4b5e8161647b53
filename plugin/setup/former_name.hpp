// SPDX-License-Identifier: BSD-3-Clause
// Volumes with another cluster's name. After a rename they are this cluster's own, and the set-up
// formats those anew that the command names. These may look at paths. Thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

enum class seal_proof { unsealed, own_key, other_key };

// Whether the volume is known to be one that this cluster has used under that name. A clone of a
// cluster passes too, so `diskhb format` must still find that nobody writes to it.
bool is_of_former_name(const plan::plan_facts& input, const std::string& volume,
                       const std::string& name, seal_proof seal);

// Why such a volume cannot be used, with the command that formats all of them.
setup_error renamed_error(const plan::plan_facts& input, const std::string& volume,
                          const std::string& name);

// The same for any other volume. `key_source`: see key_maker.hpp.
setup_error foreign_error(const plan::plan_facts& input, const std::string& volume,
                          const std::string& name, const std::string& key_source);

inline constexpr const char* stop_text = "stop the daemons, since the cluster was renamed";

// `verb`: of systemctl, for the daemons that run and may have a volume open.
std::vector<plan::setup_action> on_writers(const plan::plan_facts& input, const char* verb);

// The facts when these daemons have stopped.
plan::plan_facts without_writers(plan::plan_facts input);

}  // namespace diskhb::setup
