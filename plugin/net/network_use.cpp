// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/network_use.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace diskhb::net {
namespace {

constexpr std::size_t witnesses_most = 16;
// A host of containers has hundreds of interfaces.
constexpr std::size_t networks_most = 64;

void raise_sign(attached_network& network, client_sign sign, std::string reason) {
    if (sign > network.clients) {
        network.clients = sign;
        network.reason = std::move(reason);
    }
}

class network_finder {
  public:
    network_finder(const host_network& host, const link_addresses& own,
                   const std::set<ip_address>& of_nodes)
        : host_(host), own_(own), of_nodes_(of_nodes) {
        for (const auto& [link, address] : own) {
            of_nodes_.insert(address);
        }
    }

    std::vector<attached_network> find() const {
        std::vector<attached_network> all;
        for (const link_info& link : candidates()) {
            all.push_back(describe(link));
        }
        for (attached_network& each : all) {
            add_doubts(each, all);
        }
        for (const auto& [link, address] : own_) {
            if (host_.with_address(address).empty()) {
                all.insert(all.begin(), {.link = {},
                                         .cluster_link = link,
                                         .clients = client_sign::possible,
                                         .reason = "no interface has " + to_string(address)});
            }
        }
        return all;
    }

  private:
    std::optional<unsigned> link_on(int index) const {
        for (const auto& [link, address] : own_) {
            if (host_.with_address(address).contains(index)) {
                return link;
            }
        }
        return std::nullopt;
    }

    // Proxmox VE has a bridge for the firewall of each guest.
    bool leads_outside(const link_info& link) const {
        return link.kind == "bridge" ? host_.has_nic(link.index) : link.kind != "tun";
    }

    // One without an address may have guests, or get a virtual IP.
    std::vector<link_info> candidates() const {
        std::set<int> addressed;
        for (const interface_address& each : host_.addresses) {
            if (each.address.is_routable_unicast()) {
                addressed.insert(each.interface_index);
            }
        }
        std::multimap<int, const link_info*> ranked;
        for (const link_info& each : host_.links) {
            if (addressed.contains(each.index)) {
                ranked.emplace(link_on(each.index) ? 0 : 1, &each);
            } else if (each.mac && each.master == 0 && leads_outside(each)) {
                ranked.emplace(each.kind == "veth" ? 3 : 2, &each);
            }
        }
        std::vector<link_info> found;
        for (auto each = ranked.begin(); each != ranked.end() && found.size() < networks_most;
             ++each) {
            found.push_back(*each->second);
        }
        return found;
    }

    attached_network describe(const link_info& link) const {
        attached_network network{link, link_on(link.index), host_.has_carrier(link.index)};
        for (const interface_address& each : host_.addresses) {
            if (each.interface_index == link.index) {
                add_address(each, network);
            }
        }
        add_gateways(network);
        add_hosts(network);
        network.has_storage = host_.to_storage.contains(link.index);
        network.loses_own_addresses = host_.losing_own_addresses.contains(link.index);
        // IPaddr2 needs a route to the subnet, which only an address with a shorter prefix keeps.
        const auto is_single = [&](const interface_address& each) {
            return each.interface_index == link.index &&
                   each.prefix_bits == each.address.host_prefix_bits();
        };
        network.loses_addresses =
            host_.losing_addresses.contains(link.index) ||
            (network.loses_own_addresses && std::ranges::any_of(host_.addresses, is_single));
        network.can_keep_addresses = host_.keepable.contains(link.index);
        network.has_guests = has_guest(link);
        // The guests of a bridge within the host get their clients by another network.
        const bool is_within = link.kind == "bridge" && !leads_outside(link) &&
                               !network.cluster_link && network.gateways.empty();
        if (network.has_guests && !is_within) {
            raise_sign(network, client_sign::certain, link.name + " is for guests");
        } else if (link.kind == "bridge" && !is_within &&
                   std::ranges::any_of(network.addresses, &ip_address::is_routable_unicast)) {
            raise_sign(network, client_sign::possible, link.name + " is a bridge");
        }
        return network;
    }

