// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/ring_interface.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>

#include "plugin/host/address_conflict.hpp"

namespace diskhb::ringd {

ring_interface::ring_interface(const ring_config& config, net::netlink& kernel)
    : config_(config), kernel_(kernel), fd_(open_tun(config.interface)) {
    set_up();
}

void ring_interface::set_up() {
    net::link_info link;
    if (const int error = kernel_.find_link(config_.interface, link); error != 0) {
        fail("cannot be found", error);
    }
    index_ = link.index;
    // Ignore the error: on a kernel without IPv6, this call fails, but is not needed.
    (void)kernel_.disable_address_generation(index_);
    const net::link_options settings{true, config_.mtu_bytes, config_.queue_packets};
    if (const int error = kernel_.set_link(index_, settings); error != 0) {
        fail(fmt::format("cannot be brought up with mtu {} and queue length {}", config_.mtu_bytes,
                         config_.queue_packets),
             error);
    }
    remove_addresses([&](const net::ip_address& each) { return each != config_.address; });
    interface_report report;
    find_conflicts();
    check_queue(report);
    check_guards(report);
    if (!report.errors.empty()) {
        throw setup_error(exit_failed, report.errors.front());
    }
    if (report.qdisc.empty() || report.qdisc == "noqueue") {
        throw setup_error(exit_failed,
                          fmt::format("interface {}: the kernel has no pfifo queue discipline for "
                                      "it; without one, a full ring would block Corosync",
                                      config_.interface));
    }
    // Errors are not fatal here: check() finds them again, and repairs what can be repaired.
    check_addresses(report);
}

void ring_interface::remove_addresses(
    const std::function<bool(const net::ip_address&)>& has_to_go) {
    for (const auto& each : kernel_.addresses()) {
        if (each.interface_index == index_ && has_to_go(each.address)) {
            (void)kernel_.remove_address(index_, each.address, each.prefix_bits);
        }
    }
}

// Removes the addresses and the routes over the interface, but not the guard routes.
void ring_interface::withdraw() {
    for (const auto& route : kernel_.own_routes()) {
        if (!route.guard && route.interface_index == index_) {
            (void)kernel_.remove_route(route);
        }
    }
    remove_addresses([](const net::ip_address&) { return true; });
}

void ring_interface::find_conflicts() {
    const auto present = host_addresses(kernel_);
    if (present.empty()) {  // the kernel has not answered, so nothing is known to have changed
        return;
    }
    own_conflict_ = own_conflict(config_, present);
    peer_conflict_.clear();
    for (const auto& peer : config_.peers) {
        if (auto conflict = peer_conflict(config_, peer, present); !conflict.empty()) {
            peer_conflict_.emplace(peer.node_id, std::move(conflict));
        }
    }
}

void ring_interface::check_queue(interface_report& report) {
    auto found = kernel_.root_qdisc(index_);
    if (found.kind != "pfifo" || found.limit_packets != config_.queue_packets) {
        const auto before = found.kind.empty() ? std::string("none") : found.kind;
        if (const int error = kernel_.set_pfifo(index_, config_.queue_packets); error != 0) {
            report.errors.push_back(
                fmt::format("interface {}: queue discipline is {} and cannot be set to pfifo: {}",
                            config_.interface, before, std::strerror(error)));
        } else {
            report.repairs.push_back(fmt::format(
                "interface {}: queue discipline was {} and is now pfifo with {} packets",
                config_.interface, before, config_.queue_packets));
        }
        found = kernel_.root_qdisc(index_);
    }
    report.qdisc = found.kind;
}

void ring_interface::check_guards(interface_report& report) {
    for (const auto& peer : config_.peers) {
        if (!own_conflict_.empty() || peer_conflict_.contains(peer.node_id)) {
            // A ring address conflicts with another network on this host: do not block that network
            // with a guard route.
            (void)kernel_.remove_route({peer.address, true, 0});
            continue;
        }
        const int error = kernel_.add_route({peer.address, true, 0}, config_.address);
        const auto text = net::to_string(peer.address);
        if (error == 0) {
            report.repairs.push_back(
                fmt::format("fallback route to {} (type unreachable) was missing", text));
        } else if (error != EEXIST) {
            report.errors.push_back(
                fmt::format("fallback route to {} (type unreachable) cannot be set: {}", text,
                            std::strerror(error)));
        }
    }
}

void ring_interface::check_addresses(interface_report& report) {
    if (!own_conflict_.empty()) {
        withdraw();
        report.errors.push_back(own_conflict_);
        return;
    }
    const auto own = net::to_string(config_.address);
    if (const int error = kernel_.add_address(index_, config_.address); error == 0) {
        report.repairs.push_back(
            fmt::format("interface {}: address {} was missing", config_.interface, own));
    } else if (error != EEXIST) {
        report.errors.push_back(fmt::format("interface {}: address {} cannot be set: {}",
                                            config_.interface, own, std::strerror(error)));
    }
    const auto routes = kernel_.own_routes();
    for (const auto& peer : config_.peers) {
        const auto route = std::ranges::find_if(routes, [&](const net::host_route& each) {
            return !each.guard && each.interface_index == index_ &&
                   each.destination == peer.address;
        });
        if (const auto conflict = peer_conflict_.find(peer.node_id);
            conflict != peer_conflict_.end()) {
            if (route != routes.end()) {
                (void)kernel_.remove_route(*route);
            }
            report.errors.push_back(conflict->second);
            continue;
        }
        if (route != routes.end()) {
            continue;
        }
        const auto text = net::to_string(peer.address);
        if (const int error = kernel_.add_route({peer.address, false, index_}, config_.address);
            error == 0) {
            report.repairs.push_back(
                fmt::format("interface {}: route to {} was missing", config_.interface, text));
        } else {
            report.errors.push_back(fmt::format(
                "interface {}: route to {} cannot be set: {}", config_.interface, text,
                error == EEXIST
                    ? fmt::format("another program has set a route to this address; remove it, and "
                                  "diskhbd will set its own (ip route show {})",
                                  text)
                    : std::strerror(error)));
        }
    }
}

void ring_interface::replace_device() {
    auto fresh = open_tun(config_.interface);
    if (dup3(fresh.get(), fd_.get(), O_CLOEXEC) < 0) {
        fail("cannot be replaced", errno);
    }
    // The old interface may still exist under another name.
    withdraw();
    set_up();
}

interface_report ring_interface::check() {
    auto report = repair();
    report.is_known = !kernel_.stall();
    return report;
}

interface_report ring_interface::repair() {
    interface_report report;
    net::link_info link;
    const int error = kernel_.find_link(config_.interface, link);
    if (error == ENODEV || (error == 0 && link.index != index_)) {
        try {
            replace_device();
            report.repairs.push_back(
                fmt::format("interface {} was missing and has been recreated", config_.interface));
            report.up = true;
            report.qdisc = kernel_.root_qdisc(index_).kind;
        } catch (const setup_error& failure) {
            report.errors.emplace_back(failure.what());
        }
        return report;
    }
    if (error != 0) {
        report.errors.push_back(fmt::format("interface {}: cannot be queried: {}",
                                            config_.interface, std::strerror(error)));
        return report;
    }
    report.up = link.up;
    find_conflicts();
    check_guards(report);
    check_queue(report);
    if (!link.up) {
        return report;
    }
    check_addresses(report);
    if (link.mtu_bytes != config_.mtu_bytes || link.queue_packets != config_.queue_packets) {
        if (kernel_.set_link(index_, {{}, config_.mtu_bytes, config_.queue_packets}) == 0) {
            report.repairs.push_back(
                fmt::format("interface {}: mtu {} and queue length {} changed back to {} and {}",
                            config_.interface, link.mtu_bytes, link.queue_packets,
                            config_.mtu_bytes, config_.queue_packets));
        }
    }
    return report;
}

void ring_interface::release() noexcept {
    const owned_fd nowhere(open("/dev/null", O_RDWR | O_CLOEXEC));
    if (nowhere) {
        (void)dup3(nowhere.get(), fd_.get(), O_CLOEXEC);
    }
}

void ring_interface::fail(const std::string& what, int error) const {
    throw setup_error(
        error == EPERM ? exit_permission : exit_failed,
        fmt::format("interface {} {}: {}", config_.interface, what, std::strerror(error)));
}

void remove_stale_routes(const daemon_config& config, net::netlink& kernel) {
    std::map<int, const ring_config*> ring_of;  // keyed by interface index
    for (const auto& ring : config.rings) {
        net::link_info link;
        if (kernel.find_link(ring.interface, link) == 0) {
            ring_of[link.index] = &ring;
        }
    }
    const auto addresses = kernel.addresses();
    for (const auto& route : kernel.own_routes()) {
        const auto is_peer_of = [&](const ring_config& ring) {
            return std::ranges::contains(ring.peers, route.destination, &ring_peer::address);
        };
        const auto ring = ring_of.find(route.interface_index);
        const bool is_wanted = route.guard ? std::ranges::any_of(config.rings, is_peer_of)
                                           : ring != ring_of.end() && is_peer_of(*ring->second);
        if (is_wanted) {
            continue;
        }
        (void)kernel.remove_route(route);
        if (route.guard || ring != ring_of.end()) {
            continue;
        }
        // The ring had a different interface in an earlier configuration.
        for (const auto& each : addresses) {
            if (each.interface_index == route.interface_index) {
                (void)kernel.remove_address(each.interface_index, each.address, each.prefix_bits);
            }
        }
    }
}

}  // namespace diskhb::ringd
