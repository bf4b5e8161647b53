// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/network_use.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace diskhb::net {
namespace {

constexpr std::size_t witnesses_most = 16;

class use_judge {
  public:
    use_judge(const host_network& host, const std::set<ip_address>& own,
              const std::set<ip_address>& of_nodes)
        : host_(host), own_(own), of_nodes_(of_nodes) {
        for (const ip_address& each : own) {
            shared_.merge(host.stack_of(host.with_address(each)));
        }
        // Whatever is built on these fails with them.
        for (std::size_t before = 0; std::exchange(before, shared_.size()) != shared_.size();) {
            for (const link_info& each : host.links) {
                if (shared_.contains(each.parent)) {
                    shared_.insert(each.index);
                }
                if (shared_.contains(each.index) && each.master != 0) {
                    shared_.insert(each.master);
                }
            }
        }
    }

    network_use make() const {
        network_use use{port_users::clients, sign_of_clients(), gateways(true), gateways(false)};
        if (use.witnesses.empty()) {
            use.witnesses = recent_neighbours();
        }
        use.other_witnesses.resize(std::min<std::size_t>(use.other_witnesses.size(), 1));
        int other = use.other_witnesses.empty() ? 0 : use.other_witnesses.front().interface_index;
        for (const link_info& each : host_.links) {
            if (!shared_.contains(each.index) && has_services(each)) {
                use.has_other_carriers &= host_.has_carrier(each.index);
                other = each.index;
            }
        }
        if (use.reason.empty()) {
            use.users = port_users::unknown;
            use.reason = doubt(other);
        }
        if (use.reason.empty()) {
            use.users = port_users::nodes_alone;
            use.reason = "clients use " + host_.link(other).name;
        }
        return use;
    }

    port_witnesses only_on(int index) {
        shared_ = {index};
        port_witnesses found{gateways(true), recent_neighbours()};
        for (const witness& each : found.gateways) {
            std::erase(found.hosts, each);
        }
        return found;
    }

  private:
    std::string sign_of_clients() const {
        for (const prefix_route& each : host_.gateways) {
            if (shared_.contains(each.interface_index)) {
                return host_.link(each.interface_index).name + " leads to a gateway";
            }
        }
        for (const interface_address& each : host_.addresses) {
            if (shared_.contains(each.interface_index) && each.address.is_routable_unicast() &&
                !own_.contains(each.address) && !of_nodes_.contains(each.address)) {
                return fmt::format("{} also has {}", each.interface, to_string(each.address));
            }
        }
        for (const link_info& each : host_.links) {
            if (shared_.contains(each.index) && (each.kind == "bridge" || has_further_mac(each))) {
                return each.name + " is for guests";
            }
        }
        return {};
    }

    std::string doubt(int other) const {
        for (const ip_address& each : own_) {
            if (host_.with_address(each) == 0) {
                return "no interface has " + to_string(each);
            }
        }
        const std::set<std::string> plain{"", "veth", "bond", "team", "vlan", "ipoib"};
        for (const link_info& each : host_.links) {
            if (shared_.contains(each.index) && !plain.contains(each.kind)) {
                return fmt::format("{} is a device of the type {}", each.name, each.kind);
            }
        }
        return other == 0 || own_.empty() ? "no other network has a gateway or a service" : "";
    }

    // That is all that shows of a macvlan in another namespace.
    bool has_further_mac(const link_info& link) const {
        return std::ranges::any_of(host_.forwarding, [&](const neighbour_entry& each) {
            return each.interface_index == link.index && each.is_self && each.mac != link.mac;
        });
    }

    bool has_services(const link_info& link) const {
        const auto addresses = std::ranges::count_if(host_.addresses, [&](const auto& each) {
            return each.interface_index == link.index && each.address.family == ip_family::v4;
        });
        const auto stack = link.kind == "bridge" ? host_.stack_of(link.index) : std::set<int>();
        const auto is_guest = [&](const link_info& each) {
            return each.master == link.index && !stack.contains(each.index);
        };
        return (link.mac && addresses > 1) ||
               (!stack.empty() && std::ranges::any_of(host_.links, is_guest));
    }

    void add_witness(int index, const ip_address& address, std::vector<witness>& all) const {
        const auto known = std::ranges::find(host_.neighbours, address, &neighbour_entry::address);
        const bool is_inside = known != host_.neighbours.end() &&
                               (host_.is_local(index, known->mac) || is_node(known->mac));
        const auto found = host_.witness_at(index, address);
        if (found && !is_inside && std::ranges::count(all, *found) == 0) {
            all.push_back(*found);
        }
    }

    bool is_node(const mac_address& mac) const {
        return std::ranges::any_of(host_.neighbours, [&](const neighbour_entry& each) {
            return each.mac == mac && of_nodes_.contains(each.address);
        });
    }

    // Those of the widest routes first, which are usually the default routes.
    std::vector<witness> gateways(bool are_shared) const {
        auto routes = host_.gateways;
        std::ranges::stable_sort(routes, {},
                                 [](const auto& each) { return each.destination.bits; });
        std::vector<witness> found;
        for (const prefix_route& each : routes) {
            if (each.gateway && shared_.contains(each.interface_index) == are_shared &&
                found.size() < witnesses_most) {
                add_witness(each.interface_index, *each.gateway, found);
            }
        }
        return found;
    }

    std::vector<witness> recent_neighbours() const {
        auto neighbours = host_.neighbours;
        std::ranges::stable_sort(neighbours, {}, &neighbour_entry::age);
        std::vector<witness> found;
        for (const neighbour_entry& each : neighbours) {
            if (shared_.contains(each.interface_index) && found.size() < witnesses_most) {
                add_witness(each.interface_index, each.address, found);
            }
        }
        return found;
    }

    const host_network& host_;
    const std::set<ip_address>& own_;
    const std::set<ip_address>& of_nodes_;
    std::set<int> shared_;  // the interfaces that need Corosync's ports
};

}  // namespace

std::optional<witness> host_network::witness_at(int index, const ip_address& address) const {
    const auto mac = link(index).mac;
    std::optional<witness> found;
    for (const interface_address& each : addresses) {
        if (mac && each.interface_index == index && each.address.family == address.family) {
            found = {index, address, {each.address, *mac}};
            if (network_of(each.address, each.prefix_bits).contains(address)) {
                break;
            }
        }
    }
    return found;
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
    return std::ranges::count(links, std::optional(mac), &link_info::mac) != 0 ||
           std::ranges::any_of(forwarding, is_guest);
}

std::optional<host_network> read_host_network(netlink& kernel,
                                              const std::set<std::string>& ignored) {
    host_network host;
    host.gateways = kernel.gateway_routes();
    host.neighbours = kernel.neighbours(ip_family::v4);
    std::ranges::copy(kernel.neighbours(ip_family::v6), std::back_inserter(host.neighbours));
    host.forwarding = kernel.neighbours(ip_family::none);
    // These come last, so that they show why a route has gone.
    host.addresses = kernel.addresses();
    host.links = kernel.links();
    if (host.links.empty() || host.addresses.empty()) {
        return std::nullopt;
    }
    std::erase_if(host.addresses,
                  [&](const auto& each) { return ignored.contains(each.interface); });
    return host;
}

port_witnesses witnesses_on(const host_network& host, int index,
                            const std::set<ip_address>& of_nodes) {
    return use_judge(host, {}, of_nodes).only_on(index);
}

network_use judge_network_use(const host_network& host, const std::set<ip_address>& own,
                              const std::set<ip_address>& of_nodes) {
    return use_judge(host, own, of_nodes).make();
}

}  // namespace diskhb::net
