// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/facts/service_survey.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/net/ports.hpp"

namespace diskhb::cli {
namespace {

void add_bridges(const std::string& guest_conf, std::set<std::string>& bridges) {
    constexpr std::string_view key = "bridge=";
    std::istringstream lines(guest_conf.substr(0, guest_conf.find("\n[")));  // without snapshots
    for (std::string line; std::getline(lines, line);) {
        if (const auto at = line.find(key); line.starts_with("net") && at != std::string::npos) {
            line.erase(0, at + key.size());
            bridges.insert(line.substr(0, line.find(',')));
        }
    }
}

// resources.cfg has a line such as "vm: 100" for each guest.
std::set<std::string> bridges_of_ha_guests() {
    std::set<std::string> bridges;
    std::istringstream words(content_of("/etc/pve/ha/resources.cfg"));
    for (std::string kind, id; words >> kind;) {
        if ((kind != "vm:" && kind != "ct:") || !(words >> id)) {
            continue;
        }
        std::error_code ignored;
        for (const auto& node : std::filesystem::directory_iterator("/etc/pve/nodes", ignored)) {
            add_bridges(content_of(fmt::format("{}/{}/{}.conf", node.path().string(),
                                               kind == "vm:" ? "qemu-server" : "lxc", id)),
                        bridges);
        }
    }
    return bridges;
}

std::set<int> interfaces_of_corosync(const net::host_ports& ports,
                                     const corosync::corosync_conf& conf,
                                     const corosync::link_report& links) {
    std::set<int> found;
    for (const auto& node : conf.nodes) {
        for (const auto& text : node.ring_address) {
            found.insert(
                ports.with_address(net::parse_ip_address(text).value_or(net::ip_address())));
        }
    }
    for (const auto& address : links.local_addresses()) {
        found.insert(ports.with_address(address));
    }
    return found;
}

std::set<std::string> actions_in(const std::string& simulation) {
    std::set<std::string> actions;
    std::istringstream lines(
        simulation.substr(std::min(simulation.find("Transition Summary"), simulation.size())));
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        const std::vector<std::string> all{std::istream_iterator<std::string>(words), {}};
        if (all.size() > 1 && all.front() == "*") {
            actions.insert(fmt::format("{}", fmt::join(std::span(all).subspan(1), " ")));
        }
    }
    return actions;
}

}  // namespace

service_facts survey_service_rules(const std::string& cib, const corosync::corosync_conf& conf,
                                   const std::optional<corosync::link_report>& links) {
    const auto bridges = bridges_of_ha_guests();
    if (cib.empty() && bridges.empty()) {
        return {};
    }
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    const net::host_ports ports{kernel.links(), kernel.addresses()};
    const auto own = interfaces_of_corosync(ports, conf, links.value_or(corosync::link_report()));
    const auto is_on_ports = [&](const std::string& ip, const std::string& nic) {
        const int index =
            nic.empty()
                ? ports.with_network_of(net::parse_ip_address(ip).value_or(net::ip_address()))
                : ports.named(nic.substr(0, nic.find(':')));
        return std::ranges::any_of(own, [&](int each) { return ports.share_a_port(each, index); });
    };
    auto facts = services_in(cib, conf.nodes.size(), is_on_ports);
    if (facts.must_follow && !facts.services.empty()) {
        facts.unwatched = nodes_without(
            facts.services.front().attribute,
            daemon::run_one({{"crm_mon", "--one-shot", "--output-as=xml"}}, std::chrono::seconds(3))
                .output);
    }
    facts.has_pcs = daemon::has_program("pcs");
    facts.has_ha_guests =
        std::ranges::any_of(bridges, [&](const auto& bridge) { return is_on_ports("", bridge); });
    return facts;
}

std::string effect_of_change(const std::string& cib, const std::string& changed) {
    if (changed == cib) {
        return {};
    }
    const std::vector<std::string> words{"env", "LC_ALL=C", "crm_simulate", "--xml-pipe", "--run"};
    const auto runs =
        daemon::run_programs({{words, cib}, {words, changed}}, std::chrono::seconds(60));
    for (const auto& run : runs) {
        if (!run.problem.empty()) {
            return "crm_simulate cannot tell: " + run.problem;
        }
    }
    std::vector<std::string> added;
    std::ranges::set_difference(actions_in(runs[1].output), actions_in(runs[0].output),
                                std::back_inserter(added));
    return fmt::format("{}", fmt::join(added, "; "));
}

}  // namespace diskhb::cli
