// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/volume_interfaces.hpp"

#include <algorithm>

#include "plugin/net/interface_name.hpp"
#include "plugin/volume/path_silence.hpp"

namespace diskhb::daemon {
namespace {

// That of containers or of a private network of guests has the same address on each host.
bool is_inner_bridge(const net::attached_network& network, const net::host_ports& host) {
    return network.link.kind == "bridge" && !network.cluster_link && network.gateways.empty() &&
           !host.has_nic(network.link.index);
}

}  // namespace

std::set<std::string> interfaces_to(const std::vector<std::string>& volumes, net::netlink& kernel) {
    std::set<std::string> names;
    for (const std::string& volume : volumes) {
        // stat() on a file can hang with its storage.
        const auto number = volume.starts_with("/dev/") ? cli::device_number(volume) : "";
        for (const cli::path_silence& path : cli::path_silences(number)) {
            const auto target = net::parse_ip_address(path.target);
            net::way_to way;
            if (!target || kernel.find_way(*target, way) != 0) {
                continue;
            }
            // A session may be bound to any interface in the target's subnet.
            for (const net::interface_address& each : kernel.addresses()) {
                if (each.interface_index == way.interface_index ||
                    net::network_of(each.address, each.prefix_bits).contains(*target)) {
                    names.insert(each.interface);
                }
            }
        }
    }
    return names;
}

bool has_subnet(const net::attached_network& network) {
    return network.link.index != 0 && std::ranges::any_of(network.routes, [](const auto& each) {
               return !each.gateway && each.destination.address.is_routable_unicast();
           });
}

std::string why_not_covered(const net::attached_network& network, const net::host_ports& host,
                            const std::set<std::string>& to_volumes) {
    const auto is_meshed = [&](const net::ip_address& address) {
        return address.is_routable_unicast() && host.is_meshed(address, network.link.index);
    };
    if (to_volumes.contains(network.link.name)) {
        return "the ring's volume is reached through it";
    }
    if (!net::can_nft_quote(network.link.name)) {
        return "nftables cannot take its name";
    }
    if (!network.link.mac) {
        return "it is no Ethernet with ARP";
    }
    if (is_inner_bridge(network, host)) {
        return "it is a bridge without a NIC";
    }
    if (std::ranges::any_of(network.addresses, is_meshed)) {
        return "another NIC has the same address";
    }
    return "";
}

}  // namespace diskhb::daemon
