// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/manager_survey.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/config/route_config.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/net/network_use.hpp"

namespace diskhb::cli {
namespace {

// A reload makes systemd-networkd begin its leases anew, and remove the routes and rules of others.
// Those of the kernel (2) and of its own files (4) stay, and diskhbd puts its own back.
bool may_reload_networkd() {
    const std::vector<daemon::program_call> calls{
        {{"ip", "-oneline", "address", "show", "dynamic"}},
        {{"ip", "-oneline", "-Numeric", "-details", "route", "show", "table", "all"}},
        {{"ip", "-4", "-Numeric", "-details", "rule"}},
        {{"ip", "-6", "-Numeric", "-details", "rule"}}};
    const auto is_harmless = [](const std::string& line) {
        const auto at = line.find(" proto ");
        std::string protocol;
        std::istringstream(at == std::string::npos ? "" : line.substr(at + 7)) >> protocol;
        return std::set<std::string>{"2", "4", std::to_string(net::route_protocol),
                                     std::to_string(net::carried_protocol)}
            .contains(protocol);
    };
    return std::ranges::all_of(daemon::run_programs(calls, std::chrono::seconds(5)),
                               [&](const auto& said) {
                                   std::istringstream lines(said.output);
                                   for (std::string line; std::getline(lines, line);) {
                                       if (!is_harmless(line)) {
                                           return false;
                                       }
                                   }
                                   return said.exit_code == 0 || said.output.empty();
                               });
}

// Routes that stay without a carrier would keep traffic from the other interface.
bool has_stand_in(const net::attached_network& network,
                  const std::vector<net::attached_network>& all) {
    return std::ranges::any_of(all, [&](const net::attached_network& other) {
        return other.link.index != network.link.index &&
               std::ranges::any_of(other.routes, [&](const net::prefix_route& route) {
                   return !route.destination.address.is_link_local() &&
                          std::ranges::count(network.routes, route.destination,
                                             &net::prefix_route::destination) != 0;
               });
    });
}

std::vector<std::string> present_drop_ins() {
    std::vector<std::string> found{fleeting_interface().drop_in()};
    std::error_code error;
    for (const auto& each : std::filesystem::directory_iterator(networkd_folder, error)) {
        found.push_back(each.path() / drop_in_name);
    }
    std::erase_if(found, [&](const auto& each) { return !std::filesystem::exists(each, error); });
    return found;
}

}  // namespace

std::string keeping_section(const std::string& interface) {
    return fmt::format("[device-diskhb-{0}]\nmatch-device=interface-name:{0}\nignore-carrier=yes\n",
                       interface);
}

bool fails_with_corosync(const net::host_ports& host, int index,
                         const std::vector<net::ip_address>& of_corosync) {
    const auto stack = host.stack_of(index);
    const auto shares_nic = [&](int other) {
        return std::ranges::any_of(host.stack_of(other),
                                   [&](int each) { return stack.contains(each); });
    };
    return !of_corosync.empty() && std::ranges::all_of(of_corosync, [&](const auto& address) {
        const auto holders = host.with_address(address);
        return !holders.empty() && std::ranges::all_of(holders, shares_nic);
    });
}

manager_facts survey_managers(const host_config& config, const corosync::corosync_conf& conf) {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    std::set<std::string> of_rings;
    for (const configured_ring& ring : config.rings) {
        of_rings.insert({ring.interface, ringd::route_interface_of(ring.interface)});
    }
    const auto host = net::read_host_network(kernel, of_rings).value_or(net::host_network());
    const auto networks = net::networks_of(host, {}, {});
    manager_facts facts{{}, present_drop_ins(), content_of(fleeting_interface().drop_in())};
    if (!host.losing_addresses.empty() || !facts.drop_ins.empty()) {
        facts.may_reload_networkd = may_reload_networkd();
    }
    const auto of_corosync = addresses_on_network(conf, config.links());
    for (const net::attached_network& each : networks) {
        // NetworkManager removes a virtual IP too. While Corosync goes on, only that moves it, and
        // a switch may not let the relay carry it.
        const bool needs_loss = !fails_with_corosync(host, each.link.index, of_corosync);
        if (needs_loss &&
            facts.of_network_manager.find(keeping_section(each.link.name)) != std::string::npos) {
            facts.to_release.push_back(each.link.name);
        }
        const auto remover = net::address_remover_of(each.link);
        if (!each.loses_addresses || !remover || each.link.name == "lo") {
            continue;
        }
        auto& found = facts.fleeting.emplace_back(fleeting_interface{each.link.name, *remover});
        if (has_stand_in(each, networks)) {
            found.obstacle = "that is left so, since another interface then takes its routes over";
        } else if (remover->kind == net::manager_kind::network_manager && needs_loss) {
            found.obstacle =
                "that is left so, since Pacemaker then moves a virtual IP away from it";
        } else if (remover->kind == net::manager_kind::networkd && !facts.may_reload_networkd) {
            found.obstacle =
                "a reload would remove leases, routes or rules of this node; run diskhb setup "
                "--apply while it has only those of its .network files";
        }
    }
    return facts;
}

std::vector<finding> manager_findings(const manager_facts& facts) {
    std::vector<finding> found;
    for (const fleeting_interface& each : facts.fleeting) {
        const bool can_mend = each.obstacle.empty();
        found.push_back(
            {can_mend ? finding::severity::advice : finding::severity::note,
             fmt::format("{} removes the addresses of {} when it loses its carrier, so the "
                         "cluster then acts as without diskhb",
                         each.manager(), each.name),
             can_mend ? "run diskhb setup --apply" : each.obstacle, "network"});
    }
    for (const std::string& name : facts.to_release) {
        found.push_back({finding::severity::advice,
                         fmt::format("NetworkManager keeps the addresses of {} without a carrier, "
                                     "so a virtual IP would not move away from it",
                                     name),
                         "run diskhb setup --apply", "network"});
    }
    return found;
}

}  // namespace diskhb::cli
