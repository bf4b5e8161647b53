// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorumd/vote/gather_watch.hpp"

#include <utility>

namespace diskhb::quorumd {

namespace {

constexpr milliseconds look_interval{500};

}  // namespace

gather_watch::gather_watch(boost::asio::io_context& context, const clock& time, listener on_gather)
    : clock_(time), on_gather_(std::move(on_gather)), timer_(context), statistics_(context, {}) {
    look();
}

void gather_watch::look() {
    const std::optional<reading> before = last_;
    last_ = read();
    if (before && last_ && last_->gathers != before->gathers &&
        last_->memberships == before->memberships) {
        on_gather_(clock_.now_ns() + to_ns(consensus_));
    }
    timer_.expires_after(look_interval);
    timer_.async_wait([this](const corosync::error_code& error) {
        if (!error) {
            look();
        }
    });
}

// In this order, a membership that forms between the two requests is not taken for a new gather.
std::optional<gather_watch::reading> gather_watch::read() {
    if (!last_ && statistics_.connect(CMAP_MAP_STATS)) {
        return std::nullopt;
    }
    const result<std::uint64_t> gathers = statistics_.number("stats.srp.gather_entered");
    const result<std::uint64_t> memberships = statistics_.number("stats.srp.operational_entered");
    return gathers && memberships ? std::optional(reading{*gathers, *memberships}) : std::nullopt;
}

}  // namespace diskhb::quorumd
