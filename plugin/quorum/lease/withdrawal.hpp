// SPDX-License-Identifier: BSD-3-Clause
// Determines when a withdrawn vote no longer counts. votequorum accepts a poll without the vote
// immediately, but recounts the votes only after its message about the poll has gone around the
// token ring (exec/votequorum.c: a poll sends a nodeinfo message, and recalculate_quorum runs when
// that message comes back). While the token is lost, the recount is delayed until the next
// membership forms. The device's vote flag and the total number of votes prove nothing, since the
// poll itself changes both. Notifications do not help either, because votequorum sends one only if
// quorum changes. An earlier "yes" that is still in transit sets the flag again.
//
// We therefore send a marker, which is a message to a process group, after the poll has been
// answered. Corosync sends a node's messages in the order in which it received them,
// regardless of the service (exec/totemsrp.c, new_message_queue). Once the marker has come
// back, all polls before it have been counted.
//
// A pure state machine, step(input, now) -> actions. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "plugin/quorum/lease/poll_plan.hpp"

namespace diskhb::quorumd {

// The number of a marker that proves no withdrawal; those of `withdrawal` start at 1.
inline constexpr std::uint64_t plain_marker = 0;

struct withdrawal_options {
    std::uint64_t retry_ns = 0;  // delay before retrying a marker message that Corosync rejected
    // Delay before resending a marker, since Corosync may drop a marker when its sync phase begins.
    std::uint64_t resend_ns = 0;
};

// The requested marker message has been handed to Corosync.
struct marker_was_sent {
    std::uint64_t number = 0;
};
// Corosync has delivered one of our marker messages back to us. is_vote_set: whether the device's
// vote flag, read after that, is set.
struct marker_has_returned {
    std::uint64_t number = 0;
    bool is_vote_set = false;
};
// The device's vote flag was read from votequorum, independently of any marker message.
struct vote_flag_was_seen {
    bool is_vote_set = false;
};
using withdrawal_input = std::variant<time_has_passed, poll_was_answered, marker_was_sent,
                                      marker_has_returned, vote_flag_was_seen>;

struct withdrawal_actions {
    std::optional<std::uint64_t> send;  // send a marker with this number, see marker_was_sent
    // Immediately poll votequorum again without the vote: it has just applied an earlier "yes".
    bool poll_again = false;
    // No "yes" from the order with this generation, or from an earlier one, counts any longer.
    std::optional<std::uint64_t> in_force;
    std::uint64_t wake_ns = 0;  // call step() again no later than this
};

class withdrawal {
  public:
    explicit withdrawal(const withdrawal_options& options) : options_(options) {}

    // `now_ns` must never go backwards.
    withdrawal_actions step(const withdrawal_input& input, std::uint64_t now_ns);

  private:
    // idle: the last accepted poll included the vote, or there was no poll. unproven: no marker has
    // come back since the first poll without the vote. proven: the vote no longer counts.
    // repolling: an earlier "yes" has arrived, and another poll without the vote must follow.
    enum class phase { idle, unproven, proven, repolling };

    void take(const time_has_passed&, std::uint64_t) {}
    void take(const poll_was_answered& answer, std::uint64_t now_ns);
    void take(const marker_was_sent& sent, std::uint64_t now_ns);
    void take(const marker_has_returned& back, std::uint64_t now_ns);
    void take(const vote_flag_was_seen& seen, std::uint64_t now_ns);
    void begin_proof(std::uint64_t now_ns);
    void poll_again();

    withdrawal_options options_;
    withdrawal_actions actions_;
    phase phase_ = phase::idle;
    std::uint64_t generation_ = 0;    // the newest vote_order that votequorum has accepted
    std::uint64_t number_ = 0;        // number of the newest CPG marker message
    std::uint64_t first_number_ = 0;  // number of the first marker sent after our "no" poll
    std::uint64_t due_ns_ = 0;        // when to send the next marker
};

}  // namespace diskhb::quorumd
