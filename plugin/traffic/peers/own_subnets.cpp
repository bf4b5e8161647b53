// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/own_subnets.hpp"

#include <algorithm>

namespace diskhb::traffic {

namespace {

// A virtual IP is younger than the node's own address. IPv4 lists the oldest first, IPv6 last.
std::vector<net::interface_address> oldest_first(std::vector<net::interface_address> all) {
    const auto of_v6 = std::stable_partition(all.begin(), all.end(), [](const auto& each) {
        return each.address.family == net::ip_family::v4;
    });
    std::reverse(of_v6, all.end());
    return all;
}

void refresh_subnet(own_subnet& own, const net::host_ports& host) {
    const auto address =
        std::ranges::find(host.addresses, own.entry.address, &net::interface_address::address);
    own.is_present = address != host.addresses.end();
    if (own.is_present) {
        own.interface = address->interface;
        if (subnet_entry{address->address, address->prefix_bits}.is_valid()) {
            own.entry.prefix_bits = address->prefix_bits;
        }
    }
    const auto found = std::ranges::find(host.links, own.interface, &net::link_info::name);
    const net::link_info link = found == host.links.end() ? net::link_info() : *found;
    own.interface_index = link.index;
    own.entry.mac = link.mac.value_or(net::mac_address());
    own.is_inner = link.kind == "bridge" && !host.has_nic(link.index);
    own.is_unplugged = link.up && !host.has_carrier(link.index);
}

}  // namespace

void own_subnets::take(const net::host_ports& host, const std::set<net::ip_address>& configured,
                       const std::set<std::string>& left_out) {
    // The other addresses of such an interface float beside the configured one.
    std::set<std::pair<std::string, net::ip_family>> covered;
    for (const net::interface_address& each : host.addresses) {
        if (configured.contains(each.address)) {
            covered.emplace(each.interface, each.address.family);
        }
    }
    for (own_subnet& each : all_) {
        refresh_subnet(each, host);
        if (configured.contains(each.entry.address)) {
            covered.emplace(each.interface, each.entry.address.family);
        }
    }
    const auto is_wanted = [&](const std::string& interface, const net::ip_address& address) {
        return interface != "lo" && !left_out.contains(interface) &&
               (configured.contains(address) || !covered.contains({interface, address.family}));
    };
    std::erase_if(all_,
                  [&](const auto& each) { return !is_wanted(each.interface, each.entry.address); });
    is_incomplete_ = false;
    for (const net::interface_address& each : oldest_first(host.addresses)) {
        if (!each.is_tentative && is_wanted(each.interface, each.address)) {
            adopt(each, host);
        }
    }
}

void own_subnets::adopt(const net::interface_address& address, const net::host_ports& host) {
    own_subnet fresh{{address.address, address.prefix_bits}, address.interface};
    if (!fresh.entry.is_valid() || std::ranges::any_of(all_, [&](const own_subnet& each) {
            return each.entry.subnet().contains(address.address);
        })) {
        return;
    }
    refresh_subnet(fresh, host);
    fresh.steps_left = forget_after;
    if (all_.size() < subnets_most) {
        all_.push_back(fresh);
    } else if (!fresh.is_inner) {
        const auto inner = std::ranges::find_if(all_, &own_subnet::is_inner);
        is_incomplete_ |= inner == all_.end();
        if (inner != all_.end()) {
            *inner = fresh;
        }
    }
}

bool own_subnets::step(bool is_calm) {
    for (own_subnet& each : all_) {
        if (each.is_present) {
            each.steps_left = forget_after;
        } else if (!is_calm || each.is_unplugged) {
            each.steps_left = await_for;
        } else {
            --each.steps_left;
        }
    }
    return std::erase_if(all_, [](const own_subnet& each) { return each.steps_left == 0; }) != 0;
}

void own_subnets::remember(const subnet_entry& entry, const std::string& interface) {
    if (entry.is_valid() && all_.size() < subnets_most) {
        all_.push_back({.entry = entry, .interface = interface, .steps_left = await_for});
    }
}

subnet_list own_subnets::list() const {
    subnet_list made{{}, is_incomplete_};
    for (const own_subnet& each : all_) {
        made.entries.push_back(each.entry);
    }
    return made;
}

}  // namespace diskhb::traffic
