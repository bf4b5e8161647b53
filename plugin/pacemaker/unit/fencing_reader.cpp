// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/fencing_reader.hpp"

#include <spdlog/logger.h>

#include <algorithm>

#include "plugin/pacemaker/cib/pacemaker_fencing.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr std::chrono::milliseconds reading_pause{200};
constexpr std::chrono::seconds unsubscribed_pause{1};
constexpr std::chrono::seconds failure_pause_most{64};

}  // namespace

std::optional<std::vector<control::fencing_event>> fencing_reader::step() {
    if (!run_) {
        const auto changes = fencer_connection::changes_so_far();
        if ((changes_read_ != changes || !connection_.is_open()) && this_moment() >= read_at_) {
            changes_read_ = changes;
            const char* const path = secure_getenv("PATH");
            run_.emplace(loop_, fencing_history_command(path != nullptr ? path : "/usr/bin"),
                         tool_timeout);
        }
        return std::nullopt;
    }
    if (!run_->is_over()) {
        return std::nullopt;
    }
    auto status = fencing_status_in(xml_node(run_->finish().output));
    run_.reset();
    bool has_failed = !status.connected;
    // The library has no timeout, so it is called only when the fencer has just answered.
    if (status.connected && !connection_.is_open()) {
        has_failed = !connection_.open();
        changes_read_.reset();
    }
    if (has_failed) {
        changes_read_.reset();
        const moment former = pause_;
        pause_ = std::clamp<moment>(2 * pause_, unsubscribed_pause, failure_pause_most);
        if (pause_ == failure_pause_most && former != pause_) {
            log_.warn("fencings are told late or not at all until pacemaker-fenced answers: {}",
                      status.connected ? "it refuses the connection" : status.error);
        }
    } else {
        pause_ = connection_.is_open() ? moment(reading_pause) : unsubscribed_pause;
    }
    read_at_ = this_moment() + pause_;
    return status.connected ? std::optional(std::move(status.history)) : std::nullopt;
}

}  // namespace diskhb::pacemaker
