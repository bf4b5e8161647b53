// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/reading_plan.hpp"

#include <algorithm>

namespace diskhb::sensor {
namespace {

constexpr std::chrono::microseconds rest_per_link{200};
constexpr std::chrono::milliseconds rest_of_ports_most{500};

// From the next step up to 1.6 s.
reading_plan::time rest_after(unsigned failures) noexcept {
    return std::chrono::milliseconds(25 << std::min(failures, 6U));
}

}  // namespace

bool reading_plan::begin_whole(time now) noexcept {
    if (!wants_whole_ || begun_at_ || now < whole_at_) {
        return false;
    }
    wants_whole_ = false;
    begun_at_ = now;
    return true;
}

void reading_plan::end_whole(bool has_succeeded, time cost, time now) noexcept {
    const int share = has_succeeded ? share_of_processor : share_after_failure;
    whole_at_ = std::max<time>(whole_at_, now - saved_most) + share * cost;
    if (has_succeeded) {
        has_whole_ = wants_ports_ = true;
        whole_failures_ = 0;
        ports_at_ = port_failures_ == 0 ? now : ports_at_;
    } else {
        wants_whole_ = true;
        whole_at_ = std::max(whole_at_, now + rest_after(++whole_failures_));
        has_whole_ = !lacks_whole(now) && whole_failures_ < blind_after;
    }
    begun_at_.reset();
}

bool reading_plan::are_ports_due(time now) const noexcept {
    return wants_ports_ && now >= ports_at_ && !lacks_whole(now);
}

void reading_plan::take_ports(std::size_t links, time now) noexcept {
    wants_ports_ = false;
    has_ports_ = true;
    port_failures_ = 0;
    ports_at_ = now + std::min<time>(rest_per_link * links, rest_of_ports_most);
}

void reading_plan::miss_ports(bool is_stalled, time now) noexcept {
    wants_ports_ = true;
    ports_at_ = now + rest_after(++port_failures_);
    has_ports_ = has_ports_ && !is_stalled && port_failures_ < blind_after;
}

bool reading_plan::is_blind(time now) const noexcept { return !has_ports_ || lacks_whole(now); }

bool reading_plan::lacks_whole(time now) const noexcept {
    return !has_whole_ || (begun_at_ && now - *begun_at_ > overdue_after);
}

}  // namespace diskhb::sensor
