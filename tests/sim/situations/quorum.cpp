// SPDX-License-Identifier: BSD-3-Clause
#include "quorum.hpp"

#include <algorithm>
#include <tuple>

namespace diskhb::situations {

namespace {

// qnetd and its client give each other up after this time, if a heartbeat was just due.
constexpr time qnetd_lapse = 6s;
constexpr time qnetd_decision = 100ms;
// See doc/design/timeouts.md: the brief take, and that of a lone survivor.
constexpr time disk_lapse = 5500ms;
constexpr time survivor_lapse = 30s;
constexpr time disk_decision = 1s;  // settle_ms; doc/design/performance.md has measured it
constexpr time sync_timeout = 30s;

}  // namespace

quorum::quorum(stage& at, const totem& rings)
    : at_(at),
      rings_(rings),
      kind_(at.the.cluster == cluster_kind::tie_breaker && !at.has_diskhb ? cluster_kind::plain
                                                                          : at.the.cluster) {
    nodes_.fill({true, has_arbiter(), true, long_ago, at.now});
}

bool quorum::is_known(unsigned node) const {
    const bool is_survivor =
        nodes_[node].has_vote && at_.runs(node) && size_of(rings_.members(node)) < needed();
    const time lapse = kind_ == cluster_kind::qnetd ? qnetd_lapse
                       : is_survivor                ? survivor_lapse
                                                    : disk_lapse;
    return at_.now - nodes_[node].heard_at < lapse;
}

void quorum::step(const moment& now) {
    if (has_arbiter()) {
        follow_arbiter(now);
    }
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        voter& own = nodes_[node];
        if (!has_arbiter() || at_.now - rings_.formed_at(node) >= sync_timeout) {
            own.synced = rings_.formed_at(node);
        }
        if (!at_.runs(node) || is_syncing(node)) {
            continue;
        }
        own.has_seen_all |= rings_.members(node) == at_.all();
        const bool is_so = size_of(rings_.members(node)) + (own.has_vote ? 1 : 0) >= needed() &&
                           (own.has_seen_all || !is_two_node());
        if (std::exchange(own.is_quorate, is_so) != is_so) {
            at_.tell("n{} {} quorum", node + 1, is_so ? "has" : "lacks");
        }
    }
}

// The arbiter decides once all nodes that it knows of answer, and agree on their memberships.
void quorum::follow_arbiter(const moment& now) {
    const time decision = kind_ == cluster_kind::qnetd ? qnetd_decision : disk_decision;
    node_set known = 0;
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        voter& own = nodes_[node];
        if (has(now.reach_arbiter, node) && rings_.members(node) != 0) {
            own.heard_at = at_.now;
        }
        if (is_known(node)) {
            known |= only(node);
        } else {
            own.has_vote = false;
            own.synced = rings_.formed_at(node);
        }
    }
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        if (!has(known, node)) {
            continue;
        }
        if (nodes_[node].heard_at != at_.now || at_.now - rings_.formed_at(node) < decision) {
            return;
        }
        for (node_set rest = rings_.members(node) & known; rest != 0; rest &= rest - 1) {
            if (rings_.members(lowest(rest)) != rings_.members(node)) {
                return;
            }
        }
    }
    const node_set chosen = winner(known, now.take_over);
    for (node_set rest = known; rest != 0; rest &= rest - 1) {
        const unsigned node = lowest(rest);
        nodes_[node].has_vote = has(chosen, node);
        nodes_[node].synced = rings_.formed_at(node);
    }
}

node_set quorum::winner(node_set known, node_set take_over) const {
    const auto rank = [&](node_set side) {
        const voter& first = nodes_.at(lowest(side & known));
        const bool is_active = first.has_vote && !is_syncing(lowest(side & known));
        const bool claims = kind_ == cluster_kind::tie_breaker && (side & take_over) != 0;
        return std::tuple(size_of(side), size_of(side & known), is_active, claims, first.has_vote,
                          nodes_most - lowest(side));
    };
    node_set best = 0;
    for (node_set rest = known; rest != 0; rest &= rest - 1) {
        const node_set side = rings_.members(lowest(rest));
        if (2 * size_of(side) >= at_.the.nodes && (best == 0 || rank(side) > rank(best))) {
            best = side;
        }
    }
    return best;
}

}  // namespace diskhb::situations
