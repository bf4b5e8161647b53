// SPDX-License-Identifier: BSD-3-Clause
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "plugin/status/findings/network_needs.hpp"

namespace diskhb::status {
namespace {

// `consequence` applies if no path of the device avoids Corosync's networks.
void add_device_need(const char* kind, const network_device& target, const finding& consequence,
                     std::vector<network_need>& needs) {
    const auto has_path = [&](answer wanted) {
        return std::ranges::contains(target.paths, wanted, &network_target::on_cluster_network);
    };
    if (target.paths.empty() || has_path(answer::no)) {
        return;
    }
    std::set<std::string> paths;
    for (const auto& path : target.paths) {
        paths.insert(fmt::format("{} to {}", path.kind, path.address));
    }
    const auto name = fmt::format("{} {} ({})", kind, target.name, fmt::join(paths, ", "));
    if (has_path(answer::unknown)) {
        // An unknown result is never worse than the known bad one.
        needs.push_back({"perhaps " + name,
                         {std::max(consequence.how_bad, finding::severity::unknown),
                          name + ": cannot check whether it is reached over Corosync's network; "
                                 "check this host's addresses, routes and name resolution"}});
    } else {
        needs.push_back({name, finding{consequence.how_bad,
                                       fmt::format("{} is reached only over Corosync's network: {}",
                                                   name, consequence.text)}
                                   .leaving(consequence.at_best)});
    }
}

network_need dlm_need(const network_users& users) {
    std::vector<std::string> services{"DLM"};
    for (const auto& folder : users.gfs2_mounts) {
        services.push_back("GFS2 at " + folder);
    }
    // lvmlockd(8) names its lockspaces lvm_global and lvm_VG.
    if (std::ranges::any_of(users.dlm_lockspaces,
                            [](const auto& name) { return name.starts_with("lvm_"); })) {
        services.emplace_back("lvmlockd");
    }
    const auto name = fmt::format("{}", fmt::join(services, ", "));
    if (users.has_peers) {
        return {
            name,
            {finding::severity::note,
             name + ": DLM uses TCP; with peers = true, the ring carries it; some kernels do not "
                    "start DLM over TCP if Corosync has more than one link, and need "
                    "protocol=sctp (see /usr/share/doc/diskhb/setup.md)"},
            true};
    }
    const bool is_used = !users.dlm_lockspaces.empty();
    return {name,
            {is_used ? finding::severity::error : finding::severity::advice,
             fmt::format(
                 "{}: DLM uses TCP, and therefore only one Corosync link: while the network is "
                 "lost, everything that uses its lockspaces ({}{}) hangs; make peers = true work "
                 "on all nodes, or set protocol=sctp in /etc/dlm/dlm.conf, which some kernels need "
                 "anyway if Corosync has more than one link (see /usr/share/doc/diskhb/setup.md)",
                 name, fmt::join(users.dlm_lockspaces, ", "), is_used ? "" : "none yet")}};
}

// Empty if `peers` covers DRBD.
std::string drbd_remedy(const network_users& users) {
    if (!users.has_peers) {
        return "make peers = true work on all nodes (see /usr/share/doc/diskhb/setup.md)";
    }
    if (!users.drbd_addresses_uncovered.empty()) {
        return fmt::format(
            "add {} to peer_addresses on all nodes, reload diskhbd, and check diskhb status",
            fmt::join(users.drbd_addresses_uncovered, ", "));
    }
    if (!users.drbd_addresses_silent.empty()) {
        return fmt::format(
            "probes to {} get no reply: check that all nodes have the same peer_addresses, and "
            "that the firewalls accept the port that diskhb status names",
            fmt::join(users.drbd_addresses_silent, ", "));
    }
    return users.drbd_addresses_covered.empty()
               ? "check that its addresses are in the nodelist or in peer_addresses"
               : "";
}

network_need drbd_need(const network_users& users) {
    const auto name = fmt::format("DRBD ({})", fmt::join(users.drbd_devices, ", "));
    const auto remedy = drbd_remedy(users);
    if (remedy.empty()) {
        return {
            name,
            {finding::severity::note,
             name +
                 " replicates over the ring while the network is lost, at the ring's speed; check "
                 "that it has ping-timeout 40, or it may disconnect during the switch"},
            true};
    }
    return {
        name,
        {finding::severity::advice,
         fmt::format("{} does not replicate while the network is lost, although the cluster "
                     "stays together; {}; also set its fencing option and a fence-peer handler, "
                     "so that a node with outdated data cannot be promoted",
                     name, remedy)}};
}

}  // namespace

std::vector<network_need> needs_of(const network_users& users) {
    constexpr auto advice = finding::severity::advice;
    std::vector<network_need> needs;
    for (const auto& volume : users.volumes) {
        add_device_need(
            "the volume", volume,
            finding{finding::severity::error,
                    "its ring fails with the network and PROTECTS NOTHING; move the storage "
                    "to a separate network"}
                .leaving(protection::none),
            needs);
    }
    if ((users.has_dlm || !users.dlm_lockspaces.empty()) && !users.dlm_uses_sctp) {
        needs.push_back(dlm_need(users));
    }
    if (!users.drbd_devices.empty()) {
        needs.push_back(drbd_need(users));
    }
    if (users.has_remote_nodes) {
        needs.push_back({"Pacemaker Remote nodes",
                         {advice,
                          "Pacemaker Remote nodes are reached only over the network, also with "
                          "peers, and are fenced when it is "
                          "lost; connect them over a redundant network, for example a bond"}});
    }
    for (const auto& each : users.fence_devices) {
        add_device_need("the fence device", each,
                        {advice,
                         "it cannot fence while the ring carries the cluster; connect it to a "
                         "separate network, or have SBD as a second fencing level"},
                        needs);
    }
    if (users.is_cib_closed) {
        needs.push_back({"perhaps fence devices and Pacemaker Remote nodes",
                         {advice,
                          "cannot check whether fence devices and Pacemaker Remote nodes need the "
                          "network: this user may not read the CIB; run as root"}});
    }
    return needs;
}

}  // namespace diskhb::status
