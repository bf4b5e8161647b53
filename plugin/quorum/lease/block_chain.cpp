// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/block_chain.hpp"

#include <algorithm>

namespace diskhb::quorumd {

std::uint64_t block_chain::end_ns() const noexcept {
    return confirmed_ns_ == 0 ? 0 : confirmed_ns_ + context_.times.drop_ns;
}

std::uint64_t block_chain::made_ns(const format::quorum_echo& echo) const noexcept {
    const own_blocks::record* const block =
        echo.incarnation == context_.options.incarnation ? own_.find(echo.sequence) : nullptr;
    return block != nullptr ? block->made_ns : 0;
}

std::uint64_t block_chain::once_made_ns(const format::quorum_echo& echo) const noexcept {
    const bool is_known = echo.incarnation == context_.options.incarnation &&
                          echo.sequence <= last_sequence_ &&
                          last_sequence_ - echo.sequence < made_ns_.size();
    return is_known ? made_ns_[echo.sequence % made_ns_.size()] : 0;
}

void block_chain::set_lone(bool is_lone) noexcept {
    if (!is_lone) {
        lone_from_ = held_until_ns_ = 0;
    } else if (lone_from_ == 0) {
        lone_from_ = next_sequence();
    }
}

bool block_chain::is_fresh_on(const volume_majority& majority) const noexcept {
    const own_blocks::record* const block = own_.find(own_.confirmed_by(majority));
    return block != nullptr && context_.now_ns < block->made_ns + context_.times.drop_ns / 2;
}

block_chain::reading block_chain::show(const volume_was_read& done) {
    const sighting& shown = done.table[context_.options.slot];
    std::uint64_t& torn_since_ns = torn_since_ns_[done.volume];
    if (shown.what == sighting::kind::unreadable) {
        // One of our own writes may have been in progress during this read, and another one during
        // the next read. Ignore an unreadable slot until it has been unreadable for `margin`.
        torn_since_ns = torn_since_ns == 0 ? context_.now_ns : torn_since_ns;
        if (done.issued_ns < torn_since_ns + context_.times.margin_ns) {
            return {};
        }
    } else {
        torn_since_ns = 0;
    }
    // A sequence number higher than any we have used comes from a copy of this process, e.g. in a
    // cloned virtual machine.
    const bool is_ours = shown.what == sighting::kind::intact &&
                         shown.stamp.incarnation == context_.options.incarnation &&
                         shown.stamp.sequence <= last_sequence_;
    reading found;
    found.sequence = is_ours ? shown.stamp.sequence : 0;
    found.has_lost = !own_.show(done.volume, found.sequence, context_.majority);
    if (found.has_lost) {
        held_until_ns_ = 0;
        ++context_.counters.blocks_disappeared;
        context_.events.push_back(lease_event::block_disappeared);
    }
    confirm();
    return found;
}

void block_chain::start_over() {
    own_.start_over();
    held_until_ns_ = 0;
    made_ns_.fill(0);
    torn_since_ns_.fill(0);
    confirm();
}

void block_chain::confirm() noexcept {
    const own_blocks::record* const confirmed = own_.confirmed();
    const std::uint64_t made_ns = confirmed != nullptr ? confirmed->made_ns : 0;
    if (confirmed_ns_ == 0 || made_ns > confirmed_ns_ + context_.times.drop_ns) {
        since_ns_ = made_ns;
    }
    if (made_ns > confirmed_ns_) {
        lag_ns_ = context_.now_ns - made_ns;
    }
    if (confirmed != nullptr && is_lone() && confirmed->sequence >= lone_from_) {
        held_until_ns_ = made_ns + context_.times.hold_ns;
    }
    confirmed_ns_ = made_ns;
}

void block_chain::inherit(const format::quorum_block& former) {
    std::copy_n(former.echoes.begin(), published_.size(), published_.begin());
}

void block_chain::add(format::quorum_block& block, std::span<const neighbour> seen) {
    // Acknowledge only blocks that we had read before we created our newest confirmed block. That
    // block is on a majority of the volumes, so every node that starts a ballot reads it.
    if (const own_blocks::record* const confirmed = own_.confirmed()) {
        published_ = confirmed->heard;
    }
    std::copy(published_.begin(), published_.end(), block.echoes.begin());
    block.sequence = ++last_sequence_;

    const std::uint64_t now_ns = context_.now_ns;
    first_ns_ = first_ns();
    made_ns_[last_sequence_ % made_ns_.size()] = now_ns;
    own_.forget_before(now_ns - std::min(now_ns, 2 * context_.times.drop_ns));
    own_blocks::record& record = own_.add(last_sequence_, now_ns);
    record.heard.resize(seen.size());
    std::transform(seen.begin(), seen.end(), record.heard.begin(),
                   [](const neighbour& each) { return each.heard(); });
}

}  // namespace diskhb::quorumd
