// SPDX-License-Identifier: BSD-3-Clause
// The page of diskhb measure --report. Pure functions; thread-safe.
#pragma once

#include <chrono>
#include <string>

#include "plugin/control/volume_output.hpp"
#include "plugin/text/page.hpp"
#include "plugin/volume/tools/volume_meter.hpp"

namespace diskhb::cli {

struct measure_record {
    control::measure_output output;  // as for --json
    volume_times times;
    std::chrono::seconds planned{};
    unsigned link = 0;
};

// The section "totem" of corosync.conf with these timers, for a ring on `link`.
std::string advised_totem_text(const control::suggested_timers& timers, unsigned link);

// `problem`: as for page_renderer. If it is set, the page has no results.
std::string measure_page(const measure_record& record, const page_origin& origin,
                         const std::string& problem);

}  // namespace diskhb::cli
