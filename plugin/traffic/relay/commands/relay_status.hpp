// SPDX-License-Identifier: BSD-3-Clause
// The relay in `diskhb status -v` and in the metrics; nothing unless it is on.
#pragma once

#include "plugin/text/metric_sampler.hpp"

namespace diskhb::traffic {

std::string relay_lines(const control::ring_daemon_status& status);
void add_relay_metrics(const text::sampler& out, const control::ring_daemon_status& status);

}  // namespace diskhb::traffic
