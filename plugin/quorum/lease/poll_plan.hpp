// SPDX-License-Identifier: BSD-3-Clause
// Decides when to poll votequorum, and with which vote. Follows the orders of the lease. If no
// order arrives in time, polls without the vote. A pure state machine, step(input, now) -> actions.
// Not thread-safe.
//
// Polls include the vote only until it expires. The thread that calls step() then withdraws the
// vote without involving the lease. A poll must name the current membership; votequorum rejects
// polls for other memberships without side effects (exec/votequorum.c). A "no" for the current
// membership is always safe.
//
// Other nodes learn of a device only from its polls. A device that is not alive yet is therefore
// announced: it polls without the vote until the first order. The first vote waits for
// is_announced() (doc/design/quorum.md, "The same volumes on every node").
//
// A change from "no" to "yes" makes votequorum send a message. While the token is lost, totem keeps
// that message until after the next sync phase, and votequorum counts it in the new membership. So
// the change waits for a sign of the token.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd {

struct poll_plan_options {
    std::uint64_t interval_ns = 0;  // time between polls: half of quorum.device.timeout
    std::uint64_t retry_ns = 0;     // delay before retrying a rejected poll, or a marker
    std::uint64_t answer_ns = 0;    // how long to wait for the lease to decide in a new membership
};

struct poll_request {
    membership_id ring;
    bool cast_vote = false;
    // Generation of the order that this poll carries out; unset if the poll withdraws the vote
    // without an order.
    std::optional<std::uint64_t> generation;
    bool operator==(const poll_request&) const = default;
};

// votequorum has a new membership.
struct ring_was_seen {
    membership_id ring;
    bool interrupts_sync = false;  // the sync phase of the previous membership has not ended
    // Whether votequorum lists the device as alive. Read only in the first membership: an earlier
    // daemon has then announced the device, and its vote may still count.
    bool is_device_alive = true;
};
// votequorum has responded to a poll. issued_ns: when the poll was sent.
struct poll_was_answered {
    poll_request request;
    std::uint64_t issued_ns = 0;
    bool was_accepted = false;
};
// A poll without the vote has been delivered to all members (withdrawal.hpp).
struct poll_was_delivered {};
// votequorum's flag shows no vote, although it has accepted our "yes": a message with earlier
// flags, which waited for the token, has arrived after the poll.
struct vote_was_undone {};
// A marker has just come back, or a sync phase is on: its messages do not outlast it.
struct token_was_seen {};
// The marker that needs_token asks for was sent, or refused.
struct token_was_sought {};
using poll_input =
    std::variant<time_has_passed, vote_order, ring_was_seen, poll_was_answered, poll_was_delivered,
                 vote_was_undone, token_was_seen, token_was_sought>;

struct poll_actions {
    std::optional<poll_request> poll;  // the poll to send now; repeated until poll_was_answered
    bool needs_token = false;          // send a marker now; repeated until token_was_sought
    std::uint64_t wake_ns = 0;         // call step() again no later than this
};

class poll_plan {
  public:
    explicit poll_plan(const poll_plan_options& options) : options_(options) {}

    // `now_ns` must be from the same clock as the times in the orders, and must never go backwards.
    poll_actions step(const poll_input& input, std::uint64_t now_ns);

    // The current membership, which every poll must name; unknown before the first membership.
    const membership_id& ring() const noexcept { return ring_; }
    // Whether every member that counts the devices from now on sees this one. Of two devices that
    // are announced at the same time, at least one then sees the other.
    bool is_announced() const noexcept { return is_announced_; }
    // Whether a sync phase has to wait for the lease; if not, the plan polls without an order.
    bool waits_for_orders() const noexcept { return waits_for_orders_; }

  private:
    // The last poll, and whether votequorum accepted it.
    struct past_poll {
        poll_request request;
        std::uint64_t issued_ns = 0;
        bool was_accepted = false;
        std::uint64_t answered_ns = 0;
    };

    void take(const time_has_passed&, std::uint64_t) {}
    void take(const vote_order& order, std::uint64_t) { order_ = order; }
    void take(const ring_was_seen& seen, std::uint64_t now_ns);
    void take(const poll_was_answered& answer, std::uint64_t now_ns);
    void take(const poll_was_delivered&, std::uint64_t) { is_announced_ = true; }
    void take(const vote_was_undone&, std::uint64_t) { last_.reset(); }
    void take(const token_was_seen&, std::uint64_t now_ns);
    void take(const token_was_sought&, std::uint64_t now_ns) {
        marker_due_ns_ = now_ns + options_.retry_ns;
    }
    bool waits_for_token(std::uint64_t now_ns) const;
    std::optional<poll_request> wanted(std::uint64_t now_ns) const;
    std::uint64_t patience_end_ns() const;
    std::uint64_t due_ns(const poll_request& request) const;
    std::uint64_t next_change_ns(std::uint64_t now_ns) const;

    poll_plan_options options_;
    vote_order order_;
    membership_id ring_;
    // Since when Corosync's clients have been waiting for a sync phase.
    std::uint64_t ring_since_ns_ = 0;
    std::optional<past_poll> last_;
    std::optional<poll_request> standing_no_;  // the last accepted poll in ring_, if it was a "no"
    std::uint64_t marker_due_ns_ = 0;
    bool is_announced_ = false;
    bool waits_for_orders_ = false;
};

}  // namespace diskhb::quorumd
