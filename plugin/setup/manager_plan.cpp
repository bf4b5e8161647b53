// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/manager_plan.hpp"

#include <fmt/format.h>

#include "plugin/net/address_manager.hpp"
#include "plugin/status/facts/manager_survey.hpp"

namespace diskhb::setup {

void describe_managers(const plan::manager_facts& facts, plan::setup_plan& plan) {
    for (const plan::fleeting_interface& each : facts.fleeting) {
        if (each.loss != plan::address_loss::until_unit) {
            plan.notes.push_back(status::finding_of(each).line());
        } else if (facts.watchers.empty()) {
            plan.price.push_back(fmt::format(
                "While that is safe, NetworkManager will keep the addresses of {} without a "
                "carrier, by {}.",
                each.name, net::network_manager_drop_in));
        }
    }
    if (!facts.watchers.empty()) {
        plan.notes.push_back("the ring and the relay cannot bridge a lost carrier, since " +
                             facts.watchers);
    }
}

}  // namespace diskhb::setup
