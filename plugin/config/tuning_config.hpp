// SPDX-License-Identifier: BSD-3-Clause
// The keys of a [[ring]] that set the engine's timers, polling and buffers (diskhb.toml(5)).
#pragma once

#include <string>

#include "diskhb/node_options.hpp"
#include "plugin/config/toml_section.hpp"

namespace diskhb::ringd {

// More than a flood needs, so by default only the polls that find nothing are limited.
inline constexpr std::int64_t max_iops_default = 20'000;

// `engine` must already have its receive volumes, and the defaults of ttl and poll_spare. Throws
// setup_error(exit_config).
void read_tuning(daemon::toml_section& section, node_options& engine);

// A warning if the TTL is so short that a healthy ring can drop packets; otherwise empty.
std::string ttl_warning(const std::string& interface, const node_options& engine);

// Indented lines that describe these settings, for `diskhbd --check`.
std::string tuning_text(const node_options& engine);

}  // namespace diskhb::ringd
