// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/flow_judge.hpp"

#include <fmt/core.h>

#include <cmath>
#include <optional>

namespace diskhb::sensor {

const char* name_of(network_fault fault) noexcept {
    constexpr std::array names{"", "loss", "size", "delay", "flapping"};
    return names[static_cast<std::size_t>(fault)];
}

unsigned flow_verdict::loss_percent() const noexcept {
    return loss_share == 0 ? 0 : static_cast<unsigned>(std::max(1L, std::lround(100 * loss_share)));
}

std::string fault_text(const flow_verdict& verdict) {
    auto loses = fmt::format("loses {} % of Corosync's packets", verdict.loss_percent());
    switch (verdict.fault) {
        case network_fault::loss:
            return loses;
        case network_fault::size:
            return fmt::format("{}: those of {:.0f} bytes or more", loses, verdict.figure);
        case network_fault::flapping:
            return "fails again and again, and " + loses;
        case network_fault::delay:
            return fmt::format("takes {:.0f} ms for a round trip", verdict.figure);
        case network_fault::none:
            break;
    }
    return {};
}

void flow_judge::step(const flow_tally& tally, const surroundings& now) {
    if (term_.is_over(++steps_)) {
        verdict_.fault = network_fault::none;
        verdict_.loss_share = 0;
    }
    verdict_.total.add(tally);
    verdict_.unanswered = now.expects_receipts && tally.receipts == 0
                              ? std::min(verdict_.unanswered + 1, fault_term::most)
                              : 0;
    recent_.push_front(tally);
    while (!recent_.empty() && (recent_.size() > window || recent_.back().gaps == 0)) {
        recent_.pop_back();
    }
    if (tally.gaps + tally.outages != 0) {
        judge_losses();
    }
    if (tally.timely != 0 || now.slow_round_trip.count() == 0) {
        slow_ = 0;
    } else if (++slow_ >= delay_after && tally.receipts != 0) {
        accuse(network_fault::delay, verdict_.loss_share,
               std::chrono::duration<double, std::milli>(now.slow_round_trip).count());
    }
}

// The sums leave out their oldest step, which also has packets from before the fault.
void flow_judge::judge_losses() {
    flow_tally newer;
    std::optional<flow_tally> faulty;
    std::uint64_t signs = 0;
    const auto is_by_size = [](const flow_tally& sum) {
        return sum.lost != 0 && sum.smallest_lost > std::max(sum.largest_arrived, small_bytes);
    };
    for (const flow_tally& each : recent_) {
        signs += (each.gaps != 0 ? 1 : 0) + each.outages;
        if (each.gaps != 0 && signs >= signs_least) {
            // An earlier stray loss must not dilute the share.
            if (faulty && newer.loss_share() < faulty->loss_share() * 2 / 3) {
                break;
            }
            if (newer.loss_share() >= share_least || is_by_size(newer)) {
                faulty = newer;
            }
        }
        newer.add(each);
    }
    if (faulty) {
        const bool flaps = 2 * faulty->outages >= faulty->gaps;
        accuse(is_by_size(*faulty) ? network_fault::size
               : flaps             ? network_fault::flapping
                                   : network_fault::loss,
               faulty->loss_share(), faulty->smallest_lost);
    }
}

void flow_judge::accuse(network_fault fault, double loss_share, double figure) {
    term_.take_sign(steps_);
    verdict_.fault = fault;
    verdict_.loss_share = loss_share;
    verdict_.figure = figure;
}

}  // namespace diskhb::sensor
