// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/gate.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace diskhb::paths {
namespace {

// Just before Corosync can drop the node. An idle token may be a fifth of its timeout old.
gate::time parting_after(const config::path_rules& settings) noexcept {
    return settings.consensus + settings.token * 4 / 5 - gate::loss_after;
}

}  // namespace

void gate::step(const config::path_rules& settings, peer_case is, closing_cause cause,
                time passed) {
    using enum peer_case;
    if (state_ == gate_state::closed) {
        for_ = is == reached ? for_ + passed : time{0};
        if (for_ >= sound_after) {
            *this = {};
        }
    } else if (is == closes) {
        close(cause);
    } else if (is == arrives) {
        *this = {};
        state_ = gate_state::absent;
    } else if (is == reached || is == joined || is == proven || is == unranked) {
        open(is, passed);
    } else {
        shut(settings, is, cause, passed);
    }
    DISKHB_ASSERT((state_ >= gate_state::held) == (cause_.reason != closing_reason::none));
    DISKHB_ASSERT(state_ != gate_state::open || (is != unproven && is != closes));
    DISKHB_ASSERT(!is_waiting() || for_ < parting_after(settings));
}

std::optional<gate::time> gate::opens_in() const noexcept {
    const bool is_counting = state_ == gate_state::closed && for_ != time{0};
    return is_counting ? std::optional(sound_after - for_) : std::nullopt;
}

// Each opening renews Corosync's token, so there is only one until all has been steady.
void gate::open(peer_case is, time passed) {
    if (is_waiting() && has_opened_again_) {
        return close(cause_);
    }
    if (state_ != gate_state::open) {
        has_opened_again_ = waits_ >= again_after;
        for_ = {};
    }
    state_ = gate_state::open;
    cause_ = {};
    for_ = std::min<time>(for_ + passed, sound_after);
    has_opened_again_ &= for_ < sound_after;
    waits_ = std::clamp<time>(waits_ - passed / forgiven_part, {}, again_after);
    carried_for_ =
        is == peer_case::reached ? time{0} : std::min<time>(carried_for_ + passed, proof_holds);
}

void gate::shut(const config::path_rules& settings, peer_case is, closing_cause cause,
                time passed) {
    // A stall of the volume ends no proof, and a death is no split.
    const bool is_unheard = is == peer_case::unheard;
    if (is_unheard && (state_ == gate_state::absent || (!is_waiting() && has_carried()))) {
        return;
    }
    if (is_waiting()) {
        for_ += passed;
        waits_ += is_unheard ? time{0} : passed;
    } else {
        state_ = gate_state::held;
        for_ = {};
    }
    // The end of a fault must not hide what it was. But at its begin, `peers` needs a moment.
    const bool is_passing =
        cause_.reason == closing_reason::no_evidence ||
        (cause_.reason == closing_reason::uncarried_subnet && state_ == gate_state::held);
    if (cause.reason != closing_reason::no_evidence || cause_.reason == closing_reason::none ||
        (is_passing && !is_unheard)) {
        cause_ = cause;
    }
    if (!is_unheard && for_ >= news_after) {
        state_ = gate_state::suspended;
    }
    const bool is_over = for_ >= parting_after(settings);
    if (is_over && state_ == gate_state::held) {
        *this = {};
        state_ = gate_state::absent;
    } else if (state_ == gate_state::suspended && (is_over || has_opened_again_)) {
        close(cause_);
    }
}

void gate::close(closing_cause cause) { *this = gate(cause); }

}  // namespace diskhb::paths
