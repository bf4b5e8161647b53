// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/sensor.hpp"

#include <fmt/core.h>
#include <linux/rtnetlink.h>

#include <random>
#include <system_error>

#include "plugin/net/bound_sockets.hpp"

namespace diskhb::sensor {

sensor::sensor(const ringd::daemon_config& config, net::netlink& kernel,
               const host::network_record& former)
    : config_(config),
      kernel_(kernel),
      news_({RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR}),
      core_(config, lookups(), former, std::random_device()()) {
    for (const ringd::route_config& route : config.routes) {
        const int error = (route.probe.family == net::ip_family::v4 ? pings_ : pings6_).error();
        if (error != 0 && route.user(config.node_id) != nullptr) {
            throw setup_error(
                error == EPERM || error == EACCES ? exit_permission : exit_failed,
                fmt::format(
                    "cannot probe a route's gateway via ICMP: {}; this requires CAP_NET_RAW, or "
                    "a net.ipv4.ping_group_range that includes this process's group",
                    std::generic_category().message(error)));
        }
    }
}

void sensor::publish(peer_states peers) {
    auto fresh = std::make_shared<const peer_states>(std::move(peers));
    const std::lock_guard lock(mutex_);
    latest_.peers.swap(fresh);
}

snapshot sensor::latest() const {
    const std::lock_guard lock(mutex_);
    return latest_;
}

kernel_lookups sensor::lookups() {
    return {[this](const net::ip_address& destination, const auto& tcp_source) {
                net::way_to way;
                return kernel_.find_way(destination, way, tcp_source) == 0 ? std::optional(way)
                                                                           : std::nullopt;
            },
            [this](const std::string& interface) {
                net::link_info link;
                return kernel_.find_link(interface, link) == 0 ? std::optional(link.moved_bytes)
                                                               : std::nullopt;
            }};
}

void sensor::step() {
    const snapshot last = latest();
    core_.take_relayed(relay_.relayed);
    const host_reading reading = read_host(core_.is_reading_due(last, news_.has_any()));
    core_.judge(*last.peers, reading);
    if (reading.tables && config_.paths.has_host_list() && !config_.peers.ring.empty()) {
        signs_ = roll_call_.step(*reading.tables, last.peers->addresses, reading.answers,
                                 core_.questions());
    }
    for (const outgoing_question& each : core_.finish(std::chrono::steady_clock::now())) {
        ask(each);
    }

    auto fresh = std::make_shared<own_states>(core_.states());
    fresh->signs = signs_;
    std::shared_ptr<const own_states> published = std::move(fresh);
    const std::lock_guard lock(mutex_);
    latest_.own.swap(published);
}

host_reading sensor::read_host(bool is_due) {
    auto heard = answers();
    reader_.step(is_due, interfaces_of_rings(config_));
    reader_.look_up_senders(heard);
    if (is_due && config_.peers.relays) {
        forwarding_.read();
    }
    if (is_due && !relay_.relayed.empty()) {
        with_bound_servers_ = net::interfaces_with_bound_servers();
    }
    return {reader_.tables(),
            std::move(heard),
            relayed_answers(),
            neighbours_.may_ask(),
            forwarding_.is_forwarding(),
            with_bound_servers_};
}

std::vector<answer> sensor::answers() {
    std::vector<answer> all = frames_.answers();
    for (const auto& [index, who] : neighbours_.answers()) {
        all.push_back({question_kind::arp, index, who.address, 0, who.mac});
    }
    for (const net::ping_socket* const socket : {&pings_, &pings6_}) {
        for (const auto& each : socket->replies()) {
            all.push_back({question_kind::ping, each.interface_index, each.other, each.token});
        }
    }
    return all;
}

std::vector<answer> sensor::relayed_answers() {
    if (relay_.relayed.empty()) {
        relay_pings_.clear();
    }
    std::vector<answer> all;
    for (const auto& [family, socket] : relay_pings_) {
        for (const auto& each : socket.replies()) {
            all.push_back(
                {question_kind::relayed_ping, each.interface_index, each.other, each.token});
        }
    }
    return all;
}

void sensor::ask(const outgoing_question& one) {
    const net::ip_family family = one.address.family;
    if (one.kind == question_kind::frame) {
        frames_.send(one.interface_index, one.token, reader_.tables().get());
    } else if (one.kind == question_kind::ping) {
        (family == net::ip_family::v4 ? pings_ : pings6_)
            .send({one.interface_index, one.address, one.token}, one.sender, one.identifier);
    } else if (one.kind == question_kind::arp && one.sender) {
        neighbours_.ask(one.interface_index, {*one.sender, one.mac}, one.address);
    } else if (one.sender) {
        relay_pings_.try_emplace(family, family)
            .first->second.send_to_relay({relay_.ring_interface, one.address, one.token},
                                         *one.sender, relay_.link);
    }
}

}  // namespace diskhb::sensor
