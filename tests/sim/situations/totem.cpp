// SPDX-License-Identifier: BSD-3-Clause
#include "totem.hpp"

#include <utility>

#include "base/assert.hpp"

namespace diskhb::situations {

namespace {

constexpr unsigned retransmits_most = 4;
// Two of the commit token, and two of the recovery.
constexpr unsigned forming_rotations = 4;
constexpr time merge_interval = 400ms;
// A node answers a join message with news at once.
constexpr unsigned join_rounds_most = 4;

}  // namespace

totem::totem(stage& at, knet& links) : at_(at), links_(links) {
    for (unsigned node = 0; node < at.the.nodes; ++node) {
        nodes_[node] = {.state = phase::operational,
                        .members = at.all(),
                        .ring = rings_,
                        .known = at.all(),
                        .deadline = at.now + at.the.token};
    }
    nodes_[0].held = {(forming_rotations + 1) * at.the.nodes,
                      at.now + at.phase(topic::token, 0, hold())};
}

void totem::start(unsigned node) {
    links_.start(node);
    nodes_[node] = {.ring = nodes_[node].ring};
    gather(node);
}

void totem::stop(unsigned node, bool says_so) {
    for (unsigned other = 0; says_so && other < at_.the.nodes; ++other) {
        if (other != node && has(nodes_[other].known, node) && links_.send(node, other)) {
            nodes_[other].failed |= only(node);
            gather(other);
        }
    }
    links_.stop(node);
    nodes_[node] = {.ring = nodes_[node].ring};
}

void totem::step() {
    const unsigned nodes = at_.the.nodes;
    DISKHB_ASSERT(nodes != 0);
    for (unsigned node = 0; node < nodes; ++node) {
        if (runs(node)) {
            follow_deadline(node);
            look_for_others(node);
        }
    }
    // Where not all hear all, whoever speaks first decides who is left out.
    const auto first = static_cast<unsigned>(
        at_.draw(topic::token, static_cast<std::uint64_t>((at_.now - long_ago) / tick)) % nodes);
    has_news_ = true;
    for (unsigned round = 0; round < join_rounds_most && std::exchange(has_news_, false); ++round) {
        for (unsigned node = 0; node < nodes; ++node) {
            send_join((first + node) % nodes);
        }
    }
    // The token goes up by id, so each pass is a rotation.
    for (unsigned pass = 0; pass <= forming_rotations + 1; ++pass) {
        for (unsigned node = 0; node < nodes; ++node) {
            pass_token(node);
        }
    }
}

bool totem::delivers(unsigned node) const {
    for (unsigned other = 0; other < at_.the.nodes; ++other) {
        const processor& each = nodes_[other];
        if ((other == node || has(members(node), other)) &&
            (!runs(other) || each.state != phase::operational || each.ring != nodes_[node].ring ||
             (each.held && each.held->tries != 0))) {
            return false;
        }
    }
    return true;
}

bool totem::passes_token(unsigned node) const {
    const unsigned first = lowest(members(node));
    unsigned from = first;
    for (node_set rest = members(node) & ~only(first); rest != 0; rest &= rest - 1) {
        if (!links_.send(std::exchange(from, lowest(rest)), lowest(rest))) {
            return false;
        }
    }
    return from == first || links_.send(from, first);
}

void totem::follow_deadline(unsigned node) {
    processor& own = nodes_[node];
    if (at_.now < own.deadline) {
        return;
    }
    if (own.state != phase::gather) {
        at_.tell("n{} totem: the token is lost", node + 1);
        gather(node);
    } else if (own.has_consensus()) {
        own.agreed = only(node);  // the commit token has not come
        own.deadline = at_.now + at_.the.token;
    } else {
        own.failed |= own.known & ~own.agreed;
        gather(node);
    }
}

void totem::gather(unsigned node) {
    processor& own = nodes_[node];
    own.state = phase::gather;
    own.known |= only(node);
    own.agreed = only(node);
    own.deadline = at_.now + at_.the.consensus();
    own.held.reset();
    has_news_ = true;
}

void totem::look_for_others(unsigned node) {
    const processor& own = nodes_[node];
    if (own.state != phase::operational || lowest(own.members) != node ||
        (at_.now - own.formed_at) % merge_interval != 0s) {
        return;
    }
    for (unsigned to = 0; to < at_.the.nodes; ++to) {
        processor& other = nodes_[to];
        if (!has(own.members, to) && links_.send(node, to) &&
            (other.state == phase::operational ||
             (other.state == phase::gather && !has(other.known, node)))) {
            other.known |= only(node);
            gather(to);
        }
    }
}

void totem::send_join(unsigned from) {
    if (!runs(from) || nodes_[from].state != phase::gather) {
        return;
    }
    for (unsigned to = 0; to < at_.the.nodes; ++to) {
        if (to != from && links_.send(from, to)) {
            take_join(to, from);
        }
    }
    take_join(from, from);
}

void totem::take_join(unsigned node, unsigned from) {
    processor& own = nodes_[node];
    const processor& join = nodes_[from];
    const bool is_old = join.ring < own.ring;
    if (own.state == phase::operational
            ? has(join.failed, node) || (has(own.members, from) && is_old)
            : own.state == phase::commit && (!has(own.alive(), from) || is_old)) {
        return;
    }
    const bool is_same = join.known == own.known && join.failed == own.failed;
    const bool adds = ((join.known & ~own.known) | (join.failed & ~own.failed)) != 0;
    if (adds && !has(own.failed, from)) {
        own.known |= join.known;
        // Only a member's word counts against others.
        const node_set accused = has(own.members, from) ? join.failed : 0;
        own.failed |= has(join.failed, node) ? only(from) : accused;
        gather(node);
    } else if (own.state != phase::gather) {
        gather(node);
    } else if (is_same) {
        own.agreed |= only(from);
        if (own.has_consensus() && lowest(own.alive()) == node) {
            commit(node, ++rings_);
            own.held = {0, at_.now};
        }
    }
}

void totem::commit(unsigned node, unsigned ring) {
    processor& own = nodes_[node];
    own.state = phase::commit;
    own.ring = ring;
    own.deadline = at_.now + at_.the.token;
}

void totem::install(unsigned node) {
    processor& own = nodes_[node];
    if ((own.members & ~own.alive()) != 0 && at_.now >= 0s) {
        at_.record.parted.try_emplace(name_of(node), at_.now);
    }
    own.state = phase::operational;
    own.members = own.known = own.alive();
    own.failed = 0;
    own.formed_at = at_.now;
    std::string names;
    for (node_set rest = own.members; at_.the.has_trace && rest != 0; rest &= rest - 1) {
        names += " " + name_of(lowest(rest));
    }
    at_.tell("n{} members:{}", node + 1, names);
}

void totem::pass_token(unsigned from) {
    processor& own = nodes_[from];
    if (!own.held || at_.now < own.held->send_at || !runs(from)) {
        return;
    }

    const node_set ring = own.alive();
    const node_set higher = ring & ~(only(from + 1) - 1);
    const unsigned to = lowest(higher != 0 ? higher : ring);
    processor& next = nodes_[to];
    const bool arrives = to == from || links_.send(from, to);
    if (arrives && next.state == phase::gather && next.alive() == ring && next.ring < own.ring &&
        own.held->hops < size_of(ring)) {
        commit(to, own.ring);
    }
    if (!arrives || next.state == phase::gather || next.ring != own.ring) {
        own.held->send_at = at_.now + retransmit() - tick / 2;
        if (++own.held->tries > retransmits_most) {
            own.held->send_at = never;
        }
        return;
    }
    const unsigned hops = std::exchange(own.held, {}).value_or(token()).hops + 1;
    const unsigned rotations = hops / size_of(ring);
    if (next.state == phase::commit && rotations >= forming_rotations) {
        install(to);
    }
    const bool is_idle = rotations > forming_rotations && to == lowest(ring);
    next.held = {hops, is_idle ? at_.now + hold() : at_.now};
    next.deadline = at_.now + at_.the.token;
}

}  // namespace diskhb::situations
