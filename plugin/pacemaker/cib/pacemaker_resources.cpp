// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_resources.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::pacemaker {
namespace {

constexpr const char* is_failure = "contains(@id,'_last_failure_')";

long long integer_in(const std::string& text) { return std::strtoll(text.c_str(), nullptr, 10); }

std::string resources_on(std::uint32_t node_id) {
    return fmt::format("/cib/status/node_state[@id='{}']/lrm/*/lrm_resource", node_id);
}

std::string fail_count_of(const std::string& resource) {
    return "fail-count-" + resource + "#start_0";
}

// The key is "ACTION:TRANSITION:...". Unlike the nodes' clocks, it tells the order of two results.
long long transition_of(const xml_node& operation) {
    const auto key = operation["transition-key"];
    return integer_in(key.substr(key.find(':') + 1));
}

bool has_failed_first_elsewhere(const xml_node& cib, const std::string& resource,
                                const xml_node& operation) {
    return std::ranges::any_of(
        cib.all(fmt::format(
            "/cib/status/*/lrm/*/lrm_resource[@id='{}']/lrm_rsc_op[@operation='start'][{}]",
            resource, is_failure)),
        [&](const xml_node& other) { return transition_of(other) < transition_of(operation); });
}

// crm_mon adds a number to the instances of some clones.
std::string shown_as(const std::string& resource) {
    return fmt::format("resources//resource[@id='{0}' or starts-with(@id,'{0}:')]", resource);
}

last_action::kind kind_of(const xml_node& operation) {
    using enum last_action::kind;
    const auto name = operation["operation"];
    const bool is_pending = operation["op-status"] == "-1";
    // 8 is OCF_RUNNING_PROMOTED.
    const bool is_done = operation["op-status"] == "0" &&
                         (operation["rc-code"] == "0" || operation["rc-code"] == "8");
    if (name == "stop") {
        return is_pending ? stops : is_done ? stopped : other;
    }
    if (name == "start") {
        return is_pending ? starts : is_done ? started : other;
    }
    // A probe that is pending shows nothing yet, and a guest that migrates is not stopped.
    return name != "migrate_to" && (is_done || (is_pending && name != "monitor")) ? runs : other;
}

}  // namespace

std::vector<last_action> last_actions_in(const xml_node& cib, std::uint32_t node_id) {
    std::vector<last_action> found;
    for (const xml_node& each :
         cib.all(resources_on(node_id) + "[@class!='stonith'][not(@provider='diskhb')]/lrm_rsc_op"
                                         "[@id=concat(../@id,'_last_0')]")) {
        found.push_back({each.values("../@id").at(0), kind_of(each), each["transition-key"]});
    }
    return found;
}

std::multimap<std::string, std::string> virtual_addresses_in(const xml_node& cib) {
    std::multimap<std::string, std::string> found;
    for (const xml_node& each : cib.all("/cib/configuration/resources//primitive"
                                        "[starts-with(@type,'IPaddr') or @template]")) {
        for (const auto& address : each.values("*/nvpair[@name='ip']/@value")) {
            found.emplace(address, each["id"]);
        }
    }
    return found;
}

resource_place place_of_address(const xml_node& state, const std::string& resource,
                                std::uint32_t node_id) {
    const auto managed = fmt::format(
        "resources//resource[@id='{}'][contains(@resource_agent,'IPaddr')][@managed='true']",
        resource);
    const auto runs = managed + "[@failed='false'][@role!='Stopping']/node";
    return {state.has(managed), state.has(fmt::format("{}[@id='{}']", runs, node_id)),
            state.has(fmt::format("{}[@id!='{}']", runs, node_id))};
}

std::vector<open_operation> open_operations_in(const xml_node& state, const xml_node& cib,
                                               std::uint32_t node_id) {
    std::vector<open_operation> found;
    for (const xml_node& each : cib.all(fmt::format(
             "{}/lrm_rsc_op[@operation='start' or @operation='stop'][@op-status='-1' or {}]",
             resources_on(node_id), is_failure))) {
        const auto resource = each.values("../@id").at(0);
        const std::chrono::seconds began(integer_in(each["last-rc-change"]));
        found.push_back(
            {.resource = resource,
             .is_stop = each["operation"] == "stop",
             .is_pending = each["op-status"] == "-1",
             .began = began,
             .ended = began + std::chrono::seconds(integer_in(each["exec-time"]) / 1000),
             .runs_elsewhere = state.has(shown_as(resource) + "/node"),
             .has_failed_elsewhere_first = has_failed_first_elsewhere(cib, resource, each),
             // The codes from OCF_ERR_ARGS to OCF_ERR_CONFIGURED ban it by themselves.
             .is_soft = !each.has("self::*[@rc-code>=2 and @rc-code<=6]"),
             .has_fail_count = each.has(
                 fmt::format("ancestor::node_state/transient_attributes/*/nvpair[@name='{}']",
                             fail_count_of(resource)))});
    }
    return found;
}

std::vector<std::string> cleanup_command(const xml_node& cib, const cleanup_order& order,
                                         std::uint32_t node_id) {
    if (order.kind == cleanup_kind::fail_count) {
        return {"attrd_updater", "--delete", "--name", fail_count_of(order.resource)};
    }
    std::vector<std::string> words{
        "crm_resource", "--cleanup",
        "--operation",  order.kind == cleanup_kind::stop ? "stop" : "start",
        "--resource",   order.resource,
        "--node",       node_name_in(cib, node_id)};
    // --force spares the other members of a group, but would find only one instance of a clone.
    if (cib.has(fmt::format("/cib/configuration/resources/group/primitive[@id='{}']",
                            order.resource))) {
        words.emplace_back("--force");
    }
    return words;
}

std::string node_name_in(const xml_node& cib, std::uint32_t node_id) {
    const auto names =
        cib.values(fmt::format("/cib/configuration/nodes/node[@id='{}']/@uname", node_id));
    return names.empty() ? fmt::format("node {}", node_id) : names.front();
}

}  // namespace diskhb::pacemaker
