// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/probe_rounds.hpp"

#include <set>
#include <utility>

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

probe_rounds::probe_rounds(std::function<std::uint64_t()> random)
    : random_(std::move(random)), life_(static_cast<std::uint32_t>(random_()) | 1U) {}

void probe_rounds::set_paths(const std::vector<peer_path>& paths, bool tests_size) {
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
        each.may_rest = path.origin == path_origin::found && ++found > found_awake_most;
    }
}

bool probe_rounds::is_due(const watched& each, bool is_node_in_doubt) const noexcept {
    const network_verdict& verdict = each.judge.verdict();
    if (each.path.origin == path_origin::candidate && !verdict.is_proven) {
        const unsigned period =
            each.round < candidate_eager_probes ? resting_rounds : hopeless_rounds;
        return each.round == 0 || each.is_invited || rounds_ % period == 0;
    }
    return !each.may_rest || is_node_in_doubt || verdict.missed != 0 ||
           verdict.answered < network_judge::steady || rounds_ % resting_rounds == 0;
}

bool probe_rounds::is_upkeep() const noexcept { return rounds_ % upkeep_rounds == 0; }

std::vector<probe_rounds::order> probe_rounds::begin_round(const lookups& host) {
    const bool looks_up_sizes = is_upkeep();
    ++rounds_;
    std::set<std::uint32_t> doubted;
    for (const auto& [address, each] : paths_) {
        if (each.judge.verdict().is_proven && each.judge.verdict().missed != 0) {
            doubted.insert(each.path.node_id);
        }
    }
    std::vector<order> orders;
    orders.reserve(paths_.size());
    for (auto& [address, each] : paths_) {
        if (!is_due(each, doubted.contains(each.path.node_id))) {
            continue;
        }
        each.is_invited = false;
        if (looks_up_sizes) {
            each.large_bytes =
                tests_size_ && each.path.origin != path_origin::candidate && !each.may_rest
                    ? host.datagram_bytes_most(each.path)
                    : 0;
        }
        each.round = each.judge.begin_round({host.is_down_for_knet(each.path), each.large_bytes});
        order next{{false, each.path.source, address, each.first_token + 2 * each.round}};
        if (each.large_bytes != 0 && network_judge::has_large_probe(each.round)) {
            next.large = {false, each.path.source, address, next.small.token + 1};
            next.large_bytes = each.large_bytes;
        }
        orders.push_back(next);
    }
    return orders;
}

void probe_rounds::take_dispatch(const order& sent, const dispatch& how) {
    watched& each = paths_.at(sent.small.target);
    each.sent_at[each.round % rounds_timed] = how.at;
    each.is_unroutable = how.is_unroutable;
    if (how.is_too_large) {
        each.large_bytes = 0;  // our own MTU was lowered, and knet is told that too
    }
}

network_findings probe_rounds::findings() const {
    network_findings all;
    for (const auto& [address, each] : paths_) {
        if (each.path.origin != path_origin::candidate || each.judge.verdict().is_proven) {
            all.emplace_hint(
                all.end(), address,
                network_finding{each.path, each.judge.verdict(), each.is_unroutable, {}});
        }
    }
    return all;
}

bool probe_rounds::knows(const peer_probe& probe) const {
    const auto found = paths_.find(probe.is_reply ? probe.target : probe.source);
    return found != paths_.end() &&
           found->second.path.source == (probe.is_reply ? probe.source : probe.target);
}

std::optional<probe_arrival> probe_rounds::take(const probe_arrival& arrival, time now) {
    const peer_probe& probe = arrival.probe;
    watched& each = paths_.at(probe.is_reply ? probe.target : probe.source);
    if (!probe.is_reply) {
        // Not at each probe, or two nodes whose replies are dropped would never slow down.
        each.is_invited = each.round < candidate_eager_probes;
        const auto held = std::chrono::duration_cast<std::chrono::microseconds>(arrival.waited);
        return probe_arrival{{true, probe.source, probe.target, probe.token},
                             {static_cast<std::uint32_t>(held.count()), life_}};
    }
    const std::uint64_t number = probe.token - each.first_token;
    probe_reply reply{number / 2, number % 2 != 0, {}, arrival.trailer.life};
    if (each.round - reply.round < rounds_timed) {
        reply.round_trip = now - each.sent_at[reply.round % rounds_timed] - arrival.waited -
                           std::chrono::microseconds(arrival.trailer.held_us);
    }
    each.judge.take(reply);
    return std::nullopt;
}

}  // namespace diskhb::ringd
