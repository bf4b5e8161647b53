// SPDX-License-Identifier: BSD-3-Clause
#include "kernel.hpp"

namespace diskhb::situations {

namespace {

net::link_info link_named(std::string name, int index, bool has_carrier, std::string kind,
                          const net::mac_address& mac) {
    return {index, true, has_carrier, 1500, 0, std::move(kind), std::move(name), 0, 0, mac};
}

void add_address(net::host_network& found, int index, const net::ip_address& address,
                 std::uint8_t bits) {
    found.addresses.push_back({index, found.link(index).name, address, bits});
}

}  // namespace

bool kernel::has_news() {
    std::uint64_t now = 0;
    const auto add = [&](bool is_so) { now = now << 1 | (is_so ? 1 : 0); };
    for (unsigned network = 0; network < at_.the.networks.size(); ++network) {
        add(wires_.has_carrier(node_, network));
        add(wires_.has_address(node_, network));
        for (unsigned other = 0; wires_.is_mesh(network) && other < at_.the.nodes; ++other) {
            add(has_cable_to(other, network));
        }
    }
    for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
        add(at_.the.server != server_kind::bare && services_.has_address(node_, index));
    }
    return std::exchange(shown_, now) != now;
}

bool kernel::hangs() const {
    const fault& first = at_.the.faults.front();
    return node_ == first.node && ((at_.the.sensor == sensor_kind::stale && first.lasts(at_.now)) ||
                                   (at_.the.sensor == sensor_kind::blind && at_.now < first.end));
}

bool kernel::has_cable_to(unsigned other, unsigned mesh) const {
    return wires_.has_carrier(node_, mesh) && wires_.has_carrier(other, mesh) &&
           at_.powers[other] != power::off;
}

int kernel::interface_of(unsigned network) const {
    return static_cast<int>(network) +
           (plan_.has_bridge(network) ? address_plan::first_bridge : address_plan::first_port);
}

std::string kernel::port_name(unsigned network) const {
    return fmt::format("{}{}", at_.the.nics == nics_kind::trunk ? "vlan" : "eth", network);
}

std::string kernel::interface_name(unsigned network) const {
    return plan_.has_bridge(network) ? fmt::format("br{}", network) : port_name(network);
}

// As read_host_network(), which does not count the drop-in for NetworkManager.
void kernel::add_own_address(unsigned network, int index, net::host_network& found) const {
    const line& the = at_.the;
    add_address(found, index, plan_.of(node_, network), plan_.prefix_bits());
    found.addresses.back().is_leased = the.has_leases;
    if (the.has_leases || the.has_network_manager) {
        found.losing_addresses.insert(index);
    } else if (the.addresses_last) {
        found.losing_own_addresses.insert(index);
    }
    if (the.has_network_manager && !the.has_leases) {
        found.keepable.insert(index);
    }
}

net::host_network kernel::tables() const {
    const line& the = at_.the;
    net::host_network found;
    if (the.nics == nics_kind::trunk) {
        found.links.push_back(link_named("trunk", address_plan::trunk_nic,
                                         wires_.has_carrier(node_, 0), "", plan_.mac_of(node_, 0)));
    }
    for (unsigned network = 0; network < the.networks.size(); ++network) {
        if (wires_.is_mesh(network)) {
            add_mesh(network, found);
            continue;
        }
        const int index = add_links(network, found);
        if (wires_.has_address(node_, network)) {
            const net::ip_address own = plan_.of(node_, network);
            add_own_address(network, index, found);
            if (the.default_route == network) {
                found.gateways.push_back({{{own.family}, 0},
                                          plan_.of(wires_.gateway_of(node_, network), network),
                                          index,
                                          {}});
            }
            add_neighbours(network, index, found);
        }
        if (network == the.serves_on && the.server == server_kind::sr_iov) {
            found.with_virtual_functions.insert(
                the.nics == nics_kind::trunk ? address_plan::trunk_nic : index);
        }
        if (network == the.serves_on) {
            add_services(index, found);
        }
    }
    return found;
}

