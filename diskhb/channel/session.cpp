// SPDX-License-Identifier: BSD-3-Clause
#include "channel/session.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace diskhb::channels {

session::session(session_options options, std::uint64_t now_ns)
    : options_(options), heartbeat_ns_(options.heartbeat_ns), last_time_ns_(now_ns) {
    DISKHB_ASSERT(options.incarnation != 0 && options.heartbeat_ns != 0 &&
                  options.window_bytes >= window_bytes_min);
}

std::uint64_t session::window() const noexcept {
    return peer_window_ == 0 ? options_.window_bytes
                             : std::min(options_.window_bytes, peer_window_);
}

boost::system::error_code session::add(std::span<const std::byte> message) {
    if (message.size() > max_message_bytes) {
        return errc::too_long;
    }
    if (outbox_bytes_ + message.size() + message_overhead_bytes > window()) {
        was_refused_ = true;
        return errc::window_shut;
    }
    outbox_.push_back(payloads_.copy(message));
    outbox_bytes_ += message.size() + message_overhead_bytes;
    ++counts_.sent;
    return {};
}

void session::on_taken(std::size_t message_bytes, std::uint64_t of_restarts) noexcept {
    if (of_restarts != counts_.restarts || taken_ == expected_) {
        return;
    }
    ++taken_;
    ++counts_.delivered;
    const auto size = message_bytes + message_overhead_bytes;
    untaken_bytes_ -= std::min<std::uint64_t>(untaken_bytes_, size);
    taken_unsaid_bytes_ += size;
}

void session::fill(hello& ours) const noexcept {
    ours.incarnation = options_.incarnation;
    ours.known_incarnation = peer_incarnation_;
    ours.wanted = taken_;
    ours.window_bytes = options_.window_bytes;
    ours.heartbeat_us = static_cast<std::uint32_t>(options_.heartbeat_ns / 1000);
}

session::welcome session::on_connected(path which, const hello& theirs, std::uint64_t now_ns) {
    const bool is_new = theirs.incarnation != peer_incarnation_;
    // If two processes claim to be the peer, the one that we are already in contact with wins.
    const bool is_taken = is_new && (is_usable(path::network) || is_usable(path::volume));
    // A new incarnation of the peer cannot have consumed any of our messages. Check this before the
    // state of the previous incarnation is discarded.
    const std::uint64_t wanted =
        theirs.known_incarnation == options_.incarnation ? theirs.wanted : 0;
    const bool is_possible = wanted <= (is_new ? 0 : high_);
    if (is_taken || theirs.incarnation == options_.incarnation ||
        theirs.window_bytes < window_bytes_min || !is_possible) {
        return welcome::refused;
    }
    auto answer = welcome::accepted;
    if (is_new && peer_incarnation_ != 0) {
        forget_peer();
        answer = welcome::accepted_alone;
    }
    peer_incarnation_ = theirs.incarnation;
    release(wanted);
    peer_window_ = theirs.window_bytes;
    heartbeat_ns_ =
        std::max(options_.heartbeat_ns, std::uint64_t{theirs.heartbeat_us} * std::uint64_t{1000});
    auto& fresh = at(which) = link();
    fresh.is_connected = true;
    fresh.proven_ns = now_ns;
    fresh.next_beat_ns = now_ns;
    if (active_ == which) {
        use(std::nullopt);  // resend on the new connection what the peer has not consumed
    }
    choose();
    return answer;
}

void session::forget_peer() {
    // The peer's previous incarnation may have consumed some of these messages. They are discarded,
    // so that none of them is delivered twice.
    restart_ = restart_.value_or(0) + outbox_.size();
    ++counts_.restarts;
    outbox_.clear();
    outbox_bytes_ = flight_bytes_ = 0;
    base_ = sent_ = high_ = 0;
    expected_ = taken_ = 0;
    untaken_bytes_ = taken_unsaid_bytes_ = 0;
    links_ = {};
    use(std::nullopt);
}

