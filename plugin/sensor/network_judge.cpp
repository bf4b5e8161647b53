// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/network_judge.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::sensor {

bool network_verdict::is_lost() const noexcept { return missed >= network_judge::lost_after; }

bool network_verdict::is_lossy(double share) const noexcept {
    return answered < network_judge::steady && loss_share > share;
}

std::uint64_t network_judge::begin_round(const surroundings& now) {
    now_ = now;
    ++round_;
    verdict_.missed = std::min(verdict_.missed + 1, forget_after);
    while (!gaps_.empty() && gaps_.front().round + loss_window <= round_) {
        gaps_.pop_front();
    }
    if (gaps_.empty()) {
        verdict_.loss_share = 0;
    }
    if (verdict_.is_lost()) {
        follow_silence();
    }
    if (round_ % forget_after == 0 && shortest_.count() != 0) {
        verdict_.usual_round_trip = std::exchange(shortest_, {});
    }
    verdict_.flaps = !flapping_.is_over(round_);
    if (round_ >= dropped_until_) {
        verdict_.dropped_bytes = 0;
    }
    size_test_ = choose_size_test();
    padded_ <<= 1;
    padded_[0] = size_test_ == size_test::padded;
    return round_;
}

// A padded probe costs no packet, but its loss does not tell the reason. Separate ones do.
size_test network_judge::choose_size_test() const noexcept {
    if (now_.large_bytes == 0) {
        return size_test::none;
    }
    if (is_size_proven()) {
        return round_ % padded_every == 0 ? size_test::padded : size_test::none;
    }
    const bool is_open =
        verdict_.is_proven && !verdict_.is_lost() && small_only_ < size_certain_after;
    return is_open || round_ % 2 == 0 ? size_test::separate : size_test::none;
}

// Silence alone is no fault: knet finds a dead link itself, and a firewall may drop only the
// probes. So knet must lack the link until the silence ends.
void network_judge::follow_silence() {
    verdict_.answered = 0;
    if (verdict_.is_proven && now_.is_down_for_knet) {
        confirmed_until_ = round_ + lost_after;
    }
    if (verdict_.missed != lost_after) {
        return;
    }
    const bool is_again = outage_end_ != 0 && round_ < outage_end_ + flap_window;
    if (is_again || !flapping_.is_over(round_)) {
        flapping_.take_sign(round_);
    }
}

void network_judge::take(const probe_reply& reply) {
    std::uint64_t& answered = answered_[reply.is_large ? 1 : 0];
    if (reply.round <= answered || reply.round > round_) {
        return;
    }
    if (std::exchange(life_, reply.life) != reply.life || !verdict_.is_proven) {
        // Nobody was there to answer the earlier probes.
        answered_.fill(reply.round - 1);
        confirmed_until_ = 0;
        verdict_.is_proven = true;
    }
    verdict_.missed = 0;
    if (round_ <= std::exchange(confirmed_until_, 0)) {
        outage_end_ = round_;
    }
    if (!reply.is_large) {
        take_small(reply);
    }
    const std::uint64_t age = round_ - reply.round;
    if (reply.is_large || (age < padded_.size() && padded_[age])) {
        take_large();
    }
    answered = reply.round;
}

void network_judge::take_large() {
    proven_bytes_ = now_.large_bytes;
    small_only_ = verdict_.dropped_bytes = 0;
    is_size_in_doubt_ = false;
}

void network_judge::take_small(const probe_reply& reply) {
    const std::uint64_t lost = reply.round - answered_[0] - 1;
    verdict_.answered = lost == 0 ? std::min(verdict_.answered + 1, forget_after) : 1;
    verdict_.lag =
        static_cast<unsigned>(std::min<std::uint64_t>(round_ - reply.round, forget_after));
    count_gap(std::min<std::uint64_t>(lost, lost_after));
    verdict_.round_trip = reply.round_trip;
    for (auto* const least : {&shortest_, &verdict_.usual_round_trip}) {
        if (reply.round_trip.count() > 0 && (least->count() == 0 || reply.round_trip < *least)) {
            *least = reply.round_trip;
        }
    }
    is_size_in_doubt_ |= lost != 0;
    small_only_ =
        lost == 0 && !is_size_proven() ? std::min(small_only_ + 1, size_certain_after) : 0;
    // knet has adapted to a limit that was always there.
    if (small_only_ == size_certain_after && now_.large_bytes != 0 &&
        now_.large_bytes <= proven_bytes_) {
        verdict_.dropped_bytes = now_.large_bytes;
        dropped_until_ = round_ + fault_term::least;
    }
}

void network_judge::count_gap(std::uint64_t lost) {
    if (lost != 0) {
        gaps_.push_back({round_, lost});
    }
    if (gaps_.empty()) {
        return;
    }
    std::uint64_t sum = 0;
    for (const gap& each : gaps_) {
        sum += each.lost;
    }
    // From the first gap on, but long enough that one outage is a small share.
    const std::uint64_t rounds =
        std::max<std::uint64_t>(round_ - gaps_.front().round + gaps_.front().lost, 30);
    verdict_.loss_share = static_cast<double>(sum) / static_cast<double>(rounds);
}

}  // namespace diskhb::sensor
