// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/transition_delay.hpp"

#include <spdlog/logger.h>

namespace diskhb::pacemaker {
namespace {

// The last set has the lowest priority, so a value of the owner's counts instead.
constexpr const char* delay_property =
    R"(<crm_config><cluster_property_set id="diskhb-fencing">)"
    R"(<nvpair id="diskhb-fencing-delay" name="transition-delay" value="400ms"/>)"
    R"(</cluster_property_set></crm_config>)";
constexpr const char* delay_xpath = "/cib/configuration/crm_config/*[@id='diskhb-fencing']";
constexpr std::chrono::seconds look_again_after{5};

}  // namespace

void transition_delay::set() {
    if (const auto problem = view_.connection().modify("crm_config", delay_property);
        !problem.empty()) {
        log_.warn("cannot set transition-delay ({}), so Pacemaker may repeat the STONITH", problem);
    }
}

// The removal would interrupt the failover, so it waits until Pacemaker is idle.
void transition_delay::step(bool is_needed) {
    if (!is_needed && this_moment() < look_at_) {
        return;
    }
    if (!is_needed && view_.latest().cib.has(delay_xpath)) {
        if (!view_.is_idle()) {
            return;
        }
        (void)view_.connection().remove(delay_xpath);
    }
    look_at_ = this_moment() + look_again_after;
}

}  // namespace diskhb::pacemaker
