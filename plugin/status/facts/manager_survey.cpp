// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/manager_survey.hpp"

#include <fmt/format.h>

#include "plugin/config/route_config.hpp"
#include "plugin/host/name_mark.hpp"
#include "plugin/net/address_keeping.hpp"
#include "plugin/net/address_manager.hpp"
#include "plugin/pacemaker/cib/pacemaker_guards.hpp"
#include "plugin/paths/outlook.hpp"

namespace diskhb::status {
namespace {

using plan::address_loss;

const char* remedy_of(address_loss loss) {
    switch (loss) {
        case address_loss::host_prefix:
            return "a virtual IP outlasts that if its cidr_netmask is that of the subnet";
        case address_loss::unpromoted:
            return "a virtual IP outlasts that if the interface has promote_secondaries=1";
        case address_loss::until_unit:
            return "NetworkManager keeps them while diskhb-attributes runs, the cluster has the "
                   "resource diskhb-ring, and no agent watches the carrier";
        case address_loss::told_so:
            return "NetworkManager's files have ignore-carrier=no for it";
        case address_loss::without_pacemaker:
            return "without Pacemaker, only you can tell NetworkManager ignore-carrier=yes";
        case address_loss::moves_address:
            return "that is left so, since it makes Pacemaker move a virtual IP away from it";
        case address_loss::ends_service:
            return "that keeps a service from running on two nodes while the cluster has no "
                   "fencing";
        case address_loss::frees_routes:
            return "that is left so, since it lets another interface take its routes over";
        case address_loss::lease:
            break;
    }
    return "it has a lease by DHCP; a static address can stay";
}

}  // namespace

plan::manager_facts survey_managers(const cli::host_config& config,
                                    const corosync::corosync_conf& conf, const std::string& cib) {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    std::set<std::string> of_rings;
    for (const cli::configured_ring& ring : config.rings) {
        of_rings.insert({ring.interface, ringd::route_interface_of(ring.interface)});
    }
    const auto host = net::read_host_network(kernel, of_rings).value_or(net::host_network());
    const auto networks = net::networks_of(host, {}, {});
    const auto names_in = [](const char* mark) {
        return host::names_in_mark(mark).value_or(std::set<std::string>());
    };
    const paths::carrier_facts carrier{names_in(paths::kept_addresses_mark),
                                       names_in(paths::carrier_watchers_mark)};
    plan::manager_facts facts{.watchers = carrier.may_be_watched() ? watcher_text(carrier) : ""};
    const auto loss_of = [&](const net::attached_network& each) {
        if (host.has_lease(each.link.index)) {
            return address_loss::lease;
        }
        if (each.loses_own_addresses) {
            return address_loss::host_prefix;
        }
        if (const auto remover = net::address_remover_of(each.link);
            remover && remover->kind == net::manager_kind::networkd) {
            return address_loss::unpromoted;
        }
        if (net::has_stand_in(each, networks)) {
            return address_loss::frees_routes;
        }
        if (!each.can_keep_addresses || cib.empty()) {
            return each.can_keep_addresses ? address_loss::without_pacemaker
                                           : address_loss::told_so;
        }
        if (!net::fails_with_corosync(host, each.link.index,
                                      addresses_on_network(conf, config.links()))) {
            return address_loss::moves_address;
        }
        return paths::stops_cut_node(pacemaker::guards_in(pacemaker::xml_node(cib)),
                                     conf.nodes.size())
                   ? address_loss::until_unit
                   : address_loss::ends_service;
    };
    for (const net::attached_network& each : networks) {
        if (each.link.name != "lo" && paths::fails_without_carrier(each, {carrier.kept})) {
            facts.fleeting.push_back({each.link.name, loss_of(each)});
        }
    }
    return facts;
}

finding finding_of(const plan::fleeting_interface& interface) {
    return {finding::severity::note,
            fmt::format("{} loses its addresses with its carrier, so the cluster then acts as "
                        "without diskhb",
                        interface.name),
            remedy_of(interface.loss), "network"};
}

std::vector<finding> manager_findings(const plan::manager_facts& facts) {
    std::vector<finding> found;
    std::ranges::transform(facts.fleeting, std::back_inserter(found), finding_of);
    if (!facts.watchers.empty()) {
        found.push_back({finding::severity::note, facts.watchers, "", "network"});
    }
    return found;
}

}  // namespace diskhb::status