    void add_address(const interface_address& one, attached_network& network) const {
        network.addresses.push_back(one.address);
        if (one.is_tentative) {
            network.tentative.insert(one.address);
        }
        const prefix_route subnet{
            network_of(one.address, one.prefix_bits), {}, one.interface_index, {}};
        const bool is_second = std::ranges::contains(network.routes, subnet);
        if (!is_second) {
            network.routes.push_back(subnet);
        }
        // In a mesh, neither the answers to an address nor its loss belong to one port.
        const bool is_meshed = host_.is_meshed(one.address, one.interface_index);
        if (of_nodes_.contains(one.address) && !is_meshed) {
            network.fixed.insert(one.address);
        } else if (!is_meshed && one.address.is_routable_unicast() && network.link.mac) {
            add_further_address(one, network);
        }
    }

    // A network manager may have put the node's own address behind a virtual IP.
    void add_further_address(const interface_address& one, attached_network& network) const {
        const bool is_floating = std::ranges::any_of(host_.addresses, [&](const auto& other) {
            return other.interface_index == one.interface_index && other.address != one.address &&
                   other.address.is_routable_unicast() && !other.is_dynamic && !one.is_dynamic &&
                   (network_of(other.address, other.prefix_bits).contains(one.address) ||
                    one.prefix_bits == one.address.host_prefix_bits());
        });
        if (is_floating || (network.cluster_link && !one.is_dynamic)) {
            raise_sign(network, is_floating ? client_sign::certain : client_sign::possible,
                       fmt::format("{} also has {}", network.link.name, to_string(one.address)));
        }
    }

    void add_gateways(attached_network& network) const {
        auto routes = host_.gateways;
        std::erase_if(routes,
                      [&](const auto& each) { return each.interface_index != network.link.index; });
        std::ranges::stable_sort(routes, {},
                                 [](const auto& each) { return each.destination.bits; });
        for (const prefix_route& each : routes) {
            network.routes.push_back(each);
            raise_sign(network, client_sign::possible, network.link.name + " leads to a gateway");
            if (each.gateway) {
                add_witness(network, *each.gateway, network.gateways);
            }
        }
    }

    void add_hosts(attached_network& network) const {
        std::vector<neighbour_entry> seen;
        std::ranges::copy_if(host_.neighbours, std::back_inserter(seen), [&](const auto& each) {
            return each.interface_index == network.link.index &&
                   !std::ranges::contains(network.gateways, each.address);
        });
        std::ranges::stable_sort(seen, {}, &neighbour_entry::age);
        for (const neighbour_entry& each : seen) {
            add_witness(network, each.address, network.hosts);
        }
    }

    void add_witness(const attached_network& network, const ip_address& address,
                     std::vector<ip_address>& all) const {
        if (all.size() == witnesses_most || !network.link.mac || of_nodes_.contains(address) ||
            !std::ranges::contains(network.addresses, address.family, &ip_address::family) ||
            std::ranges::contains(all, address)) {
            return;
        }
        const auto known = std::ranges::find(host_.neighbours, address, &neighbour_entry::address);
        if (known == host_.neighbours.end() ||
            !host_.is_inside(network.link.index, known->mac, of_nodes_)) {
            all.push_back(address);
        }
    }

    bool has_guest(const link_info& link) const {
        const auto stack = host_.stack_of(link.index);
        const auto is_port_of_guest = [&](const link_info& each) {
            return link.kind == "bridge" && each.master == link.index &&
                   !stack.contains(each.index) && (each.kind == "tun" || each.kind == "veth");
        };
        // That is all that shows of a macvlan in another namespace.
        const auto is_further_mac = [&](const neighbour_entry& each) {
            return each.interface_index == link.index && each.is_self &&
                   !std::ranges::contains(host_.links, std::optional(each.mac), &link_info::mac);
        };
        return std::ranges::any_of(host_.links, is_port_of_guest) ||
               std::ranges::any_of(host_.forwarding, is_further_mac);
    }

