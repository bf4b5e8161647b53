// SPDX-License-Identifier: BSD-3-Clause
// Simulates how votequorum handles the votes of a quorum device on one node, by that node's clock
// (corosync 3.1, exec/votequorum.c: message_handler_req_lib_votequorum_qdevice_poll,
// qdevice_timer_fn, votequorum_sync_init, message_handler_req_exec_votequorum_nodeinfo).
//
// votequorum keeps two flags for the device: whether it is alive, and whether it casts its vote. A
// poll or the expiry of the device's timer changes the flags at once and sends a nodeinfo message.
// When this message has passed around the ring and is delivered, votequorum counts the vote again
// according to the flags. While the token is lost, nothing is delivered, and the result of the last
// count stands. When a node receives its own message, its flags also return to their values at the
// time of sending. Markers pass through the same queue (vote_session::send_marker).
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "node_clock.hpp"
#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorum_sim {

class votequorum_stand_in {
  public:
    votequorum_stand_in(std::uint64_t timeout_ns, std::uint64_t sync_timeout_ns)
        : timeout_ns_(timeout_ns), sync_timeout_ns_(sync_timeout_ns) {}

    // Begins the sync phase of a new ring, which waits for the device if it is alive. The messages
    // of the previous ring are delivered first; the vote is counted when the phase ends. But totem
    // holds back what waited for a lost token until that phase is over, so such a message then
    // undoes the answer. A "yes" does so only if it was polled blindly; the rest is a stated limit.
    void change_ring(const quorumd::membership_id& ring, std::uint64_t now_ns, bool drops_markers) {
        has_late_no_ = has_late_no_ || (!has_token_ && std::ranges::any_of(sent_, is_no));
        has_late_yes_ =
            has_late_yes_ || (!has_token_ && std::ranges::any_of(sent_, &message::is_blind_yes));
        has_token_ = true;
        if (drops_markers) {
            std::erase_if(sent_, [](const message& each) { return each.marker.has_value(); });
        }
        deliver_all();
        ring_ = ring;
        is_waiting_ = is_alive_;
        has_late_no_ = has_late_no_ && is_waiting_;
        has_late_yes_ = has_late_yes_ && is_waiting_;
        is_counted_ = false;
        if (is_alive_) {
            timer_ns_ = now_ns + sync_timeout_ns_;
        }
    }
    // Returns false if the poll is for another ring and is therefore refused. rotation_ns: time
    // until the message of the poll is delivered, unless the token is lost. is_blind: the poll is
    // not the answer to a message that has just been delivered.
    bool poll(const quorumd::membership_id& ring, bool casts, std::uint64_t now_ns,
              std::uint64_t rotation_ns, bool is_blind) {
        if (ring != ring_) {
            return false;
        }
        const bool has_changed = !is_alive_ || is_cast_ != casts;
        const bool is_blind_yes = is_blind && casts && is_alive_ && !is_waiting_ && !has_token_;
        is_alive_ = true;
        is_cast_ = casts;
        timer_ns_ = now_ns + timeout_ns_;
        if (has_changed) {
            send({now_ns + rotation_ns, true, casts, std::nullopt, is_blind_yes});
        }
        if (is_waiting_) {
            is_waiting_ = false;
            is_counted_ = is_cast_;
        }
        if (std::exchange(has_late_yes_, false) && !casts) {
            send({now_ns + rotation_ns, true, true, std::nullopt});
        }
        if (std::exchange(has_late_no_, false) && casts) {
            send({now_ns + rotation_ns, true, false, std::nullopt});
        }
        return true;
    }
    void unregister(std::uint64_t now_ns, std::uint64_t rotation_ns) {
        const bool has_changed = is_alive_ || is_cast_;
        is_alive_ = is_cast_ = is_waiting_ = false;
        timer_ns_ = never_ns;
        if (has_changed) {
            send_flags(now_ns + rotation_ns);
        }
    }
    // Returns false during the sync phase, in which CPG refuses messages.
    bool send_marker(std::uint64_t number, std::uint64_t now_ns, std::uint64_t rotation_ns) {
        if (is_waiting_) {
            return false;
        }
        send({now_ns + rotation_ns, false, false, number});
        return true;
    }
    bool has_returned_marker() const noexcept { return !returned_.empty(); }
    std::uint64_t take_returned_marker() {
        const std::uint64_t number = returned_.front();
        returned_.pop_front();
        return number;
    }
    // Drops the markers of a daemon that has ended.
    void forget_markers() {
        returned_.clear();
        std::erase_if(sent_, [](const message& each) { return each.marker.has_value(); });
    }
    // Another node's nodeinfo was delivered: counts the vote again according to the current flags.
    void count_again() noexcept {
        if (has_token_ && !is_waiting_) {
            is_counted_ = is_cast_;
        }
    }
    void set_token(bool has_token, std::uint64_t now_ns, std::uint64_t rotation_ns) {
        if (has_token && !has_token_) {
            for (message& each : sent_) {
                each.due_ns = std::max(each.due_ns, now_ns + rotation_ns);
            }
        }
        has_token_ = has_token;
    }
    // Processes everything that is due. Must be called at next_event_ns().
    void run(std::uint64_t now_ns, std::uint64_t rotation_ns) {
        while (has_token_ && !sent_.empty() && sent_.front().due_ns <= now_ns) {
            deliver();
        }
        if (now_ns >= timer_ns_) {
            timer_ns_ = never_ns;
            const bool was_waiting = is_waiting_;
            is_alive_ = is_cast_ = is_waiting_ = false;
            send_flags(now_ns + rotation_ns);
            is_counted_ = was_waiting ? false : is_counted_;
        }
    }
    std::uint64_t next_event_ns() const noexcept {
        return has_token_ && !sent_.empty() ? std::min(timer_ns_, sent_.front().due_ns) : timer_ns_;
    }

