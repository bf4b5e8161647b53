// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/manager_survey.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/config/route_config.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::status {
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

// What the loss of the addresses brings about.
const char* gain_of(net::loss_need need) {
    switch (need) {
        case net::loss_need::frees_routes:
            return "lets another interface take its routes over";
        case net::loss_need::moves_address:
            return "makes Pacemaker move a virtual IP away from it";
        case net::loss_need::ends_service:
            return "keeps a service from running on two nodes while the cluster has no fencing";
        case net::loss_need::none:
            break;
    }
    return "";
}

std::vector<std::string> present_drop_ins() {
    std::vector<std::string> found{plan::fleeting_interface().drop_in()};
    std::error_code error;
    for (const auto& each : std::filesystem::directory_iterator(plan::networkd_folder, error)) {
        found.push_back(each.path() / plan::drop_in_name);
    }
    std::erase_if(found, [&](const auto& each) { return !std::filesystem::exists(each, error); });
    return found;
}

}  // namespace

std::string keeping_section(const std::string& interface) {
    return fmt::format("[device-diskhb-{0}]\nmatch-device=interface-name:{0}\nignore-carrier=yes\n",
                       interface);
}

// Without Pacemaker, no other node starts a service. A cluster that has no fence device yet may
// as well turn fencing off.
net::cluster_guards guards_in(const corosync::corosync_conf& conf, const std::string& cib) {
    return {conf.nodes.size(), cib.empty() || pacemaker::has_fencing(cib),
            conf.find("quorum.provider") && !pacemaker::may_run_without_quorum(cib)};
}

plan::manager_facts survey_managers(const cli::host_config& config,
                                    const corosync::corosync_conf& conf, const std::string& cib) {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    std::set<std::string> of_rings;
    for (const cli::configured_ring& ring : config.rings) {
        of_rings.insert({ring.interface, ringd::route_interface_of(ring.interface)});
    }
    const auto host = net::read_host_network(kernel, of_rings).value_or(net::host_network());
    const net::cluster_node node{host, net::networks_of(host, {}, {}),
                                 addresses_on_network(conf, config.links()), guards_in(conf, cib)};
    plan::manager_facts facts{
        {}, present_drop_ins(), content_of(plan::fleeting_interface().drop_in())};
    if (!host.losing_addresses.empty() || !facts.drop_ins.empty()) {
        facts.may_reload_networkd = may_reload_networkd();
    }
    for (const net::attached_network& each : node.networks) {
        if (const auto need = net::need_of_loss(net::manager_kind::network_manager, each, node);
            need != net::loss_need::none &&
            facts.of_network_manager.contains(keeping_section(each.link.name))) {
            facts.to_release[each.link.name] = need;
        }
        const auto remover = net::address_remover_of(each.link);
        if (!each.loses_addresses || !remover || each.link.name == "lo") {
            continue;
        }
        auto& found =
            facts.fleeting.emplace_back(plan::fleeting_interface{each.link.name, *remover});
        if (const auto need = net::need_of_loss(remover->kind, each, node);
            need != net::loss_need::none) {
            found.obstacle = fmt::format("that is left so, since it {}", gain_of(need));
        } else if (remover->kind == net::manager_kind::networkd && !facts.may_reload_networkd) {
            found.obstacle =
                "a reload would remove leases, routes or rules of this node; run diskhb setup "
                "--apply while it has only those of its .network files";
        }
    }
    return facts;
}

std::vector<finding> manager_findings(const plan::manager_facts& facts) {
    std::vector<finding> found;
    for (const plan::fleeting_interface& each : facts.fleeting) {
        const bool can_mend = each.obstacle.empty();
        found.push_back(
            {can_mend ? finding::severity::advice : finding::severity::note,
             fmt::format("{} removes the addresses of {} when it loses its carrier, so the "
                         "cluster then acts as without diskhb",
                         each.manager(), each.name),
             can_mend ? "run diskhb setup --apply" : each.obstacle, "network"});
    }
    for (const auto& [name, need] : facts.to_release) {
        found.push_back({finding::severity::error,
                         fmt::format("NetworkManager keeps the addresses of {} without a carrier, "
                                     "although only their loss {}",
                                     name, gain_of(need)),
                         "run diskhb setup --apply", "network"});
    }
    return found;
}

}  // namespace diskhb::status
