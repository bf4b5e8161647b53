// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/choice/network_judge.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace diskhb::ringd {

const char* name_of(network_fault fault) noexcept {
    constexpr std::array names{"", "loss", "size", "delay", "flapping"};
    return names[static_cast<std::size_t>(fault)];
}

bool network_verdict::is_lost() const noexcept { return missed >= network_judge::lost_after; }

bool network_verdict::is_lossy(double share) const noexcept {
    return answered < network_judge::steady && loss_share > share;
}

std::string fault_text(const network_verdict& verdict) {
    switch (verdict.fault) {
        case network_fault::loss:
            return fmt::format("loses {:.0f} % of the probes", verdict.figure);
        case network_fault::size:
            return fmt::format("drops packets of {:.0f} bytes, but not small ones", verdict.figure);
        case network_fault::delay:
            return fmt::format("takes {:.0f} ms for a round trip", verdict.figure);
        case network_fault::flapping:
            return fmt::format("failed again after {:.1f} s", verdict.figure);
        case network_fault::none:
            break;
    }
    return {};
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
    if (term_.is_over(round_)) {
        verdict_.fault = network_fault::none;
        verdict_.dropped_bytes = 0;
    }
    return round_;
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
    if (is_again || verdict_.fault != network_fault::none) {
        const auto rounds = static_cast<double>(round_ - outage_end_) - lost_after;
        accuse(network_fault::flapping,
               std::max(rounds, 0.0) * std::chrono::duration<double>(probe_interval).count());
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
    } else {
        const bool has_gap = reply.round > answered + 2;
        if (has_gap && proven_bytes_ != 0) {
            count_gap(0, 1);
        }
        proven_bytes_ = now_.large_bytes;
        small_only_ = verdict_.dropped_bytes = 0;
    }
    answered = reply.round;
}

void network_judge::take_small(const probe_reply& reply) {
    const std::uint64_t lost = reply.round - answered_[0] - 1;
    verdict_.answered = lost == 0 ? std::min(verdict_.answered + 1, forget_after) : 1;
    verdict_.lag =
        static_cast<unsigned>(std::min<std::uint64_t>(round_ - reply.round, forget_after));
    count_gap(std::min<std::uint64_t>(lost, lost_after),
              static_cast<unsigned>(std::min<std::uint64_t>(lost, 2)));
    verdict_.round_trip = reply.round_trip;
    for (auto* const least : {&shortest_, &verdict_.usual_round_trip}) {
        if (reply.round_trip.count() > 0 && (least->count() == 0 || reply.round_trip < *least)) {
            *least = reply.round_trip;
        }
    }
    // knet has adapted to a limit that was always there.
    small_only_ = lost == 0 ? std::min(small_only_ + 1, size_certain_after) : 0;
    if (small_only_ >= size_after && now_.large_bytes != 0 && now_.large_bytes <= proven_bytes_) {
        accuse(network_fault::size, now_.large_bytes);
        if (small_only_ == size_certain_after) {
            verdict_.dropped_bytes = now_.large_bytes;
        }
    }
    // After an outage, the probes that have waited for ARP are answered all at once.
    const unsigned more = std::exchange(timed_in_, round_) == round_ ? 0 : 1;
    slow_ = reply.round_trip > now_.delay_most ? std::min(slow_ + more, delay_after) : 0;
    if (slow_ == delay_after) {
        accuse(network_fault::delay,
               std::chrono::duration<double, std::milli>(reply.round_trip).count());
    }
}

void network_judge::count_gap(std::uint64_t lost, unsigned weight) {
    if (weight != 0) {
        gaps_.push_back({round_, lost, weight});
    }
    if (gaps_.empty()) {
        return;
    }
    gap sum;
    for (const gap& each : gaps_) {
        sum.lost += each.lost;
        sum.weight += each.weight;
    }
    // From the first gap on, but long enough that one outage is a small share.
    const std::uint64_t rounds =
        std::max<std::uint64_t>(round_ - gaps_.front().round + gaps_.front().lost, 30);
    verdict_.loss_share = static_cast<double>(sum.lost) / static_cast<double>(rounds);
    if (weight != 0 && sum.weight >= losses_most) {
        accuse(network_fault::loss, std::max(1.0, 100 * verdict_.loss_share));
    }
}

void network_judge::accuse(network_fault fault, double figure) {
    if (verdict_.fault == network_fault::none) {
        verdict_.fault = fault;
        verdict_.figure = figure;
    }
    term_.take_sign(round_);
}

}  // namespace diskhb::ringd