    const quorumd::membership_id& ring() const noexcept { return ring_; }
    bool is_waiting() const noexcept { return is_waiting_; }
    bool has_token() const noexcept { return has_token_; }
    // During the sync phase there is no partition in which the vote could count: quorum is
    // calculated and reported when the phase ends.
    bool counts_vote() const noexcept { return is_counted_ && !is_waiting_; }
    // The flag VOTEQUORUM_INFO_QDEVICE_ALIVE.
    bool is_device_alive() const noexcept { return is_alive_; }
    // The flag VOTEQUORUM_INFO_QDEVICE_CAST_VOTE.
    bool is_vote_set() const noexcept { return is_cast_; }
    // Whether an accepted "yes" has not been delivered yet.
    bool has_yes_on_its_way() const noexcept {
        return std::ranges::any_of(sent_, &message::is_cast);
    }
    // Whether the vote is still counted although the flag is already cleared.
    bool counts_late() const noexcept { return counts_vote() && !is_cast_; }

  private:
    struct message {
        std::uint64_t due_ns = 0;
        bool is_alive = false;
        bool is_cast = false;
        std::optional<std::uint64_t> marker;  // if set, the message carries no flags
        bool is_blind_yes = false;
    };

    static bool is_no(const message& each) noexcept { return !each.marker && !each.is_cast; }
    void send(message what) {
        what.due_ns = sent_.empty() ? what.due_ns : std::max(what.due_ns, sent_.back().due_ns);
        sent_.push_back(what);
    }
    void send_flags(std::uint64_t due_ns) { send({due_ns, is_alive_, is_cast_, std::nullopt}); }
    void deliver() {
        const message what = sent_.front();
        sent_.pop_front();
        if (what.marker) {
            returned_.push_back(*what.marker);
            return;
        }
        is_alive_ = what.is_alive;
        is_cast_ = what.is_cast;
        is_counted_ = what.is_cast;
    }
    void deliver_all() {
        while (!sent_.empty()) {
            deliver();
        }
    }

    std::uint64_t timeout_ns_;
    std::uint64_t sync_timeout_ns_;
    quorumd::membership_id ring_;
    bool is_alive_ = false;  // the two flags, as of the last poll or message
    bool is_cast_ = false;
    bool is_counted_ = false;  // the vote was included in the last count
    bool is_waiting_ = false;
    bool has_token_ = true;
    bool has_late_no_ = false;
    bool has_late_yes_ = false;
    std::deque<message> sent_;
    std::deque<std::uint64_t> returned_;  // markers that the daemon has not read yet
    std::uint64_t timer_ns_ = never_ns;
};

}  // namespace diskhb::quorum_sim
