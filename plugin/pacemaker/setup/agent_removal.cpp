// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/setup/agent_removal.hpp"

#include <fmt/format.h>

#include "base/printable.hpp"
#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::pacemaker {

std::vector<plan::setup_action> delete_agents(const plan::plan_facts& input, bool is_all) {
    const auto agents = agents_in(input.pacemaker.cib, !is_all);
    if (!agents.dependant.empty()) {
        const bool has_pcs = input.host.programs.contains("pcs") && input.wish.shell != "crm";
        throw setup_error(
            exit_unsafe,
            fmt::format("Pacemaker could stop or move resources, because {0} depends on an agent "
                        "of diskhb; delete it first: {1} delete {0}",
                        printable(agents.dependant), has_pcs ? "pcs constraint" : "crm configure"));
    }
    std::vector<plan::setup_action> actions;
    for (const auto& id : agents.primitives) {
        actions.push_back({{"crm_resource", "--resource", id, "--meta", "--set-parameter",
                            "target-role", "--parameter-value", "Stopped", "--force"}});
    }
    if (!actions.empty()) {
        actions.push_back({{"crm_resource", "--wait", "--timeout", "120s"}, true});
    }
    const auto remove = [&](const std::string& xpath) {
        actions.push_back({{"cibadmin", "--delete-all", "--force", "--xpath", xpath}});
    };
    if (is_all && agents.has_former_rules) {
        remove(former_rules_xpath);
    }
    for (const auto& id : agents.ids) {
        remove(fmt::format("//constraints/*[@rsc='{0}' or @then='{0}']", id));
    }
    // With its clone or group, unless that holds other resources.
    for (const auto& id : agents.primitives) {
        remove(fmt::format(
            "//resources/"
            "*[descendant-or-self::primitive[@id='{0}']][count(descendant-or-self::primitive)=1]"
            "|//group[count(primitive)>1]/primitive[@id='{0}']",
            id));
    }
    if (is_all && agents.has_placement) {
        remove(fmt::format("//constraints/*[@id='{}']", placement_id));
    }
    if (is_all && agents.has_admission) {
        remove(fmt::format("//constraints/*[@id='{}']", admission_id));
    }
    return actions;
}

}  // namespace diskhb::pacemaker
