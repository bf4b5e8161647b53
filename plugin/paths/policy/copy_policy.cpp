// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/copy_policy.hpp"

namespace diskhb::paths {

void copy_policy::take(const sent_packet& packet) noexcept {
    if (open_.full()) {
        close_oldest(packet.at);
    }
    open_.push_back(packet);
}

void copy_policy::take(const notes::receipt& answer, time now) noexcept {
    ++tally_.receipts;
    std::uint32_t known = next_number_ ? *next_number_ - answer.first : UINT32_MAX;
    if (known > answer.count) {
        // Receipts are missing or out of order, or the receiver has not looked for a while.
        unjudged_ = open_.size();
        known = 0;
    }
    next_number_ = answer.first + answer.count;
    for (; known < answer.count; ++known) {
        acknowledge(answer.marks[known], now);
    }
}

// Packets mostly arrive in order, so the search begins behind the last one.
void copy_policy::acknowledge(notes::packet_mark mark, time now) noexcept {
    for (std::size_t step = answered_; step < answered_ + open_.size(); ++step) {
        const std::size_t index = step < open_.size() ? step : step - open_.size();
        sent_packet& packet = open_[index];
        if (packet.mark == mark && !packet.is_acknowledged) {
            packet.is_acknowledged = true;
            tally_.timely += now - packet.at < wait_ ? 1 : 0;
            answered_ = std::max(answered_, index + 1);
            return;
        }
    }
}

void copy_policy::step(time now) noexcept {
    // A packet that others have overtaken gets its copy, but may still arrive.
    const auto is_settled = [&](const sent_packet& packet) {
        return packet.is_acknowledged || (is_overdue(packet, now) && is_too_old(packet, now));
    };
    while (answered_ != 0 && is_settled(open_.front())) {
        close_oldest(now);
    }
    // Without a loss, copying ends when the late receipt comes. So a false alarm costs little.
    is_copying_ = now < hold_until_ || (!open_.empty() && is_overdue(open_.front(), now));
}

std::optional<sent_packet> copy_policy::next_copy(time now) noexcept {
    while (is_copying_ && considered_ < open_.size()) {
        const sent_packet& packet = open_[considered_];
        if (packet.at >= until_ && considered_ >= answered_ && now >= hold_until_) {
            break;
        }
        ++considered_;
        if (packet.is_data && !packet.is_acknowledged && !is_too_old(packet, now)) {
            return packet;
        }
    }
    return std::nullopt;
}

void copy_policy::close_oldest(time now) noexcept {
    const sent_packet& packet = open_.front();
    if (packet.is_acknowledged) {
        gap_since_.reset();
        tally_.arrived += unjudged_ == 0 ? 1 : 0;
        tally_.largest_arrived = std::max<std::uint32_t>(tally_.largest_arrived, packet.bytes);
    } else if (answered_ != 0 && unjudged_ == 0) {
        count_loss(packet);
        hold_until_ = std::min(now, packet.at + wait_) + hold;
    }
    open_.pop_front();
    for (std::size_t* const count : {&answered_, &unjudged_, &considered_}) {
        *count -= *count == 0 ? 0 : 1;
    }
}

void copy_policy::count_loss(const sent_packet& packet) noexcept {
    ++tally_.lost;
    tally_.smallest_lost = std::min<std::uint32_t>(tally_.smallest_lost, packet.bytes);
    if (!gap_since_) {
        ++tally_.gaps;
        gap_since_ = packet.at;
        is_outage_ = false;
    } else if (packet.at - *gap_since_ >= outage_least && !std::exchange(is_outage_, true)) {
        ++tally_.outages;
    }
}

}  // namespace diskhb::paths
