// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/network_watch.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/clock.hpp"

namespace diskhb::ringd {

namespace {

constexpr unsigned upkeep_rounds = 10;
constexpr unsigned resting_rounds = 10;
// A candidate that stays silent is probably a private subnet of each host.
constexpr unsigned candidate_eager_probes = 30;
constexpr unsigned hopeless_rounds = 100;

bool has_same_ends(peer_path one, const peer_path& other) {
    one.origin = other.origin;
    return one == other;
}

}  // namespace

network_watch::network_watch(boost::asio::io_context& loop, firewall_listener on_firewall_test)
    : loop_(loop),
      on_firewall_test_(std::move(on_firewall_test)),
      life_(static_cast<std::uint32_t>(random_incarnation()) | 1U) {}

network_watch::~network_watch() {
    for (const auto& [address, socket] : sockets_) {
        socket->close();
    }
}

void network_watch::set_paths(const std::vector<peer_path>& paths, std::uint16_t port,
                              bool tests_size) {
    port_ = port;
    tests_size_ = tests_size;
    auto former = std::exchange(paths_, {});
    unsigned found = 0;
    for (const auto& path : paths) {
        const auto kept = former.find(path.address);
        watched& each = paths_[path.address];
        each = kept != former.end() && has_same_ends(kept->second.path, path)
                   ? kept->second
                   : watched{.path = path, .first_token = random_incarnation() >> 2};
        each.path = path;
        each.may_rest = path.origin == path_origin::found && ++found > found_awake_most;
    }
    keep_sockets();
}

bool network_watch::is_due(const watched& each, bool is_node_in_doubt) const noexcept {
    const network_verdict& verdict = each.judge.verdict();
    if (each.path.origin == path_origin::candidate && !verdict.is_proven) {
        const unsigned period =
            each.round < candidate_eager_probes ? resting_rounds : hopeless_rounds;
        return each.round == 0 || each.is_invited || rounds_ % period == 0;
    }
    return !each.may_rest || is_node_in_doubt || verdict.missed != 0 ||
           verdict.answered < network_judge::steady || rounds_ % resting_rounds == 0;
}

void network_watch::probe(const std::function<bool(const peer_path&)>& is_down_for_knet) {
    const bool is_upkeep = rounds_++ % upkeep_rounds == 0;
    if (is_upkeep) {
        keep_sockets();
    }
    std::set<std::uint32_t> doubted;
    for (const auto& [address, each] : paths_) {
        if (each.judge.verdict().is_proven && each.judge.verdict().missed != 0) {
            doubted.insert(each.path.node_id);
        }
    }
    for (auto& [address, each] : paths_) {
        if (!is_due(each, doubted.contains(each.path.node_id))) {
            continue;
        }
        each.is_invited = false;
        probe_socket& socket = *sockets_.at(each.path.source);
        if (is_upkeep) {
            each.large_bytes =
                tests_size_ && each.path.origin != path_origin::candidate && !each.may_rest
                    ? socket.datagram_bytes_most(address)
                    : 0;
        }
        each.round = each.judge.begin_round({is_down_for_knet(each.path), each.large_bytes});
        peer_probe probe{false, each.path.source, address, each.first_token + 2 * each.round};
        each.sent_ns[each.round % rounds_timed] = steady_ns();
        each.is_unroutable =
            socket.send(probe, {}, probe_datagram_bytes) == boost::asio::error::network_unreachable;
        if (each.large_bytes != 0 && network_judge::has_large_probe(each.round)) {
            ++probe.token;
            if (socket.send(probe, {}, each.large_bytes) == boost::asio::error::message_size) {
                each.large_bytes = 0;  // our own MTU was lowered, and knet is told that too
            }
        }
    }
}

network_findings network_watch::findings() const {
    network_findings all;
    for (const auto& [address, each] : paths_) {
        if (each.path.origin == path_origin::candidate && !each.judge.verdict().is_proven) {
            continue;
        }
        const auto error = socket_errors_.find(each.path.source);
        all[address] = {each.path, each.judge.verdict(), each.is_unroutable,
                        error == socket_errors_.end() ? std::string() : error->second};
    }
    return all;
}

// A socket that cannot be opened does not end the daemon: its addresses stay unproven.
void network_watch::keep_sockets() {
    auto former = std::exchange(sockets_, {});
    for (const auto& [address, each] : paths_) {
        const net::ip_address& source = each.path.source;
        if (auto kept = former.extract(source)) {
            sockets_.insert(std::move(kept));
        } else if (!sockets_.contains(source)) {
            sockets_[source] = std::make_shared<probe_socket>(
                loop_, source, port_, [this](const probe_arrival& arrival) { take(arrival); });
        }
    }
    for (const auto& [address, socket] : former) {
        socket->close();
    }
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
    const peer_probe& probe = arrival.probe;
    const auto found = paths_.find(probe.is_reply ? probe.target : probe.source);
    const net::ip_address& own = probe.is_reply ? probe.source : probe.target;
    if (found == paths_.end() || found->second.path.source != own) {
        return;
    }
    watched& each = found->second;
    if (probe.tests_firewalls()) {
        on_firewall_test_(probe);
    } else if (!probe.is_reply) {
        // Not at each probe, or two nodes whose replies are dropped would never slow down.
        each.is_invited = each.round < candidate_eager_probes;
        const auto held = std::chrono::duration_cast<std::chrono::microseconds>(arrival.waited);
        (void)sockets_.at(own)->send({true, probe.source, probe.target, probe.token},
                                     {static_cast<std::uint32_t>(held.count()), life_},
                                     arrival.trailer ? probe_datagram_bytes : peer_probe_bytes);
    } else {
        const probe_trailer trailer = arrival.trailer.value_or(probe_trailer());
        const std::uint64_t number = probe.token - each.first_token;
        probe_reply reply{number / 2, number % 2 != 0, {}, trailer.life};
        if (each.round - reply.round < rounds_timed) {
            reply.round_trip =
                std::chrono::nanoseconds(steady_ns() - each.sent_ns[reply.round % rounds_timed]) -
                arrival.waited - std::chrono::microseconds(trailer.held_us);
        }
        each.judge.take(reply);
    }
}

}  // namespace diskhb::ringd
