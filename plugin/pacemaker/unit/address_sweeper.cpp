// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/address_sweeper.hpp"

#include <spdlog/logger.h>

#include <algorithm>
#include <utility>

namespace diskhb::pacemaker {
namespace {

// After the return of its interface, Pacemaker may still move an address for so long.
constexpr std::chrono::seconds watch_lasts{60};

}  // namespace

void address_sweeper::step(pacemaker_view& view) {
    auto former = std::exchange(watched_until_, {});
    if (view.latest().virtual_addresses.empty()) {
        return;
    }
    for (const net::interface_address& found : kernel_.addresses()) {
        if (found.address.family != net::ip_family::v4 ||
            !view.latest().virtual_addresses.contains(net::to_string(found.address))) {
            continue;
        }
        const bool is_now = is_stranded(found);
        const moment until = is_now ? this_moment() + watch_lasts : former[found.address];
        if (this_moment() < until) {
            watched_until_[found.address] = until;
            settle(view, found, is_now);
        }
    }
}

void address_sweeper::make_up(const pacemaker_view& view, const std::set<std::string>& kept,
                              bool is_left_out) {
    const auto has_carrier = [&](const std::string& name) {
        net::link_info link;
        return kernel_.find_link(name, link) != 0 || link.has_carrier;
    };
    const auto due = withheld_.step(kept, is_left_out, has_carrier, this_moment());
    if (due.empty()) {
        return;
    }
    for (const net::interface_address& found : kernel_.addresses()) {
        const bool is_virtual = std::ranges::any_of(
            view.latest().virtual_addresses,
            [&](const auto& each) { return net::parse_ip_address(each.first) == found.address; });
        if (is_virtual && due.contains(found.interface) &&
            kernel_.remove_address(found.interface_index, found.address, found.prefix_bits) == 0) {
            log_.warn("deleted {} from {}, as NetworkManager does without a carrier",
                      net::to_string(found.address), found.interface);
        }
    }
}

bool address_sweeper::is_stranded(const net::interface_address& found) {
    const auto links = kernel_.links();
    const auto link = std::ranges::find(links, found.interface_index, &net::link_info::index);
    return link != links.end() && !link->has_carrier &&
           std::ranges::none_of(kernel_.foreign_routes(net::ip_family::v4), [&](const auto& route) {
               return !route.gateway && route.interface_index != 0 &&
                      route.destination.contains(found.address);
           });
}

void address_sweeper::settle(pacemaker_view& view, const net::interface_address& found,
                             bool is_stranded) {
    const auto address = net::to_string(found.address);
    const auto resource = view.latest().virtual_addresses.find(address)->second;
    const xml_node* const state = view.follow({}) ? view.state() : nullptr;
    if (state == nullptr) {
        return;
    }
    const auto fate =
        fate_of_address(place_of_address(*state, resource, view.own_id()), is_stranded);
    if (fate == address_fate::keep) {
        watched_until_.erase(found.address);
    } else if (fate == address_fate::remove &&
               kernel_.remove_address(found.interface_index, found.address, found.prefix_bits) ==
                   0) {
        log_.warn("deleted {} from {}, since the resource {} would leave it there", address,
                  found.interface, resource);
    }
}

}  // namespace diskhb::pacemaker
