// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/blame_policy.hpp"

#include <algorithm>

namespace diskhb::paths {

void blame_policy::resume(const blame& former) noexcept {
    if (former.is_cut_off) {
        term_.take_sign(steps_);
    }
}

blame blame_policy::step(const config::path_rules& settings, const blame_input& input) {
    ++steps_;
    const side_ranking ranking(settings, input.views, input.is_drill);
    const side_evidence& own = ranking.of(settings.node_id);
    const side_evidence* const better = ranking.above(own);
    const side_evidence* const worse = better == nullptr ? ranking.below(own) : nullptr;

    blame found{.is_apart = ranking.sides().size() > 1};
    unsigned lost_for = 0;
    if (better != nullptr) {
        found.node_id = settings.node_id;
        found.cause = ranking.shortfall_of(own, *better);
        lost_for = input.lost_for.at(better->heard.front());
    } else if (worse != nullptr) {
        found.node_id = worse->heard.front();
        found.cause = ranking.shortfall_of(*worse, own);
    }
    better_for_ = worse != nullptr ? std::min(better_for_ + 1, hold) : 0;

    const bool is_due = has_waited(better != nullptr, lost_for, input.wait);
    if (is_due || (found.is_apart && worse == nullptr && !term_.is_over(steps_))) {
        term_.take_sign(steps_);
    } else if (better_for_ == hold) {
        term_ = {};  // otherwise the services would have nowhere to go
    }
    found.is_cut_off = !term_.is_over(steps_);
    return found;
}

bool blame_policy::has_waited(bool is_worse, unsigned lost_for, unsigned wait) noexcept {
    if (!is_worse) {
        return false;
    }
    if (worse_for_ == 0 || steps_ - worse_at_ > blink) {
        worse_for_ = 0;
        head_start_ = lost_for;
    }
    worse_at_ = steps_;
    ++worse_for_;
    return worse_for_ >= hold && head_start_ + worse_for_ >= wait;
}

}  // namespace diskhb::paths
