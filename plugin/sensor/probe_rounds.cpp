// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/probe_rounds.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace diskhb::sensor {

namespace {

constexpr unsigned upkeep_rounds = 10;
constexpr unsigned resting_rounds = 10;
// A candidate that stays silent is probably a private subnet of each host.
constexpr unsigned candidate_eager_probes = 30;
constexpr unsigned hopeless_rounds = 100;

bool has_same_ends(ringd::peer_path one, const ringd::peer_path& other) {
    one.origin = other.origin;
    return one == other;
}

}  // namespace

probe_rounds::probe_rounds(std::function<std::uint64_t()> random)
    : random_(std::move(random)), life_(static_cast<std::uint32_t>(random_()) | 1U) {}

void probe_rounds::set_paths(const std::vector<ringd::peer_path>& paths, bool tests_size) {
    tests_size_ = tests_size;
    auto former = std::exchange(paths_, {});
    unsigned found = 0;
    for (const auto& path : paths) {
        const auto kept = former.find(path.address);
        watched& each = paths_[path.address];
        each = kept != former.end() && has_same_ends(kept->second.path, path)
                   ? kept->second
                   : watched{.path = path, .first_token = random_() >> 2};
        each.path = path;
        each.may_rest = path.origin == ringd::path_origin::found && ++found > found_awake_most;
    }
}

bool probe_rounds::is_due(const watched& each, bool is_node_in_doubt) const noexcept {
    const network_verdict& verdict = each.judge.verdict();
    if (each.path.origin == ringd::path_origin::candidate && !verdict.is_proven) {
        const unsigned period =
            each.round < candidate_eager_probes ? resting_rounds : hopeless_rounds;
        return each.round == 0 || each.is_invited || rounds_ % period == 0;
    }
    return !each.may_rest || is_node_in_doubt || verdict.missed != 0 ||
           verdict.answered < network_judge::steady || rounds_ % resting_rounds == 0;
}

bool probe_rounds::is_upkeep() const noexcept { return rounds_ % upkeep_rounds == 0; }

void probe_rounds::begin_round(const surroundings& host) {
    const bool looks_up_sizes = is_upkeep();
    ++rounds_;
    std::set<std::uint32_t> doubted;
    for (const auto& [address, each] : paths_) {
        if (each.judge.verdict().is_proven && each.judge.verdict().missed != 0) {
            doubted.insert(each.path.node_id);
        }
    }
    for (auto& [address, each] : paths_) {
        if (!is_due(each, doubted.contains(each.path.node_id))) {
            answer(each, false, host);
            continue;
        }
        each.is_invited = false;
        if (looks_up_sizes) {
            each.large_bytes =
                tests_size_ && each.path.origin != ringd::path_origin::candidate && !each.may_rest
                    ? host.datagram_bytes_most(each.path)
                    : 0;
        }
        probe(each, host);
    }
}

// Returns the answers that the next probe carries: the latest, since the judge takes them in order.
std::array<probe_answer, 2> probe_rounds::answer(watched& each, bool has_probe,
                                                 const surroundings& host) const {
    std::array<probe_answer, 2> riding{};
    std::size_t count = 0;
    std::size_t left = each.owed.size();
    for (const owed_answer& owed : each.owed) {
        const auto held = std::clamp<time>(host.now() - owed.arrived_at, {}, std::chrono::hours(1));
        const auto held_us = static_cast<std::uint32_t>(held / std::chrono::microseconds(1));
        if (left-- <= riding.size() && has_probe) {
            riding.at(count++) = {owed.token, held_us};
        } else {
            const ringd::peer_probe reply{true, each.path.address, each.path.source, owed.token};
            host.send(each.path, {reply, held_us, life_}, 0);
        }
    }
    each.owed.clear();
    return riding;
}

void probe_rounds::probe(watched& each, const surroundings& host) const {
    const ringd::peer_path& path = each.path;
    each.round = each.judge.begin_round({host.is_down_for_knet(path), each.large_bytes});
    const std::uint64_t token = each.first_token + 2 * each.round;
    const size_test test = each.judge.size_test_due();
    const probe_datagram small{
        {false, path.source, path.address, token}, 0, life_, answer(each, true, host)};
    each.sent_at[each.round % rounds_timed] = host.now();
    dispatch how = host.send(path, small, test == size_test::padded ? each.large_bytes : 0);
    each.is_unroutable = how == dispatch::unroutable;
    if (test == size_test::separate) {
        how = host.send(path, {{false, path.source, path.address, token + 1}, 0, life_},
                        each.large_bytes);
    } else if (how == dispatch::too_large) {
        host.send(path, small, 0);
    }
    if (how == dispatch::too_large) {
        each.large_bytes = 0;  // our own MTU was lowered, and knet is told that too
    }
}

network_findings probe_rounds::findings() const {
    network_findings all;
    for (const auto& [address, each] : paths_) {
        if (each.path.origin != ringd::path_origin::candidate || each.judge.verdict().is_proven) {
            all.emplace_hint(
                all.end(), address,
                network_finding{each.path, each.judge.verdict(), each.is_unroutable, {}});
        }
    }
    return all;
}

bool probe_rounds::knows(const ringd::peer_probe& probe) const {
    const auto found = paths_.find(probe.is_reply ? probe.target : probe.source);
    return found != paths_.end() &&
           found->second.path.source == (probe.is_reply ? probe.source : probe.target);
}

void probe_rounds::take(const probe_datagram& datagram, time arrived_at) {
    const ringd::peer_probe& probe = datagram.probe;
    watched& each = paths_.at(probe.is_reply ? probe.target : probe.source);
    if (probe.is_reply) {
        return take_answer(each, {probe.token, datagram.held_us}, datagram.life, arrived_at);
    }
    // Not at each probe, or two nodes whose replies are dropped would never slow down.
    each.is_invited = each.round < candidate_eager_probes;
    each.owed.push_back({probe.token, arrived_at});
    for (const probe_answer& riding : datagram.answers) {
        if (riding.token != 0) {
            take_answer(each, riding, datagram.life, arrived_at);
        }
    }
}

void probe_rounds::take_answer(watched& each, const probe_answer& answer, std::uint32_t life,
                               time arrived_at) {
    const std::uint64_t number = answer.token - each.first_token;
    probe_reply reply{number / 2, number % 2 != 0, {}, life};
    if (each.round - reply.round < rounds_timed) {
        reply.round_trip = arrived_at - each.sent_at[reply.round % rounds_timed] -
                           std::chrono::microseconds(answer.held_us);
    }
    each.judge.take(reply);
}

}  // namespace diskhb::sensor
