// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/facts/pacemaker_health.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

constexpr std::chrono::seconds crm_mon_timeout{5};
constexpr int not_installed = 127;  // exit code of timeout(1)
constexpr int not_connected = 102;  // CRM_EX_DISCONNECT

}  // namespace

std::string problem_in(const std::string& crm_mon_xml) {
    std::set<std::string> problems;
    const pacemaker::xml_node root(crm_mon_xml);
    for (const auto& tag : root.all("//resource")) {
        for (const auto& [state, words] :
             {std::pair("failed", "has failed"), std::pair("blocked", "is blocked")}) {
            if (tag[state] == "true") {
                problems.insert(fmt::format("resource {} {}", printable(tag["id"]), words));
            }
        }
    }
    for (const auto& tag : root.all("//node")) {
        if (tag["unclean"] == "true") {
            problems.insert(fmt::format("node {} is waiting to be fenced", printable(tag["name"])));
        }
    }
    return fmt::format("{}", fmt::join(problems, ", "));
}

finding health_of(const daemon::program_result& crm_mon) {
    using enum finding::severity;
    if (crm_mon.exit_code == not_installed || crm_mon.exit_code == not_connected) {
        return {note, crm_mon.exit_code == not_installed ? "is not installed here"
                                                         : "is not running here"};
    }
    if (crm_mon.exit_code != 0 || !pacemaker::xml_node(crm_mon.output).has("//summary")) {
        return {unknown, fmt::format("cannot check for failed resources: crm_mon: {}",
                                     crm_mon.problem.empty() ? "no status" : crm_mon.problem)};
    }
    if (const auto problem = problem_in(crm_mon.output); !problem.empty()) {
        return {error, problem,
                "fix this before a drill (crm_resource --cleanup clears old failures, and can move "
                "a resource back)"};
    }
    return {note, "no failed resources"};
}

finding ask_pacemaker_health() {
    return health_of(
        daemon::run_one({{"crm_mon", "--one-shot", "--output-as=xml"}}, crm_mon_timeout));
}

}  // namespace diskhb::cli
