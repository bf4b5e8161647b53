// SPDX-License-Identifier: BSD-3-Clause
// Decides which work makes a receiver poll hot (doc/design/engine.md, "Hot polling"). A pure state
// machine; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "engine/poll_policy.hpp"
#include "log/work.hpp"

namespace diskhb::engine {

class hot_policy {
  public:
    // After this many reads or writes with traffic in one direction, no answer is expected.
    static constexpr int one_way_max = 16;
    // This many rotations in a row with a multicast show a backlog. Two often occur by chance.
    static constexpr int busy_rotations = 3;
    // Corosync holds an idle token until a node asks for it. A pause of this length counts as that.
    static constexpr std::uint64_t held_ns = 6'000'000;
    // A multicast this soon after that of another node may be an answer, and be answered in turn.
    static constexpr std::uint64_t dialogue_ns = 20'000'000;
    // A reader that finds this much in the logs at once could be overtaken if it slept.
    static constexpr std::uint64_t bulk_bytes = 64 << 10;
    // With a longer idle interval, the token would wait too long: all work is then hot.
    static constexpr std::uint64_t selective_idle_ns_max = 2'000'000;

    explicit hot_policy(const poll_options& poll) noexcept
        : is_selective_(poll.spare_ns > poll.idle_ns && poll.idle_ns <= selective_idle_ns_max) {}

    // The work for which the next on_sent() returns true.
    log::work_set hot_if_sent() const noexcept { return hot_work(one_way_ < one_way_max); }

    // Call before on_sent() or on_read(), with each node's share of the work.
    void on_work_of(format::slot_index sender, log::work_set work, std::uint64_t now_ns) noexcept {
        if ((work & log::work::multicast) == 0) {
            return;
        }
        if (std::exchange(last_sender_, sender) != sender && now_ns < answer_by_ns_) {
            dialogue_until_ns_ = now_ns + dialogue_ns;
        }
        answer_by_ns_ = now_ns + dialogue_ns;
    }

    // Call after a write. Returns whether to poll hot.
    bool on_sent(log::work_set sent, std::uint64_t now_ns) noexcept {
        const bool is_hot = (sent & hot_if_sent()) != 0;
        follow_token(sent, now_ns);
        if ((sent & log::work::other) != 0) {
            one_way_ = std::clamp(one_way_ + 1, 1, one_way_max);
        }
        return is_hot;
    }

    // Call after a poll, which has read log_bytes from the logs. Returns whether to poll hot.
    bool on_read(log::work_set found, std::uint64_t log_bytes, std::uint64_t now_ns) noexcept {
        follow_token(found, now_ns);
        const log::work_set hot =
            log_bytes >= bulk_bytes ? log::work::any : hot_work(one_way_ > -one_way_max);
        if ((found & log::work::other) != 0) {
            one_way_ = std::clamp(one_way_ - 1, -one_way_max, -1);
        }
        return (found & hot) != 0;
    }

  private:
    log::work_set hot_work(bool is_two_way) const noexcept {
        if (!is_selective_) {
            return log::work::any;
        }
        return (is_token_wanted_ ? log::work::totem : 0) | (is_two_way ? log::work::other : 0);
    }

    void follow_token(log::work_set seen, std::uint64_t now_ns) noexcept {
        if ((seen & log::work::totem) != 0) {
            moved_ns_ = now_ns;
        } else if (now_ns > moved_ns_ + held_ns) {
            is_token_wanted_ = true;
        }
        is_rotation_used_ = is_rotation_used_ || (seen & log::work::multicast) != 0;
        if ((seen & log::work::token) != 0) {
            const bool was_used = std::exchange(is_rotation_used_, false);
            used_rotations_ = was_used ? std::min(used_rotations_ + 1, busy_rotations) : 0;
            is_token_wanted_ = used_rotations_ == busy_rotations || now_ns < dialogue_until_ns_;
        }
    }

    bool is_selective_;
    int one_way_ = 0;  // writes (positive) or reads (negative) of work::other in a row
    bool is_rotation_used_ = false;       // there was a multicast since we last received the token
    int used_rotations_ = 0;              // such rotations in a row, before this one
    bool is_token_wanted_ = false;        // a node is probably waiting for the token
    std::uint64_t moved_ns_ = 0;          // when work::totem was last seen
    format::slot_index last_sender_ = 0;  // of a multicast
    std::uint64_t answer_by_ns_ = 0;
    std::uint64_t dialogue_until_ns_ = 0;
};

}  // namespace diskhb::engine
