// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/manager_survey.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "base/content_of.hpp"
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
        case address_loss::until_setup:
            return "run diskhb setup --apply, which changes that from the next boot on";
        case address_loss::until_boot:
            return "systemd-networkd will keep them from the next boot on";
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

void survey_drop_ins(plan::manager_facts& facts) {
    std::error_code error;
    for (const auto& each : entries_of(plan::networkd_folder)) {
        if (std::filesystem::exists(plan::networkd_drop_in(each.stem()), error)) {
            facts.stored.insert(each.stem());
        }
    }
    facts.has_hook = std::filesystem::exists(plan::networkd_hook, error);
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
    survey_drop_ins(facts);

    // One file can serve several interfaces.
    std::set<std::string> needs_loss;
    for (const net::attached_network& each : networks) {
        if (net::has_stand_in(each, networks)) {
            needs_loss.insert(std::filesystem::path(net::network_file_of(each.link)).filename());
        }
    }
    std::ranges::set_intersection(facts.stored, needs_loss,
                                  std::inserter(facts.harmful, facts.harmful.end()));
    const auto loss_of = [&](const net::attached_network& each, const std::string& file) {
        if (host.has_lease(each.link.index)) {
            return address_loss::lease;
        }
        if (file.empty() ? net::has_stand_in(each, networks) : needs_loss.contains(file)) {
            return address_loss::frees_routes;
        }
        if (!file.empty()) {
            return facts.has_hook && facts.stored.contains(file) ? address_loss::until_boot
                                                                 : address_loss::until_setup;
        }
        if (!each.can_keep_addresses || cib.empty()) {
            return each.can_keep_addresses ? address_loss::without_pacemaker
                                           : address_loss::told_so;
        }
        if (!net::fails_with_corosync(host, each.link.index,
                                      addresses_on_network(conf, config.links()))) {
            return address_loss::moves_address;
        }
        return net::stops_cut_node(pacemaker::guards_in(pacemaker::xml_node(cib)),
                                   conf.nodes.size())
                   ? address_loss::until_unit
                   : address_loss::ends_service;
    };
    for (const net::attached_network& each : networks) {
        if (each.link.name == "lo" || !paths::fails_without_carrier(each, {carrier.kept})) {
            continue;
        }
        const std::string file = std::filesystem::path(net::network_file_of(each.link)).filename();
        facts.fleeting.push_back({each.link.name, loss_of(each, file)});
        if (facts.fleeting.back().loss == address_loss::until_setup) {
            facts.missing.insert(file);
        }
    }
    return facts;
}

finding finding_of(const plan::fleeting_interface& interface) {
    return {interface.loss == address_loss::until_setup ? finding::severity::advice
                                                        : finding::severity::note,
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
    for (const std::string& file : facts.harmful) {
        found.push_back({finding::severity::error,
                         fmt::format("systemd-networkd keeps the routes of {} without a carrier, "
                                     "although another interface could take them over",
                                     file),
                         "run diskhb setup --apply, and reboot this node", "network"});
    }
    return found;
}

}  // namespace diskhb::status
