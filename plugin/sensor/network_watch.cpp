// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/network_watch.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/clock.hpp"

namespace diskhb::ringd {

network_watch::network_watch(boost::asio::io_context& loop, firewall_listener on_firewall_test)
    : loop_(loop), on_firewall_test_(std::move(on_firewall_test)), rounds_(random_incarnation) {}

network_watch::~network_watch() {
    for (const auto& [address, socket] : sockets_) {
        socket->close();
    }
}

void network_watch::set_paths(const std::vector<peer_path>& paths, std::uint16_t port,
                              bool tests_size) {
    port_ = port;
    rounds_.set_paths(paths, tests_size);
    auto former = std::exchange(sockets_, {});
    for (const peer_path& path : paths) {
        if (auto kept = former.extract(path.source)) {
            sockets_.insert(std::move(kept));
        } else if (!sockets_.contains(path.source)) {
            sockets_[path.source] = std::make_shared<probe_socket>(
                loop_, path.source, port_, [this](const probe_arrival& arrival) { take(arrival); });
        }
    }
    for (const auto& [address, socket] : former) {
        socket->close();
    }
    open_sockets();
}

void network_watch::probe(const std::function<bool(const peer_path&)>& is_down_for_knet) {
    if (rounds_.is_upkeep()) {
        open_sockets();
    }
    const auto bytes_most = [this](const peer_path& path) {
        return sockets_.at(path.source)->datagram_bytes_most(path.address);
    };
    for (const probe_rounds::order& each : rounds_.begin_round({is_down_for_knet, bytes_most})) {
        probe_socket& socket = *sockets_.at(each.small.source);
        probe_rounds::dispatch how{probe_rounds::time(steady_ns())};
        how.is_unroutable = socket.send(each.small, {}, probe_datagram_bytes) ==
                            boost::asio::error::network_unreachable;
        how.is_too_large = each.large && socket.send(*each.large, {}, each.large_bytes) ==
                                             boost::asio::error::message_size;
        rounds_.take_dispatch(each, how);
    }
}

network_findings network_watch::findings() const {
    network_findings all = rounds_.findings();
    for (auto& [address, found] : all) {
        if (const auto error = socket_errors_.find(found.path.source);
            error != socket_errors_.end()) {
            found.error = error->second;
        }
    }
    return all;
}

// A socket that cannot be opened does not end the daemon: its addresses stay unproven.
void network_watch::open_sockets() {
    socket_errors_.clear();
    for (const auto& [address, socket] : sockets_) {
        if (const auto error = socket->open()) {
            socket_errors_[address] = fmt::format(
                "cannot use UDP port {} on {}: {}; free it, or change peer_port on all nodes",
                port_, net::to_string(address), error.message());
        }
    }
}

void network_watch::take(const probe_arrival& arrival) {
    if (!rounds_.knows(arrival.probe)) {
        return;
    }
    if (arrival.probe.tests_firewalls()) {
        on_firewall_test_(arrival.probe);
    } else if (const auto reply = rounds_.take(arrival, probe_rounds::time(steady_ns()))) {
        (void)sockets_.at(reply->probe.target)
            ->send(reply->probe, reply->trailer, probe_datagram_bytes);
    }
}

}  // namespace diskhb::ringd
