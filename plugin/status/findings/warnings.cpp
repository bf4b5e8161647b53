// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/warnings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/pacemaker/cib/stop_timeouts.hpp"
#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::health {
namespace {

finding warning_of(std::string text, std::string fix, const char* subject = "network") {
    return {finding::severity::note, std::move(text), std::move(fix), subject};
}

// With two_node, each node keeps its quorum when the ring closes.
bool could_both_fence(const service_facts& facts) {
    return facts.conf.nodes.size() == 2 && facts.conf.find("quorum.two_node") == "1" &&
           facts.rules.arbiter == ringd::quorum_arbiter::none && facts.rules.tie_winner == 0 &&
           cli::property_against_stonith(facts.cib).empty();
}

bool lacks_third_party(const service_facts& facts) {
    using enum ringd::quorum_arbiter;
    const auto& rules = facts.rules;
    return facts.use.users == net::port_users::clients && !facts.use.has_gateway &&
           rules.arbiter != qdevice && rules.arbiter != qdevice_by_heuristics &&
           rules.all_votes() % 2 == 0;
}

// Most agents get 20 to 40 s, and need none of them. Guests and the connections to Remote nodes do.
// A fence device has nothing to stop.
bool may_outlast(const model::stop_timeout& resource, std::chrono::seconds deadline) {
    const auto& type = resource.type;
    const bool is_slow = type == "VirtualDomain" || type == "Xen" || type == "lxc" ||
                         type == "remote" || resource.timeout >= std::chrono::minutes(1);
    return is_slow && resource.timeout > deadline && resource.agent_class != "stonith" &&
           resource.provider != "diskhb";
}

std::optional<finding> slow_stops(const service_facts& facts) {
    constexpr std::size_t names_max = 10;
    const auto deadline = facts.rules.stop_deadline;
    auto slow = model::stop_timeouts_in(model::xml_node(facts.cib));
    std::erase_if(slow, [&](const auto& each) { return !may_outlast(each, deadline); });
    if (slow.empty()) {
        return std::nullopt;
    }
    std::ranges::stable_sort(slow, std::greater(), &model::stop_timeout::timeout);
    std::vector<std::string> names;
    for (const auto& each : std::span(slow).first(std::min(slow.size(), names_max))) {
        names.push_back(fmt::format("{} (timeout {} s)", each.id, each.timeout.count() / 1000));
    }
    return warning_of(
        fmt::format(
            "{}{} may need more than {} s to stop", fmt::join(names, ", "),
            slow.size() > names_max ? fmt::format(" and {} more", slow.size() - names_max) : "",
            deadline.count()),
        facts.has_relay ? "keep that stop_deadline_s for a quick failover, or raise it on all "
                          "nodes for a clean stop"
                        : "keep that stop_deadline_s for a quick failover, raise it on all nodes "
                          "for a clean stop, or set up with --relay, with which services stay");
}

}  // namespace

std::vector<finding> service_warnings(const service_facts& facts) {
    std::vector<finding> found;
    if (facts.is_proxmox) {
        return found;
    }
    const auto rule = facts.rules.services;
    if (rule == ringd::service_rule::close && could_both_fence(facts)) {
        found.push_back(warning_of(
            "when the ring closes, either node may fence the other, as without diskhb",
            "set up with --quorum=tie-breaker, so that the one with the better network wins"));
    }
    const bool do_services_stay =
        rule != ringd::service_rule::move && facts.use.users == net::port_users::nodes_alone;
    if (!facts.rules.moves_services() || do_services_stay) {
        return found;
    }
    if (lacks_third_party(facts)) {
        found.push_back(warning_of(
            "Corosync's network has no gateway. If a NIC fails but keeps its carrier while no "
            "other host answers there, diskhb cannot tell whose it is, and services stay until the "
            "repair",
            "a gateway, a QDevice or a third node would tell"));
    }
    if (auto slow = slow_stops(facts)) {
        found.push_back(std::move(*slow));
    }
    return found;
}

std::optional<finding> pair_warning(const corosync::corosync_conf& conf) {
    const auto is_set = [&](const char* key) { return conf.find(key).value_or("0") != "0"; };
    if (conf.nodes.size() != 2 || conf.nodes[0].votes != conf.nodes[1].votes ||
        conf.find("quorum.device.model") || is_set("quorum.two_node") ||
        is_set("quorum.auto_tie_breaker")) {
        return std::nullopt;
    }
    return warning_of("quorum needs both nodes",
                      "if fencing works, add two_node: 1 to the quorum section on both, and reload",
                      "quorum");
}

finding faulty_network_warning() {
    return warning_of("Corosync stalls on a network that loses packets or flaps",
                      "on all nodes, set avoid_faulty_network = true under [paths] in diskhb.toml, "
                      "and reload diskhbd");
}

finding no_agents_warning(const std::string& cause) {
    return warning_of(fmt::format("Pacemaker gets no attributes from diskhb{}{}",
                                  cause.empty() ? "" : ", since ", cause),
                      "closing the ring does not need them");
}

finding stopped_unit_warning() {
    return warning_of(
        "the node attributes of diskhb are not updated, since diskhb-standby does not run",
        "run systemctl unmask diskhb-standby && systemctl start diskhb-standby");
}

finding former_rules_warning(const std::string& effect) {
    return warning_of(
        "the rules diskhb-follow-* are not needed" +
            (effect.empty() ? ""
                            : fmt::format(", but without them Pacemaker would act ({})", effect)),
        effect.empty() ? run_setup_text : "set a resource-stickiness, and run this again");
}

}  // namespace diskhb::health