void session::on_closed(path which) {
    network_was_lost_ |= which == path::network && at(which).is_connected;
    at(which) = link();
    choose();
}

void session::prove(link& which, std::uint64_t now_ns) noexcept {
    which.proven_ns = now_ns;
    which.silent_ns = 0;
}

void session::on_bytes(path which, std::size_t bytes) noexcept {
    at(which).received_bytes += bytes;
}

void session::on_part_of_message(path which, std::uint64_t now_ns) noexcept {
    prove(at(which), now_ns);
}

bool session::release(std::uint64_t wanted) noexcept {
    if (wanted > high_) {
        return false;
    }
    while (base_ < wanted) {
        const auto size = outbox_.front().size + message_overhead_bytes;
        outbox_bytes_ -= size;
        flight_bytes_ -= base_ < sent_ ? size : 0;
        outbox_.pop_front();
        ++base_;
    }
    sent_ = std::max(sent_, base_);
    return true;
}

session::frame_action session::on_frame(path which, const frame_header& frame,
                                        std::uint64_t now_ns) noexcept {
    auto& from = at(which);
    if (!from.is_connected || frame.received_bytes > from.sent_bytes ||
        frame.received_bytes < from.heard_bytes || !release(frame.wanted)) {
        return frame_action::malformed;
    }
    if (frame.received_bytes > from.heard_bytes) {
        from.heard_bytes = frame.received_bytes;
        prove(from, now_ns);
    }
    if (frame.kind == frame_kind::beat) {
        from.answer_owed = true;
        return frame_action::nothing;
    }
    if (frame.kind == frame_kind::answer) {
        return frame_action::nothing;
    }
    // On a slow path, long messages or a full send buffer can hold up beats for a long time. But a
    // message also proves that the path works: TCP delivers no more than what is in flight unless
    // our acknowledgements get through.
    prove(from, now_ns);
    if (frame.sequence < expected_) {
        ++counts_.duplicates;
        return frame_action::nothing;
    }
    const auto size = frame.length_bytes + message_overhead_bytes;
    if (frame.sequence > expected_ || untaken_bytes_ + size > options_.window_bytes) {
        return frame_action::malformed;
    }
    ++expected_;
    untaken_bytes_ += size;
    return frame_action::deliver;
}

bool session::is_usable(path which) const noexcept {
    const auto& one = at(which);
    return one.is_connected && one.silent_ns < silence_beats * heartbeat_ns_;
}

void session::choose() noexcept {
    const bool network = is_usable(path::network);
    const bool volume = is_usable(path::volume);
    if (active_ == path::network && network) {
        return;
    }
    if (active_ == path::volume && at(path::volume).is_connected) {
        const bool steady =
            !network_was_lost_ || at(path::network).steady_ns >= return_beats * heartbeat_ns_;
        // Keep using a slow volume if there is no other path.
        if (network && (steady || !volume)) {
            use(path::network);
        }
        return;
    }
    use(network  ? std::optional(path::network)
        : volume ? std::optional(path::volume)
                 : std::nullopt);
}

void session::use(std::optional<path> which) noexcept {
    if (which == active_) {
        return;
    }
    active_ = which;
    path_changed_ = true;
    if (which) {
        ++counts_.path_changes;
        counts_.resent += sent_ - base_;
        sent_ = base_;
        flight_bytes_ = 0;
    }
}

