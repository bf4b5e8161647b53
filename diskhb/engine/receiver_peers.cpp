// SPDX-License-Identifier: BSD-3-Clause
// The receiver's set of peers: changes of the set and of their slots, and reports of their state.
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "engine/receiver.hpp"
#include "format/features.hpp"
#include "log/sequence.hpp"

namespace diskhb::engine {

void receiver::set_peers(std::vector<slotted_node> peers) {
    const std::lock_guard guard(lock_);
    new_peers_ = std::move(peers);
    has_new_peers_.store(true, std::memory_order_release);  // pairs with the exchange in step()
}

void receiver::take_new_peers() {
    std::vector<format::slot_index> left;
    {
        const std::lock_guard guard(lock_);
        if (!new_peers_) {
            return;  // an earlier step has already applied the latest set of peers
        }
        auto added = *std::exchange(new_peers_, std::nullopt);
        peers_.remove_if([&](const peer_entry& each) {
            const bool stays =
                std::erase(added, slotted_node{each.published.node_id, each.slot}) != 0;
            if (!stays) {
                left.push_back(each.slot);
            }
            return !stays;
        });
        for (const slotted_node& node : added) {
            DISKHB_ASSERT(node.slot < options_.geometry.slots && node.slot != own_slot_);
            peers_.emplace_back(options_, node, sealer_, *counts_);
            peers_.back().reader.forget_before(heeded_floor_ns_);
        }
    }
    for (const format::slot_index slot : left) {
        board_->set(slot, {});
    }
    next_peer_ = 0;
    update_slots();
    const std::size_t held_bytes = log_buffer_ ? log_buffer_->size() : 0;
    const std::size_t needed_bytes =
        std::min(std::size_t{longest_reads_most} * log::longest_batch_bytes(options_.geometry),
                 peers_.size() * options_.read_bytes);
    if (needed_bytes > held_bytes) {
        log_buffer_ = std::make_unique<device::aligned_buffer>(needed_bytes);
    }
    has_peers_.store(!peers_.empty(), std::memory_order_relaxed);
    memory_bytes_.store(table_.size() + std::max(held_bytes, needed_bytes),
                        std::memory_order_relaxed);
}

// Evaluates the node ids in the table read that has just completed. Returns a loss if our slot has
// been given to another node.
std::optional<volume_loss> receiver::check_slots() noexcept {
    if (options_.proof == nullptr) {
        return std::nullopt;
    }
    const auto& geometry = options_.geometry;
    const auto own = block_of(own_slot_);
    if (format::peek_stamp(own).incarnation != incarnation_.load(std::memory_order_relaxed)) {
        if (auto loss = check_own_block(own, geometry, sealer_, options_.own.node_id, own_slot_)) {
            options_.proof->revoke();
            return loss;
        }
    }
    if (is_scan_) {
        const format::slot_map before = slots_;
        slots_.note_table(table_.span().subspan(geometry.table_offset(), geometry.table_bytes()),
                          format::block_kind::table, geometry, sealer_);
        if (slots_ != before) {
            observer_->on_slots(slots_);
        }
    }
    return std::nullopt;
}

std::uint64_t receiver::unread_by(const peer_entry& peer, std::uint64_t our_end) noexcept {
    const bool is_behind =
        peer.published.acknowledges_us && log::before(peer.read_of_ours, our_end);
    return is_behind ? our_end - peer.read_of_ours : 0;
}

template <class Value>
std::uint64_t receiver::value_of(std::uint32_t node_id, Value&& value) const noexcept {
    const std::lock_guard guard(lock_);
    const auto found = std::find_if(peers_.begin(), peers_.end(), [&](const auto& each) {
        return each.published.node_id == node_id;
    });
    return found == peers_.end() ? 0 : value(*found);
}

std::uint64_t receiver::unread_by(std::uint32_t node_id, std::uint64_t our_end) const noexcept {
    return value_of(node_id, [&](const auto& peer) { return unread_by(peer, our_end); });
}

// A peer that has died, or whose volume stalls, must not hold up the streams between the others.
std::optional<std::uint64_t> receiver::unread_beside(std::uint32_t node_id, std::uint64_t our_end,
                                                     std::uint64_t now_ns) const noexcept {
    constexpr std::uint64_t reading_ns = 500'000'000;
    const std::lock_guard guard(lock_);
    std::optional<std::uint64_t> most;
    for (const peer_entry& each : peers_) {
        if (each.published.node_id != node_id && each.echoed_beat != 0 &&
            now_ns < each.echo_ns + reading_ns) {
            most = std::max(most.value_or(0), unread_by(each, our_end));
        }
    }
    return most;
}

// A silent peer that has seen us may only stall. Any other block may be of a run that ended long
// ago.
bool receiver::may_be_running(std::uint32_t node_id) const noexcept {
    return value_of(node_id, [](const peer_entry& peer) -> std::uint64_t {
               const peer_status& seen = peer.published;
               return seen.state == peer_state::alive ||
                      (seen.acknowledges_us && seen.state != peer_state::stopped);
           }) != 0;
}

std::uint64_t receiver::features_of(std::uint32_t node_id) const noexcept {
    return value_of(node_id, [](const auto& peer) {
        return peer.published.program_version == 0 ? 0 : peer.published.features;
    });
}

peer_status receiver::status_of(const peer_entry& peer, std::uint64_t now_ns,
                                std::uint64_t our_end) const {
    const std::uint64_t table_seen_ns = table_seen_ns_.load(std::memory_order_relaxed);
    const std::uint64_t unread_ns = now_ns - std::min(now_ns, table_seen_ns);
    const auto since = [&](std::uint64_t at_ns) {
        return at_ns == 0 ? 0 : now_ns - std::min(now_ns, at_ns);
    };
    const auto duration = [](std::uint64_t value) { return std::chrono::nanoseconds(value); };
    peer_status copy = peer.published;
    copy.state = log::state_unread(copy.state, unread_ns, options_.peer_timeout_ns);
    copy.unread_by_peer = unread_by(peer, our_end);
    copy.heard_ago = duration(since(peer.heard_ns));
    if (peer.timely_ns != 0) {
        copy.timely_ago = duration(since(peer.timely_ns));
    }
    copy.hears_us = copy.state == peer_state::alive && copy.acknowledges_us &&
                    since(peer.echo_ns) < options_.peer_timeout_ns;
    if (copy.state == peer_state::alive && peer.deadline.is_late(now_ns)) {
        copy.state = peer_state::late;
    }
    copy.lag_p50 = duration(peer.deadline.lag().percentile_ns(0.5));
    copy.lag_p99 = duration(peer.deadline.lag().percentile_ns(0.99));
    copy.lag_most = duration(peer.deadline.lag_most_ns());
    copy.lag_recent_most = duration(peer.deadline.lag().most_ns());
    copy.deadline_breaches = peer.deadline.breaches(now_ns);
    copy.deadline_bursts = peer.deadline.bursts(now_ns);
    return copy;
}

std::vector<peer_status> receiver::peers(std::uint64_t now_ns, std::uint64_t our_end) const {
    std::vector<peer_status> copies;
    // Allocate before taking the lock, which the flusher's thread needs too.
    copies.reserve(options_.geometry.slots);
    const std::lock_guard guard(lock_);
    for (const auto& each : peers_) {
        copies.push_back(status_of(each, now_ns, our_end));
    }
    return copies;
}

std::uint64_t receiver::usable_features(std::uint64_t own) const noexcept {
    const std::lock_guard guard(lock_);
    for (const auto& each : peers_) {
        const format::feature_voice voice{each.published.node_id, is_living(each.published.state),
                                          each.published.program_version, each.published.features};
        own = format::usable_features(own, {&voice, 1});
    }
    return own;
}

}  // namespace diskhb::engine
