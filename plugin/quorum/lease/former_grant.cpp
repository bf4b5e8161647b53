// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/former_grant.hpp"

namespace diskhb::quorumd {

bool former_grant::may_go_on(const format::volume_set& volumes) const noexcept {
    return kept_ && volumes == kept_->volumes && context_.majority.reached(shown_) != 0;
}

bool former_grant::show(const volume_was_read& done) noexcept {
    const kept_grant* const kept = get();
    if (kept == nullptr) {
        return true;
    }
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        if (!was_heard(*kept, slot, done.table[slot])) {
            return false;
        }
    }
    const sighting& own = done.table[context_.options.slot];
    if (own.what == sighting::kind::intact && own.stamp.incarnation == kept->incarnation) {
        shown_[done.volume] = 1;
    }
    return true;
}

// Whether `shown` was known to our previous incarnation, or is a block that we have written
// ourselves.
bool former_grant::was_heard(const kept_grant& kept, slot_index slot,
                             const sighting& shown) const noexcept {
    const format::block_stamp& stamp = shown.stamp;
    if (slot == context_.options.slot) {
        // Our own slot may be unreadable because we were writing to it.
        return shown.what == sighting::kind::unreadable ||
               (stamp.incarnation == context_.options.incarnation &&
                stamp.sequence <= chain_.last_sequence()) ||
               (stamp.incarnation == kept.incarnation && stamp.sequence <= kept.sequence);
    }
    const format::quorum_echo& heard = kept.heard[slot];
    return heard.incarnation == 0
               ? shown.what == sighting::kind::empty
               : shown.what == sighting::kind::intact && stamp.incarnation == heard.incarnation &&
                     stamp.sequence <= heard.sequence;
}

}  // namespace diskhb::quorumd
