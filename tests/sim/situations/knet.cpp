// SPDX-License-Identifier: BSD-3-Clause
#include "knet.hpp"

#include <algorithm>

namespace diskhb::situations {

namespace {

constexpr time timer_tick = 200ms;
constexpr unsigned pong_count = 2;
// The factor of the timeout after a loss. It falls by one each second.
constexpr time::rep backoff_most = 10;

}  // namespace

knet::knet(stage& at, carrier carry)
    : at_(at),
      carry_(std::move(carry)),
      links_(static_cast<unsigned>(at.the.links.size()) + (at.has_diskhb ? 1 : 0)),
      started_(at.all()) {
    for (unsigned from = 0; from < at.the.nodes; ++from) {
        phases_[from] = at.phase(topic::knet, from, timer_tick);
        for (unsigned to = 0; to < at.the.nodes; ++to) {
            for (unsigned link = 0; link < links_; ++link) {
                const unsigned which = (link + 1) << 8 | from << 4 | to;
                const time first = at.now + at.phase(topic::knet, which, interval_of(link));
                ends_[from][to][link] =
                    at.has_link(link)
                        ? link_end{true, pong_count, first, at.now}
                        : link_end{.ping_at = at.the.changed_at, .lost_at = at.the.changed_at};
            }
        }
    }
}

time knet::interval_of(unsigned link) const {
    return is_ring(link) ? ring_ping_interval : at_.the.token / (2 * pong_count);
}

void knet::start(unsigned node) {
    started_ |= only(node);
    for (auto& to : ends_[node]) {
        to.fill({.ping_at = at_.now, .lost_at = at_.now});
    }
}

void knet::step() {
    for (unsigned from = 0; from < at_.the.nodes; ++from) {
        if (!runs(from) || (at_.now - long_ago) % timer_tick != phases_[from]) {
            continue;
        }
        for (unsigned to = 0; to < at_.the.nodes; ++to) {
            for (unsigned link = 0; to != from && link < links_; ++link) {
                follow(from, to, link);
            }
        }
    }
}

void knet::follow(unsigned from, unsigned to, unsigned link) {
    link_end& end = ends_[from][to][link];
    const bool was_up = end.is_up;
    const time timeout = is_ring(link) ? ring_ping_timeout : at_.the.token / pong_count;
    const auto backoff = std::max<time::rep>(1, backoff_most - (at_.now - end.lost_at) / 1s);
    if (end.answered_at && at_.now - *end.answered_at >= timeout * backoff) {
        end = {.ping_at = end.ping_at, .lost_at = at_.now};
    }
    if (at_.now >= end.ping_at) {
        end.ping_at = at_.now + interval_of(link);
        if (carry_(from, to, link, content::ping) && runs(to) &&
            carry_(to, from, link, content::pong)) {
            end.answered_at = at_.now;
            end.is_up |= end.pongs++ >= pong_count;
        }
    }
    if (end.is_up != was_up) {
        at_.tell("n{} knet: link {} to n{} is {}", from + 1, link, to + 1, was_up ? "down" : "up");
    }
}

std::optional<unsigned> knet::best_link(unsigned from, unsigned to) const {
    for (unsigned link = 0; link < links_; ++link) {
        if (is_up(from, to, link)) {
            return link;
        }
    }
    return std::nullopt;
}

// The receiver drops the data of a node to which it has no link.
bool knet::send(unsigned from, unsigned to) {
    const auto link = best_link(from, to);
    return link && carry_(from, to, *link, content::data) && runs(to) && best_link(to, from);
}

}  // namespace diskhb::situations
