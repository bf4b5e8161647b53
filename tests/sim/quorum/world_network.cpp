// SPDX-License-Identifier: BSD-3-Clause
// The simulated network: which nodes reach each other, when Corosync detects changes, and where the
// token passes.
#include <algorithm>
#include <string>

#include "world.hpp"

namespace diskhb::quorum_sim {

void world::split_network() {
    const std::uint64_t pieces = random_.between(1, std::min(nodes_, 4U));
    for (unsigned& each : component_) {
        each = static_cast<unsigned>(random_.below(pieces));
    }
    std::string shape;
    for (const unsigned each : component_) {
        shape += static_cast<char>('a' + each);
    }
    trace(0, shape.c_str(), pieces);
    note_membership();
}

// Creates the worst case of a vote that counts for too long: Corosync keeps the ring in which the
// vote was cast, and no daemon withdraws the vote.
void world::hold_part() {
    still_part_ = component_[random_.below(nodes_)];
    still_until_ns_ = clock_.now_ns() + random_.between(500, 8000) * ms;
    for (unsigned node = 0; node < nodes_; ++node) {
        machine& each = *machines_[node];
        if (component_[node] != still_part_ || !each.is_running() || !each.has_daemon()) {
            continue;
        }
        event later;
        later.node = node;
        if (random_.chance(0.7)) {
            each.hang_votes(true);
            each.hang_main(random_.chance(0.5));
            later.kind = event_kind::unhang;
        } else {
            each.kill_daemon(clock_.now_ns());
            later.kind = event_kind::start_daemon;
        }
        schedule(random_.between(100, 8000) * ms, later);
    }
    event later;
    later.kind = event_kind::form_rings;
    schedule(still_until_ns_ - clock_.now_ns() + 1, later);
}

// Call when nodes, or the connections between them, have changed. Corosync detects this after some
// time, which differs between the parts of the network; then new rings form.
void world::note_membership() {
    event later;
    later.kind = event_kind::form_rings;
    schedule(random_.between(token_ns_ / 2, token_ns_ * 3 / 2), later);
    schedule(token_ns_ * 3 / 2 + 1, later);
    update_tokens();
}

// Forms the new rings. Some parts of the network form theirs later than others.
void world::form_rings(unsigned tries) {
    bool is_late = false;
    for (unsigned part = 0; part < nodes_; ++part) {
        if (part == still_part_ && clock_.now_ns() < still_until_ns_) {
            continue;
        }
        if (!is_healed_ && tries < 2 && random_.chance(0.3)) {
            is_late = true;
            continue;
        }
        quorumd::slot_set members;
        bool is_new = false;
        for (unsigned node = 0; node < nodes_; ++node) {
            if (component_[node] == part && machines_[node]->has_corosync()) {
                members.set(static_cast<format::slot_index>(node));
            }
        }
        quorumd::membership_id ring;
        for (unsigned node = 0; node < nodes_; ++node) {
            if (members.test(static_cast<format::slot_index>(node))) {
                is_new = is_new || machines_[node]->members() != members;
                ring.node_id = ring.node_id == 0 ? node + 1 : ring.node_id;
            }
        }
        for (unsigned node = 0; node < nodes_ && !is_new; ++node) {
            for (unsigned other = 0; other < node; ++other) {
                is_new = is_new || (members.test(static_cast<format::slot_index>(node)) &&
                                    members.test(static_cast<format::slot_index>(other)) &&
                                    machines_[node]->ring() != machines_[other]->ring());
            }
        }
        if (!is_new) {
            continue;
        }
        ++result_.rings_formed;
        ring.sequence = ++ring_sequence_;
        event change;
        change.kind = event_kind::change_ring;
        change.ring = ring;
        change.members = members;
        for (unsigned node = 0; node < nodes_; ++node) {
            if (members.test(static_cast<format::slot_index>(node))) {
                change.node = node;
                schedule(random_.below(skew_ns), change);
            }
        }
    }
    if (is_late) {
        event later;
        later.kind = event_kind::form_rings;
        later.tries = tries + 1;
        schedule(random_.between(1, 600) * ms, later);
    }
}

// Whether the token can pass around the ring of this node.
bool world::can_pass_token(unsigned node) const {
    const machine& each = *machines_[node];
    for (unsigned other = 0; other < nodes_; ++other) {
        const machine& next = *machines_[other];
        if (each.members().test(static_cast<format::slot_index>(other)) &&
            (!next.has_corosync() || next.ring() != each.ring() ||
             component_[other] != component_[node])) {
            return false;
        }
    }
    return true;
}

// If a member is gone, the token is lost until Corosync forms another ring. Corosync would not wait
// longer than token_loss_ns. If no ring was formed by then, the network must have let a token
// through, and the token returns.
void world::update_tokens() {
    if (!draws(world_fault::vote_late)) {
        return;
    }
    for (unsigned node = 0; node < nodes_; ++node) {
        machine& each = *machines_[node];
        if (!each.has_corosync() || token_lost_ns_[node] != 0 || can_pass_token(node)) {
            continue;
        }
        token_lost_ns_[node] = clock_.now_ns();
        each.set_token(false, clock_.now_ns());
        event later;
        later.kind = event_kind::token_back;
        later.node = node;
        later.number = clock_.now_ns();
        schedule(common_.token_loss_ns, later);
    }
}

}  // namespace diskhb::quorum_sim
