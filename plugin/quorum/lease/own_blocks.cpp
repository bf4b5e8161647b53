// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/own_blocks.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace diskhb::quorumd {

own_blocks::record& own_blocks::add(std::uint64_t sequence, std::uint64_t now_ns) {
    DISKHB_ASSERT(records_.empty() || sequence == records_.back().sequence + 1);
    last_made_ = sequence;
    record& added = records_.emplace_back(record{sequence, now_ns, {}});
    if (!spare_.empty()) {
        added.heard = std::move(spare_.back());
        spare_.pop_back();
    }
    return added;
}

bool own_blocks::show(unsigned volume, std::uint64_t sequence, const volume_majority& majority) {
    const bool has_lost = sequence < on_volume_[volume];
    if (has_lost) {
        floor_[volume] = last_made_;
        on_volume_[volume] = 0;
    } else if (sequence > floor_[volume]) {
        on_volume_[volume] = sequence;
    }
    confirmed_ = majority.reached(on_volume_);
    return !has_lost;
}

void own_blocks::start_over() noexcept {
    for (record& each : records_) {
        spare_.push_back(std::move(each.heard));
    }
    records_.clear();
    floor_.fill(last_made_);
    on_volume_.fill(0);
    confirmed_ = 0;
}

const own_blocks::record* own_blocks::find(std::uint64_t sequence) const noexcept {
    if (records_.empty() || sequence < records_.front().sequence ||
        sequence > records_.back().sequence) {
        return nullptr;
    }
    return &records_[sequence - records_.front().sequence];
}

void own_blocks::forget_before(std::uint64_t time_ns) noexcept {
    while (records_.size() > 1 && records_.front().made_ns < time_ns) {
        spare_.push_back(std::move(records_.front().heard));
        records_.pop_front();
    }
}

}  // namespace diskhb::quorumd
