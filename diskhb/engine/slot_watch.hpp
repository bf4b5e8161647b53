// SPDX-License-Identifier: BSD-3-Clause
// Detects whether another daemon is using our slot, both before and after we join. A pure state
// machine; its input is our slot's block from each table read.
//
// Another daemon is using the slot if the block changes. A damaged or foreign block proves neither
// that the slot is free nor that it is taken. In this case, the slot counts as free once the block
// has not changed for some time.
#pragma once

#include <cstdint>

#include "format/envelope.hpp"
#include "log/sequence.hpp"

namespace diskhb::engine {

enum class slot_state {
    watching,  // not known yet whether the slot is free
    free,      // no daemon is writing to the slot: we may join
    taken,     // another daemon is writing to the slot
};

class slot_watch {
  public:
    // A slot that does not change for watch_ns is considered free.
    explicit slot_watch(std::uint64_t watch_ns) noexcept : watch_ns_(watch_ns) {}

    // Call before joining. `vacant` means that the block is intact with the state
    // `stopped`, or was never written.
    slot_state before_join(const format::block_stamp& stamp, bool vacant,
                           std::uint64_t now_ns) noexcept {
        if (!has_seen_) {
            has_seen_ = true;
            last_ = stamp;
            since_ns_ = now_ns;
            return state_ = vacant ? slot_state::free : slot_state::watching;
        }
        if (stamp != last_) {
            last_ = stamp;
            since_ns_ = now_ns;
            const bool is_ours = ended_ != 0 && stamp.incarnation == ended_;
            return state_ = is_ours ? slot_state::watching : slot_state::taken;
        }
        if (vacant || now_ns - since_ns_ >= watch_ns_) {
            return state_ = slot_state::free;
        }
        return state_;
    }

    // Call after joining as incarnation `ours`. The slot is taken if a block of another incarnation
    // is followed by a newer block of that incarnation. A block that is not followed by a newer one
    // was written before our first block, or is an old copy restored by the device.
    slot_state after_join(const format::block_stamp& stamp, std::uint64_t ours) noexcept {
        if (stamp.incarnation == ours || stamp.incarnation == 0) {
            return state_;
        }
        if (has_seen_ && last_.incarnation == stamp.incarnation &&
            log::before(last_.sequence, stamp.sequence)) {
            state_ = slot_state::taken;
        }
        has_seen_ = true;
        last_ = stamp;
        return state_;
    }

    // Call when our incarnation has ended. Its last block may still be on its way to the device.
    void leave(std::uint64_t ended) noexcept {
        ended_ = ended;
        reset();
    }

    // Discards all observations and starts watching again.
    void reset() noexcept {
        has_seen_ = false;
        state_ = slot_state::watching;
    }
    slot_state state() const noexcept { return state_; }

  private:
    std::uint64_t watch_ns_;
    std::uint64_t since_ns_ = 0;
    std::uint64_t ended_ = 0;  // our previous incarnation; 0 if none
    bool has_seen_ = false;
    format::block_stamp last_;
    slot_state state_ = slot_state::watching;
};

}  // namespace diskhb::engine
