// SPDX-License-Identifier: BSD-3-Clause
// Fills a host_network from the kernel's tables.
#include <algorithm>
#include <cerrno>

#include "base/content_of.hpp"
#include "plugin/net/address_manager.hpp"
#include "plugin/net/netlink_reply.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/net/storage_use.hpp"
#include "plugin/net/widest_routes.hpp"

namespace diskhb::net {
namespace {

// Each bridge below the interface, with the VLAN in which it sees the interface's neighbours.
std::map<int, std::uint16_t> bridges_below(const host_network& host, int index) {
    std::map<int, std::uint16_t> found;
    const auto stack = host.stack_of(index);
    for (const int each : stack) {
        if (host.link(each).kind == "bridge") {
            const auto untagged = host.untagged_vlans.find(each);
            found[each] = untagged == host.untagged_vlans.end() ? 0 : untagged->second;
        }
    }
    for (const int each : stack) {
        if (const link_info link = host.link(each);
            link.vlan_id != 0 && host.untagged_vlans.contains(link.parent)) {
            found[link.parent] = link.vlan_id;
        }
    }
    return found;
}

int find_ports_of(netlink& kernel, const std::map<int, std::uint16_t>& bridges,
                  const mac_address& mac, std::vector<neighbour_entry>& found) {
    for (const auto& [bridge, vlan_id] : bridges) {
        neighbour_entry entry;
        const int error = kernel.find_bridge_entry(bridge, mac, vlan_id, entry);
        if (error == 0) {
            found.push_back(entry);
        } else if (unless_gone(error) != 0) {
            return error;
        }
    }
    return 0;
}

int read_ports_of_neighbours(netlink& kernel, host_network& host) {
    std::map<int, std::set<mac_address>> by_interface;
    for (const neighbour_entry& each : host.neighbours) {
        by_interface[each.interface_index].insert(each.mac);
    }
    for (const auto& [index, macs] : by_interface) {
        const auto bridges = bridges_below(host, index);
        for (const mac_address& mac : macs) {
            if (const int error = find_ports_of(kernel, bridges, mac, host.forwarding)) {
                return error;
            }
        }
    }
    return 0;
}

// The question to a bridge's port would walk the table of the bridge, and a port has no macvlan.
int read_own_entries(netlink& kernel, host_network& host) {
    std::set<int> bridges;
    for (const link_info& each : host.links) {
        if (each.kind == "bridge") {
            bridges.insert(each.index);
        }
    }
    for (const link_info& each : host.links) {
        int error = 0;
        if (each.mac && each.kind != "tun" && !bridges.contains(each.master)) {
            error = unless_gone(kernel.read_further_macs(each.index, host.forwarding));
        }
        if (error == 0 && each.filters_vlans) {
            error =
                unless_gone(kernel.find_untagged_vlan(each.index, host.untagged_vlans[each.index]));
        }
        if (error != 0) {
            return error;
        }
    }
    return 0;
}

// While `peers` leads a connection over the ring, only its source shows its network.
int add_ways_to(netlink& kernel, const storage_use& use, host_network& host) {
    way_to way{use.bound_index};
    if (use.bound_index == 0 && kernel.find_way(use.server, way, use.source) == ETIMEDOUT) {
        return ETIMEDOUT;
    }
    host.to_storage.insert(way.interface_index);
    if (const auto source = use.source ? use.source : way.source;
        source && source->is_routable_unicast()) {
        host.to_storage.merge(host.with_address(*source));
    }
    return 0;
}

// Unless the kernel lists its sockets, storage may be behind any interface.
int find_storage(netlink& kernel, const std::optional<std::set<storage_use>>& uses,
                 host_network& host) {
    if (!uses) {
        for (const link_info& each : host.links) {
            host.to_storage.insert(each.index);
        }
        return 0;
    }
    for (const storage_use& each : *uses) {
        if (const int error = each.server.is_loopback() ? 0 : add_ways_to(kernel, each, host)) {
            return error;
        }
    }
    return 0;
}

}  // namespace

int read_host_ports(netlink& kernel, const std::set<std::string>& ignored, host_ports& found) {
    if (const int error = kernel.read_addresses(found.addresses)) {
        return error;
    }
    if (const int error = kernel.read_links(found.links)) {
        return error;
    }
    std::map<int, std::string_view> names;
    for (const link_info& each : found.links) {
        names[each.index] = each.name;
    }
    for (interface_address& each : found.addresses) {
        each.interface = names[each.interface_index];
    }
    std::erase_if(found.addresses, [&](const interface_address& each) {
        return each.interface.empty() || ignored.contains(each.interface);
    });
    return 0;
}

int find_in_bridges(netlink& kernel, const host_network& host, int index, const mac_address& mac,
                    std::vector<neighbour_entry>& found) {
    return find_ports_of(kernel, bridges_below(host, index), mac, found);
}

std::optional<host_network> read_host_network(netlink& kernel,
                                              const std::set<std::string>& ignored) {
    host_network host;
    widest_routes routes;
    const auto uses = read_storage_uses();
    // Links and addresses come after the routes, so that they show why a route has gone.
    if (kernel.read_gateway_routes([&](const prefix_route& each) { routes.add(each); }) != 0 ||
        kernel.read_neighbours(ip_family::v4, host.neighbours) != 0 ||
        kernel.read_neighbours(ip_family::v6, host.neighbours) != 0 ||
        read_host_ports(kernel, ignored, host) != 0 || read_own_entries(kernel, host) != 0 ||
        read_ports_of_neighbours(kernel, host) != 0 || find_storage(kernel, uses, host) != 0) {
        return std::nullopt;
    }
    for (const link_info& each : host.links) {
        if (each.kind.empty() &&
            content_of("/sys/class/net/" + each.name + "/device/sriov_numvfs") >= "1") {
            host.with_virtual_functions.insert(each.index);
        }
        const auto is_in_use = [&](const interface_address& own) {
            return own.interface_index == each.index && own.address.is_routable_unicast();
        };
        if (!std::ranges::any_of(host.addresses, is_in_use)) {
            continue;
        }
        if (host.has_lease(each.index)) {
            host.losing_addresses.insert(each.index);
        } else if (const auto remover = address_remover_of(each)) {
            (remover->spares_virtual_ips ? host.losing_own_addresses : host.losing_addresses)
                .insert(each.index);
            if (remover->kind == manager_kind::network_manager && !remover->is_told_so) {
                host.keepable.insert(each.index);
            }
        }
    }
    host.gateways = routes.all();
    host.with_more_routes = routes.abridged();
    return host;
}

}  // namespace diskhb::net
