// SPDX-License-Identifier: BSD-3-Clause
// The metrics of diskhb-quorumd.
#pragma once

#include "plugin/control/quorum_status.hpp"
#include "plugin/text/metric_sampler.hpp"

namespace diskhb::quorumd {

void add_quorum_metrics(const text::sampler& out, const control::quorum_daemon_status& status);

}  // namespace diskhb::quorumd
