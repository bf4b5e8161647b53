// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/port_watch.hpp"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <boost/asio/post.hpp>

namespace diskhb::ringd {

namespace {

constexpr unsigned steps_per_gateway_probe = 5;
constexpr unsigned gateway_lost_after = 3;
// Routes can change all the time, so their events are not followed.
constexpr unsigned steps_per_port_reading = 100;

owned_fd link_events() {
    owned_fd made(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    const sockaddr_nl groups{AF_NETLINK, 0, 0,
                             RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    (void)bind(made.get(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups);
    return made;
}

}  // namespace

port_watch::port_watch(boost::asio::io_context& loop, net::netlink& kernel, bool had_gateway)
    : loop_(loop), kernel_(kernel), events_(link_events()), had_gateway_(had_gateway) {}

port_state port_watch::step(const std::set<net::ip_address>& own) {
    if (has_news() || own != own_ || !is_current_ || steps_ % steps_per_port_reading == 0) {
        own_ = own;
        const net::host_ports ports{kernel_.links(), kernel_.addresses()};
        is_current_ = !ports.links.empty() && !ports.addresses.empty();
        // A network manager may have taken the address away with the carrier.
        has_carrier_ =
            !is_current_ || own.empty() || std::ranges::any_of(own, [&](const auto& each) {
                return ports.has_carrier(ports.with_address(each));
            });
        for (const net::ip_address& each : own) {
            find_gateway(ports, each);
        }
    }
    if (steps_++ % steps_per_gateway_probe == 0) {
        probe();
    }
    if (!has_carrier_) {
        return port_state::no_carrier;
    }
    if (missed_ == gateway_lost_after) {
        return had_gateway_ ? port_state::gateway_lost : port_state::unknown;
    }
    return has_answered_ ? port_state::gateway_answers : port_state::unknown;
}

bool port_watch::has_news() {
    bool has_any = false;
    char ignored = 0;
    while (recv(events_.get(), &ignored, 1, 0) >= 0 || errno == ENOBUFS) {
        has_any = true;
    }
    return has_any;
}

// That of the widest route over the same ports, which is usually the default route.
void port_watch::find_gateway(const net::host_ports& ports, const net::ip_address& own) {
    auto routes = kernel_.foreign_routes(own.family);
    std::ranges::stable_sort(routes, {}, [](const auto& each) { return each.destination.bits; });
    const auto route = std::ranges::find_if(routes, [&](const net::prefix_route& each) {
        return each.gateway && ports.share_a_port(each.interface_index, ports.with_address(own));
    });
    if (route == routes.end()) {
        return;
    }
    gateway& known = gateways_[own];
    known.interface = ports.name_of(route->interface_index);
    const net::ip_address address = route->gateway.value_or(own);
    if (std::exchange(known.address, address) == address) {
        return;
    }
    // The loop may have queued a handler of the former probe.
    boost::asio::post(loop_, [former = std::move(known.probe)] {});
    try {
        known.probe = std::make_shared<net::gateway_probe>(loop_, address, false);
    } catch (const setup_error&) {
        known.probe = nullptr;  // without CAP_NET_RAW, the gateway stays unknown
    }
}

void port_watch::probe() {
    missed_ = std::min(missed_ + 1, gateway_lost_after);
    for (const auto& [own, each] : gateways_) {
        if (own_.contains(own) && each.probe && each.probe->ask(each.interface).value_or(false)) {
            missed_ = 0;
            had_gateway_ = has_answered_ = true;
        }
    }
}

}  // namespace diskhb::ringd
