// SPDX-License-Identifier: BSD-3-Clause
// Logging for diskhb-quorumd, and its status reports to systemd.
#include <fmt/format.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "plugin/daemon/process.hpp"
#include "plugin/quorumd/quorum_daemon.hpp"
#include "plugin/quorumd/quorum_log.hpp"

namespace diskhb::quorumd {

namespace {

// Report readiness to systemd within this time, because Pacemaker starts after diskhb-quorumd and
// must not wait for a volume.
constexpr std::uint64_t ready_at_most_ns = 10'000'000'000;

}  // namespace

void quorum_daemon::log_actions(const lease_actions& actions, std::uint64_t now_ns) {
    for (const lease_event event : actions.events) {
        auto line = describe(event, lease_, now_ns);
        if (is_stopping_ && event == lease_event::vote_withdrawn) {
            line = {false, "vote released"};
        }
        // If a volume of this node is the cause, log it before its effect.
        for (std::size_t index = 0; line.is_warning && index < disks_.size(); ++index) {
            watch_volume(index, /*is_suspected=*/true);
        }
        log_.log(line.is_warning ? spdlog::level::warn : spdlog::level::info, "{}", line.text);
    }
    watch_agreement(actions.must_end);
}

// Logs once when the nodes' volumes differ, and once when they match again.
void quorum_daemon::watch_agreement(bool must_end) {
    const volume_objection& objection = lease_.volumes().objection();
    if (must_end) {
        if (!std::exchange(is_end_logged_, true) && !is_stopping_) {
            log_.error("{}", describe(objection, lease_));
        }
        return;
    }
    if (objection == last_objection_) {
        return;
    }
    using reason = volume_objection::reason;
    const bool is_passing =
        objection.why == reason::unknown_volumes || objection.why == reason::devices_not_seen;
    if (objection.why == reason::none) {
        if (last_objection_.why != reason::devices_not_seen &&
            last_objection_.why != reason::unknown_volumes) {
            log_.info("the nodes agree on the volumes again");
        }
    } else if (!is_passing) {
        log_.warn("no vote: {}", describe(objection, lease_));
    }
    last_objection_ = objection;
}

// Logs each warning once, if it persists longer than a node takes to start or stop.
void quorum_daemon::watch_warnings(std::uint64_t now_ns) {
    constexpr std::uint64_t passing_ns = 60'000'000'000;
    std::map<std::string, std::uint64_t> present;
    auto lines = agreement_warnings(lease_);
    std::ranges::move(slot_warnings(), std::back_inserter(lines));
    for (const auto& line : lines) {
        const auto known = warnings_.find(line);
        std::uint64_t since_ns = known == warnings_.end() ? now_ns : known->second;
        if (since_ns != 0 && now_ns >= since_ns + passing_ns) {
            log_.warn("{}", line);
            since_ns = 0;
        }
        present.emplace(line, since_ns);
    }
    warnings_ = std::move(present);
}

void quorum_daemon::watch() {
    if (is_stopping_) {
        daemon::notify_stopping();  // extends systemd's timeout
    }
    step(corosync_was_checked{votes_->in_call_since_ns()});
    const std::uint64_t now_ns = clock_->now_ns();
    for (std::size_t index = 0; index < disks_.size(); ++index) {
        watch_volume(index);
    }
    const bool is_late = now_ns >= started_ns_ + ready_at_most_ns;
    if (!is_ready_ && (is_late || has_lost_majority())) {
        log_.warn("no vote accepted yet; cluster startup continues without it: {}",
                  summary(lease_, now_ns));
        become_ready();
    }
    watch_warnings(now_ns);
    auto text = summary(lease_, now_ns);
    if (text != status_text_) {
        status_text_ = std::move(text);
        daemon::notify_status(status_text_);
    }
}

// Whether a majority of the volumes is lost, so that there can be no vote.
bool quorum_daemon::has_lost_majority() const {
    std::array<std::uint64_t, volumes_max> is_lost{};
    for (unsigned index = 0; index < volumes_max; ++index) {
        is_lost[index] = views_[index].state == "lost" ? 1 : 0;
    }
    return volume_majority(lease_.volumes().in_force()).reached(is_lost) != 0;
}

// The state of a volume for logs and status. During a volume change, a new volume is shown as
// refused if it contains blocks from an unrelated set of quorum volumes.
volume_snapshot quorum_daemon::look_at_volume(unsigned index) const {
    volume_snapshot shown = disks_[index]->snapshot();
    if (shown.error.empty() && lease_.volumes().used_volume() == index) {
        shown.state = "refused";
        shown.error = shown.path +
                      ": contains blocks from another set of quorum volumes; if no node uses that "
                      "set any more (check with 'diskhb quorum dump'), run 'diskhb quorum volumes "
                      "take-back', format this volume, and start the change again";
    }
    return shown;
}

// Logs once when a volume is lost, stops responding or recovers. The vote can expire before I/O has
// been pending for `drop`, so a suspected volume is reported earlier.
void quorum_daemon::watch_volume(std::size_t index, bool is_suspected) {
    if (disks_[index] == nullptr) {
        return;
    }
    const volume_snapshot shown = look_at_volume(static_cast<unsigned>(index));
    volume_view& view = views_[index];
    const auto drop_ns =
        static_cast<std::uint64_t>(std::chrono::nanoseconds(config_.times.drop).count());
    const bool hangs = shown.io_pending_ns > (is_suspected || view.hangs ? drop_ns / 4 : drop_ns);
    if (hangs && !view.hangs) {
        log_.warn("{}: has not responded for {} ms; check the storage and the paths to it",
                  shown.path, shown.io_pending_ns / 1'000'000);
    } else if (!hangs && view.hangs && shown.state == std::string_view("ok")) {
        log_.info("{}: is responding again", shown.path);
    }
    view.hangs = hangs;
    if (view.state == shown.state && view.error == shown.error) {
        return;
    }
    if (shown.state == std::string_view("refused")) {
        log_.warn("{}", shown.error);
    } else if (!shown.error.empty()) {
        log_.warn("volume lost, retrying: {}", shown.error);
    } else if (view.state == "lost") {
        log_.info("{}: available again", shown.path);
    } else {
        log_.info("{}: opened", shown.path);
    }
    view.state = shown.state;
    view.error = shown.error;
}

void quorum_daemon::become_ready() {
    if (!is_ready_) {
        is_ready_ = true;
        status_text_ = summary(lease_, clock_->now_ns());
        daemon::notify_ready(status_text_);
    }
}

quorum_snapshot quorum_daemon::snapshot() const {
    quorum_snapshot shown;
    shown.now_ns = clock_->now_ns();
    shown.started_ns = started_ns_;
    shown.vote_since_ns = vote_since_ns_;
    shown.incarnation = incarnation_;
    shown.keeps_grants = memory_.works();
    shown.slot_warnings = slot_warnings();
    shown.corosync = corosync_;
    const vote_counters& counters = votes_->counters();
    shown.corosync.is_connected = counters.is_connected;
    shown.corosync.is_registered = counters.is_registered;
    shown.corosync.polls = counters.polls_yes + counters.polls_no;
    shown.corosync.polls_refused = counters.polls_refused;
    const std::uint64_t in_call_ns = votes_->in_call_since_ns();
    shown.corosync.in_call_ns =
        in_call_ns == 0 ? 0 : shown.now_ns - std::min(shown.now_ns, in_call_ns);
    const volume_agreement& agreement = lease_.volumes();
    for (unsigned index = 0; index < disks_.size(); ++index) {
        if (disks_[index] != nullptr) {
            shown.volumes.push_back(look_at_volume(index));
            const bool is_old = has_volume(agreement.in_force(), index);
            const bool is_new = has_volume(agreement.to_come(), index);
            shown.volumes.back().set = !is_new ? "in force" : is_old ? "both" : "new";
        }
    }
    return shown;
}

}  // namespace diskhb::quorumd
