// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/own_sources.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "plugin/corosync/conf/link_roles.hpp"

namespace diskhb::traffic {

namespace {

std::set<std::string> homes_of(const net::ip_address& address, const net::host_ports& host) {
    std::set<std::string> names;
    for (const net::interface_address& each : host.addresses) {
        if (each.address == address) {
            names.insert(each.interface);
        }
    }
    return names;
}

bool has_carrier_on_any(const std::set<std::string>& names, const net::host_ports& host) {
    return std::ranges::any_of(host.links, [&](const net::link_info& each) {
        return names.contains(each.name) && host.has_carrier(each.index);
    });
}

// After a boot without a carrier, an address belongs on one of the interfaces that have none.
bool awaits_first_carrier(const net::host_ports& host) {
    std::set<int> in_use;
    for (const net::interface_address& each : host.addresses) {
        if (each.address.is_routable_unicast()) {
            in_use.insert(each.interface_index);
        }
    }
    std::set<std::string> bare;
    for (const net::link_info& each : host.links) {
        if (each.up && each.mac && each.master == 0 && !in_use.contains(each.index)) {
            bare.insert(each.name);
        }
    }
    return !bare.empty() && !has_carrier_on_any(bare, host);
}

}  // namespace

void own_sources::take(const net::host_ports& host, const std::set<net::ip_address>& all,
                       const std::set<net::ip_address>& of_links) {
    using enum source_state;
    std::erase_if(all_, [&](const auto& each) { return !all.contains(each.first); });
    for (const net::ip_address& address : all) {
        source& one = all_[address];
        if (auto homes = homes_of(address, host); !homes.empty()) {
            one = {present, true, std::move(homes)};
        } else if (!one.was_seen) {
            // An old corosync.conf can have the link of a former ring, whose address is our own.
            const bool is_awaited = of_links.contains(address) &&
                                    (awaits_first_carrier(host) ||
                                     corosync::is_usual_ring_address(net::to_string(address)));
            one.state = is_awaited ? unplugged : missing;
        } else if (one.state != missing) {
            one.has_carrier = has_carrier_on_any(one.homes, host);
            if (!one.has_carrier) {
                one.state = unplugged;
                one.steps_left = await_for;
            } else if (one.state != unplugged) {
                one.state = missing;
            }
        }
    }
}

bool own_sources::step() {
    bool has_given_up = false;
    for (auto& [address, one] : all_) {
        if (one.state == source_state::unplugged && one.has_carrier && --one.steps_left == 0) {
            one.state = source_state::missing;
            has_given_up = true;
        }
    }
    return has_given_up;
}

source_state own_sources::state_of(const net::ip_address& address) const {
    const auto found = all_.find(address);
    return found == all_.end() ? source_state::unknown : found->second.state;
}

std::string own_sources::record() const {
    std::string text;
    for (const auto& [address, one] : all_) {
        if (one.was_seen && one.state == source_state::missing) {
            text += fmt::format("gone {} 0 -\n", net::to_string(address));
            continue;
        }
        for (const std::string& home : one.homes) {
            text += fmt::format("home {} 0 {}\n", net::to_string(address), home);
        }
    }
    return text;
}

void own_sources::remember_home(const net::ip_address& address, const std::string& interface) {
    all_[address].was_seen = true;
    all_[address].homes.insert(interface);
}

void own_sources::remember_gone(const net::ip_address& address) {
    all_[address] = {source_state::missing, true};
}

}  // namespace diskhb::traffic
