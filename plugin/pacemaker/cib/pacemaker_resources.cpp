// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_resources.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>

namespace diskhb::pacemaker {
namespace {

// Pacemaker files a probe that finds its resource, and the result "degraded", among the failures.
constexpr const char* failed_result =
    "lrm_rsc_op[contains(@id,'_last_failure_')][@rc-code!=190 and @rc-code!=191]"
    "[not(@operation='monitor' and @interval=0 and (@rc-code=0 or @rc-code=8))]";
constexpr std::uint32_t infinite_count = 1'000'000;

long long integer_in(const std::string& text) { return std::strtoll(text.c_str(), nullptr, 10); }

std::string resources_on(std::uint32_t node_id) {
    return fmt::format("/cib/status/node_state[@id='{}']/lrm/*/lrm_resource", node_id);
}

std::string attributes_on(std::uint32_t node_id) {
    return fmt::format("/cib/status/node_state[@id='{}']/transient_attributes/*/nvpair", node_id);
}

// Pacemaker adds a number to the instances of a clone.
std::string without_instance(const std::string& resource) {
    return resource.substr(0, resource.find(':'));
}

// The key is "ACTION:TRANSITION:...". Unlike the nodes' clocks, it tells the order of two results.
long long transition_of(const xml_node& operation) {
    const auto key = operation["transition-key"];
    return integer_in(key.substr(key.find(':') + 1));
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

// All that may apply, whatever the interval, the role and the rules. "restart" is what Pacemaker
// does anyway, except for a stop.
std::set<std::string> own_on_fails(const xml_node& cib, const failure& one) {
    const auto primitive = fmt::format("/cib/configuration/resources//primitive[@id='{}']",
                                       without_instance(one.resource));
    std::set<std::string> found;
    auto sets = cib.resolved("/cib/configuration/op_defaults/meta_attributes");
    for (const xml_node& list : cib.resolved(fmt::format(
             "({0}|/cib/configuration/resources/template[@id={0}/@template])/operations",
             primitive))) {
        const auto operation = fmt::format("op[@name='{}']", one.operation);
        found.insert_range(list.values(operation + "/@on-fail"));
        sets.append_range(list.resolved(operation + "/*"));
    }
    for (const xml_node& set : sets) {
        for (const xml_node& pair : set.resolved("nvpair")) {
            found.insert_range(pair.values("self::*[@name='on-fail']/@value"));
        }
    }
    if (one.operation != "stop") {
        found.erase("restart");
    }
    return found;
}

// By their names, which are "fail-count-RESOURCE#OPERATION_INTERVAL".
std::map<std::string, failure> counted_failures(const xml_node& cib, std::uint32_t node_id) {
    std::map<std::string, failure> found;
    for (const xml_node& each :
         cib.all(attributes_on(node_id) + "[starts-with(@name,'fail-count-')]")) {
        const auto name = each["name"].substr(std::string_view("fail-count-").size());
        const auto hash = name.find('#');
        const auto interval = name.rfind('_');
        const auto times = each.values(fmt::format("../*[@name='last-failure-{}']/@value", name));
        const auto count =
            each["value"].contains("INFINITY") ? infinite_count : integer_in(each["value"]);
        if (hash >= interval || interval == std::string::npos || count <= 0) {
            continue;
        }
        const std::int64_t at_s = times.empty() ? 0 : integer_in(times.front());
        found[name] = {
            .resource = name.substr(0, hash),
            .operation = name.substr(hash + 1, interval - hash - 1),
            .interval_ms = static_cast<std::uint32_t>(integer_in(name.substr(interval + 1))),
            .began_s = at_s,
            .ended_s = at_s,
            .count = static_cast<std::uint32_t>(std::min<long long>(count, infinite_count)),
            .has_result = false,
            .bans = false};
    }
    return found;
}

// The result of a resource that runs here again stays. It bans nothing, and without its history
// Pacemaker would take the resource for stopped until the probe.
failure failure_of(const xml_node& result) {
    const auto is_running = [](const xml_node& last) {
        using enum last_action::kind;
        return std::ranges::contains(std::array{starts, started, runs}, kind_of(last));
    };
    const std::int64_t began_s = integer_in(result["last-rc-change"]);
    return {.resource = result.values("../@id").at(0),
            .operation = result["operation"],
            .interval_ms = static_cast<std::uint32_t>(integer_in(result["interval"])),
            .began_s = began_s,
            .ended_s = began_s + (integer_in(result["exec-time"]) / 1000),
            .call = result["call-id"],
            .has_result = std::ranges::none_of(
                result.all("../lrm_rsc_op[@id=concat(../@id,'_last_0')]"), is_running),
            // From OCF_ERR_ARGS to OCF_ERR_CONFIGURED.
            .bans = result.has("self::*[@rc-code>=2 and @rc-code<=6]")};
}

unsigned nodes_ahead_of(const xml_node& cib, const std::string& resource, std::uint32_t node_id) {
    const auto result = fmt::format("[@id='{}']/{}", resource, failed_result);
    const auto own = cib.all(resources_on(node_id) + result);
    const auto all =
        cib.all("/cib/status/node_state[@crmd='online' or @crmd>0]/lrm/*/lrm_resource" + result);
    return static_cast<unsigned>(std::ranges::count_if(all, [&](const xml_node& each) {
        return !own.empty() && transition_of(each) < transition_of(own.front());
    }));
}

// The attributes of a fail count with their values, which are 0 for those that go.
std::array<std::pair<std::string, std::int64_t>, 2> attributes_of(const older_count& kept) {
    return {{{"last-failure-" + kept.name, kept.count == 0 ? 0 : kept.at_s},
             {"fail-count-" + kept.name, kept.count}}};
}

std::vector<std::string> erasing_command(const xml_node& cib, const failure& one,
                                         std::uint32_t node_id) {
    std::vector<std::string> words{"crm_resource", "--cleanup",
                                   "--resource",   one.resource,
                                   "--node",       node_name_in(cib, node_id),
                                   "--operation",  one.operation,
                                   "--interval",   fmt::format("{}ms", one.interval_ms)};
    // --force spares the other members of a group, but would find only one instance of a clone.
    if (cib.has(
            fmt::format("/cib/configuration/resources/group/primitive[@id='{}']", one.resource))) {
        words.emplace_back("--force");
    }
    return words;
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

std::vector<failure> failures_in(const xml_node& cib, std::uint32_t node_id) {
    auto by_name = counted_failures(cib, node_id);
    for (const xml_node& result : cib.all(resources_on(node_id) + "/" + failed_result)) {
        failure one = failure_of(result);
        failure& counted = by_name[name_of(one)];
        one.count = counted.count;
        counted = std::move(one);
    }
    std::vector<failure> found;
    for (failure& each : by_name | std::views::values) {
        const auto wishes = own_on_fails(cib, each);
        each.has_own_on_fail = !wishes.empty();
        each.bans |= each.count == infinite_count || wishes.contains("block") ||
                     wishes.contains("stop") || wishes.contains("standby");
        each.bans &= wishes != std::set<std::string>{"ignore"};
        each.nodes_ahead = nodes_ahead_of(cib, each.resource, node_id);
        found.push_back(std::move(each));
    }
    return found;
}

std::size_t revision_of(const xml_node& cib) {
    return std::hash<std::string>()(
        cib.text_without("/cib/@*[name()!='have-quorum']|/cib/status/*/transient_attributes/*/"
                         "nvpair[not(starts-with(@name,'fail-count-'))]"));
}

std::string cib_after(const xml_node& cib, const cleanup_order& order, std::uint32_t node_id) {
    std::string gone =
        "//nvpair[@name='maintenance-mode' or @name='maintenance' or @name='is-managed']";
    if (std::ranges::any_of(order.failures, &failure::has_result)) {
        gone += fmt::format("|{}[@id='{}']", resources_on(node_id), order.resource);
    }
    xml_node changed = cib;
    for (const older_count& kept : order.kept) {
        for (const auto& [name, value] : attributes_of(kept)) {
            const auto attribute = fmt::format("{}[@name='{}']", attributes_on(node_id), name);
            if (value == 0) {
                gone += "|" + attribute;
            } else {
                changed = xml_node(
                    changed.text_without(attribute + "/@value", std::to_string(value).c_str()));
            }
        }
    }
    return changed.text_without(gone);
}

std::optional<std::vector<planned_action>> planned_actions_in(const xml_node& output) {
    if (!output.has("status[@code=0]")) {
        return std::nullopt;
    }
    std::vector<planned_action> found;
    for (const xml_node& each : output.all("actions/rsc_action[@action!='reload']")) {
        const auto action = each["action"];
        const auto resource = without_instance(each["resource"]);
        const auto here = each["source"] + each["node"];  // it has at most one of them
        const auto there = each["dest"].empty() ? here : each["dest"];
        const bool is_blocked = each["blocked"] == "true";
        found.push_back({resource, action == "start" || action == "promote" ? "" : here,
                         action == "stop" || action == "demote" ? "" : there, is_blocked});
        // A start on that node does not stand for it.
        if (action == "promote") {
            found.push_back({resource + " promoted", "", there, is_blocked});
        }
    }
    return found;
}

// crm_resource deletes the whole count of its operation, so the older part is written back.
std::vector<std::vector<std::string>> cleanup_commands(const xml_node& cib,
                                                       const cleanup_order& order,
                                                       std::uint32_t node_id) {
    std::vector<std::vector<std::string>> commands;
    for (const auto& [one, kept] : std::views::zip(order.failures, order.kept)) {
        if (one.has_result) {
            commands.push_back(erasing_command(cib, one, node_id));
        }
        for (const auto& [name, value] : attributes_of(kept)) {
            if (value != 0) {
                commands.push_back(
                    {"attrd_updater", "--name", name, "--update", std::to_string(value)});
            } else if (!one.has_result) {
                commands.push_back({"attrd_updater", "--name", name, "--delete"});
            }
        }
    }
    return commands;
}

std::string node_name_in(const xml_node& cib, std::uint32_t node_id) {
    const auto names =
        cib.values(fmt::format("/cib/configuration/nodes/node[@id='{}']/@uname", node_id));
    return names.empty() ? fmt::format("node {}", node_id) : names.front();
}

}  // namespace diskhb::pacemaker