std::array<bool, path_count> session::on_time(std::uint64_t now_ns) {
    std::array<bool, path_count> given_up{};
    for (const path which : {path::network, path::volume}) {
        auto& one = at(which);
        if (!one.is_connected) {
            continue;
        }
        // Time during which this process was not running must not count as the peer being silent:
        // add at most half a heartbeat.
        const auto since = std::max(last_time_ns_, one.proven_ns);
        const auto passed = std::min(now_ns - std::min(now_ns, since), heartbeat_ns_ / 2);
        one.silent_ns += passed;
        const auto awake = std::min(now_ns - std::min(now_ns, last_time_ns_), heartbeat_ns_ / 2);
        one.steady_ns = one.silent_ns > heartbeat_ns_ * 3 / 2 ? 0 : one.steady_ns + awake;
        const auto limit = which == path::network ? silence_beats : volume_silence_beats;
        if (one.silent_ns >= limit * heartbeat_ns_) {
            given_up[index_of(which)] = true;
            ++counts_.silences;
        }
        if (now_ns >= one.next_beat_ns) {
            one.beat_owed = true;
            one.next_beat_ns = now_ns + options_.heartbeat_ns;
        }
        if (one.reported_wanted != taken_ && (!active_ || active_ == which)) {
            one.answer_owed = true;
        }
    }
    last_time_ns_ = now_ns;
    choose();
    return given_up;
}

std::uint64_t session::next_time_ns() const noexcept {
    auto next = last_time_ns_ + heartbeat_ns_ / 4;
    for (const path which : {path::network, path::volume}) {
        const auto& one = at(which);
        if (one.is_connected) {
            const auto limit = silence_beats * heartbeat_ns_;
            const auto rest = limit - std::min(limit, one.silent_ns);
            next = std::min(next, last_time_ns_ + std::max(rest, heartbeat_ns_ / 32));
            next = std::min(next, std::max(one.next_beat_ns, last_time_ns_ + 1));
        }
    }
    return next;
}

bool session::may_send_next() const noexcept {
    const auto next = sent_ - base_;
    return next < outbox_.size() &&
           flight_bytes_ + outbox_[next].size + message_overhead_bytes <= window();
}

bool session::owes_acknowledgement(path which) const noexcept {
    return active_ == which && taken_unsaid_bytes_ >= window() / 4;
}

void session::owe_acknowledgements() noexcept {
    for (auto& one : links_) {
        one.answer_owed = one.is_connected;
    }
}

bool session::has_output(path which) const noexcept {
    const auto& one = at(which);
    return one.is_connected && (one.beat_owed || one.answer_owed || owes_acknowledgement(which) ||
                                (active_ == which && may_send_next()));
}

std::optional<outgoing> session::next_output(path which) {
    if (!has_output(which)) {
        return std::nullopt;
    }
    auto& to = at(which);
    frame_header header;
    outgoing frame;
    if (to.beat_owed) {
        header.kind = frame_kind::beat;
        to.beat_owed = false;
    } else if (active_ == which && may_send_next()) {
        const auto& next = outbox_[sent_ - base_];
        header.kind = frame_kind::message;
        header.sequence = sent_;
        header.length_bytes = static_cast<std::uint32_t>(next.size);
        header.payload_crc = next.crc;
        frame.payload = next.bytes;
        frame.payload_bytes = next.size;
        ++sent_;
        flight_bytes_ += next.size + message_overhead_bytes;
        high_ = std::max(high_, sent_);
    } else {
        header.kind = frame_kind::answer;
    }
    header.wanted = taken_;
    header.received_bytes = to.received_bytes;
    to.answer_owed = false;
    to.reported_wanted = taken_;
    taken_unsaid_bytes_ = 0;
    to.sent_bytes += frame_header_bytes + frame.payload_bytes;
    frame.header = encode_header(header);
    return frame;
}

std::optional<std::optional<path>> session::take_path_change() noexcept {
    if (!path_changed_) {
        return std::nullopt;
    }
    path_changed_ = false;
    return active_;
}

std::optional<std::uint64_t> session::take_restart() noexcept {
    return std::exchange(restart_, std::nullopt);
}

bool session::take_room() noexcept {
    if (!was_refused_ || outbox_bytes_ + max_message_bytes + message_overhead_bytes > window()) {
        return false;
    }
    was_refused_ = false;
    return true;
}

}  // namespace diskhb::channels