// Returns the index of the interface that has the addresses.
int kernel::add_links(unsigned network, net::host_network& found) const {
    const bool is_lit = wires_.has_carrier(node_, network);
    const bool is_vlan = at_.the.nics == nics_kind::trunk;
    const net::mac_address mac = plan_.mac_of(node_, network);
    auto port = link_named(port_name(network), address_plan::first_port + static_cast<int>(network),
                           is_lit, is_vlan ? "vlan" : "", mac);
    port.parent = is_vlan ? address_plan::trunk_nic : 0;
    if (plan_.has_bridge(network)) {
        port.master = interface_of(network);
        found.links.push_back(
            link_named(interface_name(network), port.master, is_lit, "bridge", mac));
    }
    found.links.push_back(std::move(port));
    return interface_of(network);
}

void kernel::add_mesh(unsigned network, net::host_network& found) const {
    for (unsigned other = 0; other < at_.the.nodes; ++other) {
        if (other == node_) {
            continue;
        }
        const int index = address_plan::first_cable + static_cast<int>(other);
        found.links.push_back(link_named("to" + name_of(other), index, has_cable_to(other, network),
                                         "", plan_.mac_of(node_, networks_most + other)));
        if (wires_.has_address(node_, network)) {
            add_own_address(network, index, found);
            add_address(found, index, plan_.second_of(node_, network), plan_.prefix_bits());
        }
    }
}

void kernel::add_services(int index, net::host_network& found) const {
    const line& the = at_.the;
    for (std::size_t each = 0; each < the.services.size(); ++each) {
        if (!services_.has_address(node_, each)) {
            continue;
        }
        if (the.has_virtual_ip()) {
            const net::ip_address address = plan_.of_service(each);
            add_address(
                found, index, address,
                wires_.is_routed(the.serves_on) ? address.host_prefix_bits() : plan_.prefix_bits());
        } else if (the.server == server_kind::guest) {
            const int number = static_cast<int>(each);
            found.links.push_back(link_named(fmt::format("tap{}", number),
                                             address_plan::first_tap + number, true, "tun",
                                             {0xfe, 0, 0, 0, 0, static_cast<std::uint8_t>(each)}));
            found.links.back().master = index;
        }
    }
}

// A node knows a client only while it serves it.
void kernel::add_neighbours(unsigned network, int index, net::host_network& found) const {
    const line& the = at_.the;
    const auto has_client = [&](place_kind place) {
        return network == the.serves_on && services_.has_service(node_, 0) &&
               std::ranges::contains(the.places, place);
    };
    for (unsigned who = 0; wires_.has_carrier(node_, network) && who < hosts_most; ++who) {
        const bool is_known =
            (who < the.nodes && who != node_) ||
            (who == wires_.gateway_of(node_, network) && the.default_route == network) ||
            (who == tools && the.tools == network) ||
            (who == near_client && has_client(place_kind::near)) ||
            (who == room_client && has_client(place_kind::room));
        if (is_known &&
            (!wires_.is_routed(network) || wires_.is_in_room(who) == wires_.is_in_room(node_))) {
            found.neighbours.push_back({index, plan_.of(who, network),
                                        plan_.shown_mac_of(who, network), hosts_most - who});
        }
    }
}

std::optional<net::way_to> kernel::way_to(const net::ip_address& destination) const {
    const unsigned network = address_plan::place_of(destination).network;
    const net::ip_address own = plan_.of(node_, network);
    if (hangs() || !wires_.has_address(node_, network)) {
        return std::nullopt;
    }
    if (net::network_of(own, plan_.prefix_bits()).contains(destination)) {
        return net::way_to{interface_of(network), true, own};
    }
    return net::way_to{interface_of(network), false, own,
                       plan_.of(wires_.gateway_of(node_, network), network)};
}

}  // namespace diskhb::situations
