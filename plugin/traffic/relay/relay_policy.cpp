// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_policy.hpp"

#include <algorithm>

namespace diskhb::traffic {
namespace {

// When a switch fails, all nodes ask.
constexpr std::size_t asked_at_once = 3;
// Blind announcements would use the budget that those after the first answer need.
constexpr std::chrono::milliseconds first_answer_time{600};

}  // namespace

void relay_policy::take_offer(std::uint32_t node_id, relay_offer offer, time now) {
    offers_[node_id] = {offer, now + relay_lifetime};
}

relay_offer relay_policy::offer_of(std::uint32_t node_id, time now) const {
    const auto found = offers_.find(node_id);
    return found != offers_.end() && now < found->second.second ? found->second.first
                                                                : relay_offer::none;
}

relay_policy::choice relay_policy::choose(sensor::port_verdict verdict,
                                          const std::vector<std::uint32_t>& candidates,
                                          time now) const {
    if (!is_lost(verdict)) {
        return {paths::relay_reason::nic_not_lost};
    }
    if (candidates.empty()) {
        return {paths::relay_reason::no_candidate};
    }
    const auto needed =
        verdict == sensor::port_verdict::no_carrier ? relay_offer::carrier : relay_offer::gateway;
    // A neighbour that was just chosen may not have heard its gateway yet.
    const std::uint32_t best = std::ranges::max(candidates, {}, [&](std::uint32_t each) {
        const bool is_kept = each == neighbour_ && offer_of(each, now) >= needed;
        return std::tuple(is_kept && now - chosen_at_ < relay_lifetime, offer_of(each, now),
                          is_kept);
    });
    if (offer_of(best, now) < needed) {
        return {paths::relay_reason::no_fitting_offer};
    }
    return {paths::relay_reason::best_offer, best};
}

relay_policy::action relay_policy::step(sensor::port_verdict verdict,
                                        const std::vector<std::uint32_t>& candidates, time now) {
    const choice chosen = choose(verdict, candidates, now);
    const std::uint32_t former = std::exchange(neighbour_, chosen.neighbour);
    if (former != neighbour_) {
        chosen_at_ = now;
    }
    action next{.to_ask = {former, neighbour_}, .reason = chosen.reason};
    next.to_ask.erase(0);
    if (is_lost(verdict) && offer_of(neighbour_, now) != relay_offer::gateway) {
        for (std::size_t count = 0; count < std::min(asked_at_once, candidates.size()); ++count) {
            next.to_ask.insert(candidates[turn_++ % candidates.size()]);
        }
    }
    if (neighbour_ != 0 || (is_lost(verdict) && owes_announcement())) {
        debt_ = debt::open;
        lost_at_ = now;
    } else if (verdict == sensor::port_verdict::works) {
        next.announces = std::exchange(debt_, debt::none) != debt::none;
    } else if (debt_ == debt::open && now - lost_at_ >= first_answer_time) {
        next.announces = true;  // nobody may be left to answer
        debt_ = debt::paid_blindly;
    }
    return next;
}

}  // namespace diskhb::traffic