    // Signs of clients that diskhbd cannot see.
    void add_doubts(attached_network& network, const std::vector<attached_network>& all) const {
        const auto stack = host_.stack_of(network.link.index);
        const auto is_ours = [&](int index) { return stack.contains(index); };
        if (std::ranges::any_of(host_.with_virtual_functions, is_ours)) {
            raise_sign(network, client_sign::certain,
                       fmt::format("the NIC of {} has virtual functions", network.link.name));
        }
        if (!network.cluster_link) {
            // Its only address may be a virtual IP, which would fail with Corosync's NIC.
            if (network.fixed.empty() &&
                std::ranges::any_of(network.addresses, &ip_address::is_routable_unicast) &&
                std::ranges::any_of(all, [&](const attached_network& other) {
                    return other.cluster_link &&
                           std::ranges::any_of(host_.stack_of(other.link.index), is_ours);
                })) {
                raise_sign(network, client_sign::possible,
                           fmt::format("{} shares Corosync's NIC", network.link.name));
            }
            return;
        }
        if (const auto host = std::ranges::find_if(network.hosts, &ip_address::is_routable_unicast);
            host != network.hosts.end()) {
            raise_sign(network, client_sign::possible, stranger_text(*host, network.link.name));
        }
        const std::set<std::string> plain{"",     "veth",    "bond",  "team",
                                          "vlan", "macvlan", "ipoib", "bridge"};
        for (const int index : stack) {
            if (const link_info link = host_.link(index); !plain.contains(link.kind)) {
                raise_sign(network, client_sign::possible,
                           fmt::format("{} is a device of the type {}", link.name, link.kind));
            }
        }
    }

    const host_network& host_;
    const link_addresses& own_;
    std::set<ip_address> of_nodes_;
};

}  // namespace

bool host_network::has_lease(int index) const {
    return std::ranges::any_of(addresses, [&](const interface_address& each) {
        return each.interface_index == index && each.is_leased;
    });
}

bool host_network::is_local(int index, const mac_address& mac) const {
    const auto outward = stack_of(index);
    const auto is_guest = [&](const neighbour_entry& each) {
        if (each.mac != mac) {
            return false;
        }
        if (outward.contains(each.interface_index)) {
            return each.is_self;
        }
        return outward.contains(link(each.interface_index).master);
    };
    return std::ranges::contains(links, std::optional(mac), &link_info::mac) ||
           std::ranges::any_of(forwarding, is_guest);
}

bool host_network::is_inside(int index, const mac_address& mac,
                             const std::set<ip_address>& of_nodes) const {
    return is_local(index, mac) || std::ranges::any_of(neighbours, [&](const auto& each) {
               return each.mac == mac && of_nodes.contains(each.address);
           });
}

std::vector<attached_network> networks_of(const host_network& host, const link_addresses& own,
                                          const std::set<ip_address>& of_nodes) {
    return network_finder(host, own, of_nodes).find();
}

std::string stranger_text(const ip_address& host, const std::string& interface) {
    return fmt::format("{} has been seen on {}", to_string(host), interface);
}

network_use use_of(const std::vector<attached_network>& networks) {
    const attached_network* ours = nullptr;
    const attached_network* other = nullptr;
    bool has_gateway = false;
    for (const attached_network& each : networks) {
        const attached_network*& best = each.cluster_link ? ours : other;
        if (best == nullptr || each.clients > best->clients) {
            best = &each;
        }
        has_gateway |= each.cluster_link && !each.gateways.empty();
    }
    if (ours == nullptr) {
        return {port_users::unknown, "Corosync has not named its networks yet"};
    }
    if (ours->clients != client_sign::none) {
        const bool is_sure = has_gateway || ours->clients == client_sign::certain;
        return {is_sure ? port_users::clients : port_users::unknown, ours->reason, has_gateway};
    }
    if (other == nullptr || other->clients == client_sign::none) {
        return {port_users::unknown, "no other network has a gateway or a service"};
    }
    return {port_users::nodes_alone, "clients use " + other->link.name};
}

}  // namespace diskhb::net
