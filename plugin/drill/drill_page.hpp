// SPDX-License-Identifier: BSD-3-Clause
// The page of diskhb drill --report. Pure; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "plugin/control/cluster_output.hpp"
#include "plugin/drill/drill_trace.hpp"
#include "plugin/drill/findings/drill_check.hpp"
#include "plugin/text/page.hpp"

namespace diskhb::cli {

// All that is known about a drill. The parts that it has not reached are empty.
struct drill_record {
    drill_facts facts;
    std::optional<control::ring_daemon_status> daemon;
    control::drill_output output;  // as for --json
    std::optional<drill_trace> trace;
    std::string problem;  // why the command has not ended normally
};

// `problem`: as for page_renderer.
std::string drill_page(const drill_record& record, const page_origin& origin,
                       const std::string& problem);

}  // namespace diskhb::cli
