// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/network_watch.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/clock.hpp"

namespace diskhb::sensor {

network_watch::network_watch(boost::asio::io_context& loop, firewall_listener on_firewall_test)
    : loop_(loop), on_firewall_test_(std::move(on_firewall_test)), rounds_(random_incarnation) {}

void network_watch::set_paths(const std::vector<ringd::peer_path>& paths, std::uint16_t port,
                              bool tests_size) {
    port_ = port;
    rounds_.set_paths(paths, tests_size);
    auto former = std::exchange(sockets_, {});
    for (const ringd::peer_path& path : paths) {
        if (auto kept = former.extract(path.source)) {
            sockets_.insert(std::move(kept));
        } else {
            sockets_.try_emplace(path.source, loop_, path.source, port_);
        }
    }
    former.clear();
    open_sockets();
}

void network_watch::read() {
    for (auto& [address, socket] : sockets_) {
        socket.read(std::bind_front(&network_watch::take, this));
    }
}

void network_watch::probe(const std::function<bool(const ringd::peer_path&)>& is_down_for_knet) {
    if (rounds_.is_upkeep()) {
        open_sockets();
    }
    read();
    rounds_.begin_round(
        {is_down_for_knet,
         [this](const ringd::peer_path& path) {
             return sockets_.at(path.source).datagram_bytes_most(path.address);
         },
         [] { return probe_rounds::time(steady_ns()); },
         [this](const ringd::peer_path& path, const probe_datagram& datagram, std::uint32_t bytes) {
             return sockets_.at(path.source).send(datagram, bytes);
         }});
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
    for (auto& [address, socket] : sockets_) {
        if (const auto error = socket.open()) {
            socket_errors_[address] = fmt::format(
                "cannot use UDP port {} on {}: {}; free it, or change peer_port on all nodes",
                port_, net::to_string(address), error.message());
        }
    }
}

void network_watch::take(const probe_datagram& datagram, std::chrono::nanoseconds waited) {
    if (!rounds_.knows(datagram.probe)) {
        return;
    }
    if (datagram.probe.tests_firewalls()) {
        on_firewall_test_(datagram.probe);
    } else {
        rounds_.take(datagram, probe_rounds::time(steady_ns()) - waited);
    }
}

}  // namespace diskhb::sensor
