// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorumd/quorum_daemon.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <csignal>
#include <utility>

#include "format/features.hpp"
#include "format/program_version.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/quorumd/volume_check.hpp"

namespace diskhb::quorumd {

using boost::system::error_code;

namespace {

constexpr std::chrono::milliseconds watch_interval{500};
// Extra time that the shutdown may wait for Corosync to stop counting this node's vote. While the
// token is lost, Corosync keeps counting the vote until the next membership forms.
constexpr std::chrono::milliseconds withdrawal_timeout_max{6000};
constexpr std::chrono::milliseconds stop_at_most{13000};  // limit for the entire shutdown

lease_options options_of(const quorum_config& config, std::uint64_t incarnation,
                         const std::optional<kept_grant>& former, const volume_mismatch& mismatch) {
    lease_options options;
    options.node_id = config.node_id;  // its slot follows from the volumes: update_slots()
    // Use the maximum number of slots that a volume can have, because the volumes may not be open
    // yet.
    options.slots = format::slots_max;
    options.volumes = static_cast<unsigned>(config.volumes.size());
    options.new_volumes = mask_of(config.new_volumes, volume_paths(config));
    options.incarnation = incarnation;
    options.times = config.times;
    options.ties = config.ties;
    options.score = config.score;
    options.statement.program_version = format::program_version();
    options.statement.features = format::quorum_features();
    const std::chrono::microseconds interval = config.times.interval;
    options.statement.write_interval_us = static_cast<std::uint32_t>(interval.count());
    options.statement.poll_interval_us = options.statement.write_interval_us / 2;
    options.how = config.how;
    options.former = former;
    options.mismatch.digest = mismatch.digest;
    for (const cluster_node& node : config.nodes) {
        // A node that has left the nodelist cannot vote in this cluster.
        if (node.node_id != config.node_id && mismatch.node_ids.contains(node.node_id)) {
            options.mismatch.node_ids.insert(node.node_id);
        }
    }
    return options;
}

}  // namespace

quorum_daemon::quorum_daemon(const quorum_config& config, spdlog::logger& log)
    : config_(config),
      log_(log),
      clock_(std::make_shared<system_clock>()),
      incarnation_(random_incarnation()),
      started_ns_(clock_->now_ns()),
      signals_(loop_, SIGTERM, SIGINT, SIGHUP),
      wake_timer_(loop_),
      watch_timer_(loop_),
      watchdog_timer_(loop_),
      stop_timer_(loop_),
      // Create the control socket before opening the volumes: make_control() throws if another
      // diskhb-quorumd is running on this host.
      control_(make_control()),
      memory_(config_.control_socket + ".grant"),
      mismatch_(mismatch_path),
      lease_(options_of(config, incarnation_, memory_.former(), mismatch_.content())),
      heuristics_(loop_, config_.heuristics,
                  [this](bool passed, const std::string& why) { handle_heuristics(passed, why); }),
      corosync_process_(loop_),
      claims_(std::make_shared<volume_claims>(volumes_max)),
      disks_(volumes_max),
      disk_numbers_(volumes_max),
      volume_slots_(volumes_max, format::slot_map(0)),
      vote_since_ns_(started_ns_),
      views_(volumes_max) {
    open_volumes();
    votes_ = make_vote_thread();
}

quorum_daemon::~quorum_daemon() = default;

int quorum_daemon::run() {
    daemon::handle_signals(
        signals_, log_, [this] { reload(); }, [this] { begin_stop(exit_ok); });
    daemon::repeat(watch_timer_, watch_interval, [this] { watch(); });
    daemon::feed_watchdog(watchdog_timer_);
    heuristics_.start();
    update_slots();
    loop_.run();
    return exit_code_;
}

void quorum_daemon::step(const lease_input& input) {
    if (loop_.stopped()) {
        return;  // an earlier step of the same event has closed the volumes
    }
    const std::uint64_t now_ns = clock_->now_ns();
    const lease_actions& actions = lease_.step(input, now_ns);
    // Update the stored grant before the actions publish the new state: after a crash, the next
    // incarnation must not continue an outdated grant.
    memory_.keep(lease_.kept());
    carry_out(actions, now_ns);
    if (const std::error_code error = mismatch_.keep(lease_.volumes().mismatch())) {
        log_.error(
            "cannot update {}: {}; after a restart, this daemon may not know which nodes use other "
            "volumes: correct 'volumes' in [quorum] first",
            mismatch_path, error.message());
    }
}

void quorum_daemon::carry_out(const lease_actions& actions, std::uint64_t now_ns) {
    // Update the vote first, because it is the most urgent.
    if (const vote_order& order = lease_.vote(); order != last_order_) {
        if (order.vote != last_order_.vote) {
            vote_since_ns_ = now_ns;
        }
        last_order_ = order;
        if (is_registered_) {
            votes_->follow(order);
        }
    }
    // Register the quorum device only when our blocks reach the volumes. Then no other daemon is
    // writing to this node's slot, and the other members do not miss the blocks of a live device.
    if (!is_registered_ && actions.can_write) {
        is_registered_ = true;
        votes_->start();
        votes_->follow(last_order_);
    }
    if (is_registered_) {
        votes_->tell(lease_.volumes().word());
    }
    for (const unsigned volume : actions.writes) {
        disks_[volume]->write(lease_.block());
    }
    for (const unsigned volume : actions.reads) {
        disks_[volume]->read();
    }
    log_actions(actions, now_ns);
    drop_disks();
    arm(actions.wake_ns, now_ns);
    if (actions.slot_is_taken) {
        log_.error(
            "another daemon is writing to the slot of node id {}: another host has this node id, "
            "or this volume is also in use under another name; stop one of the daemons",
            config_.node_id);
        exit_code_ = exit_in_use;
        end("stopped");
    } else if (actions.has_stopped) {
        end(lease_.block().sequence != 0 ? "stopped: the grant and the vote have been released"
                                         : "stopped: nothing was written");
    } else if (actions.must_end && !is_stopping_) {
        boost::asio::post(loop_, [this] { begin_stop(exit_unsafe); });
    }
}

void quorum_daemon::arm(std::uint64_t wake_ns, std::uint64_t now_ns) {
    wake_timer_.expires_after(std::chrono::nanoseconds(wake_ns - std::min(wake_ns, now_ns)));
    wake_timer_.async_wait([this](const error_code& error) {
        if (!error) {
            step(time_has_passed{});
        }
    });
}

void quorum_daemon::handle_disk(const disk_result& result) {
    watch_volume(result.index);
    const auto volume = static_cast<unsigned>(result.index);
    if (result.succeeded && result.slots != volume_slots_[volume]) {
        volume_slots_[volume] = result.slots;
        update_slots();
        if (disks_[volume] == nullptr) {
            return;  // that step has closed the volume, and result.table is gone with it
        }
    }
    if (result.was_write) {
        step(volume_was_written{volume, result.succeeded});
    } else {
        step(volume_was_read{volume, result.issued_ns, result.table, result.uuid});
    }
}

void quorum_daemon::handle_heuristics(bool passed, const std::string& why) {
    const auto result =
        passed ? format::heuristics_result::passed : format::heuristics_result::failed;
    if (result != last_result_) {
        if (passed) {
            log_.info("heuristics passed: the score is {}", config_.score + 1);
        } else {
            log_.warn("heuristics failed: {}; the score is {}", why, config_.score);
        }
        last_result_ = result;
    }
    step(score_has_changed{config_.score + (passed ? 1 : 0), result});
}

void quorum_daemon::handle_request(const std::string& line,
                                   const daemon::control_server::answer_function& answer) {
    const auto request = parse_quorum_request(line);
    switch (request.verb) {
        case quorum_verb::status:
            answer(quorum_status_reply(config_, lease_, snapshot()));
            return;
        case quorum_verb::volumes:
            answer(handle_change(request));
            return;
        case quorum_verb::version:
            answer(daemon::version_reply());
            return;
        case quorum_verb::invalid:
            break;
    }
    answer(daemon::error_reply(request.error, exit_usage));
}

void quorum_daemon::begin_stop(int exit_code) {
    if (is_stopping_) {
        return;
    }
    is_stopping_ = true;
    exit_code_ = exit_code;
    daemon::end_at_the_latest(stop_at_most, exit_code);
    daemon::notify_stopping();
    const bool has_vote = last_order_.vote == format::vote_state::yes;
    wait_for_farewell(
        farewell_timeout +
        (has_vote ? std::min(config_.times.detection, withdrawal_timeout_max) : milliseconds(0)));
    step(stop_was_asked{});
}

void quorum_daemon::wait_for_farewell(milliseconds timeout) {
    stop_timer_.expires_after(timeout);
    stop_timer_.async_wait([this](const error_code& error) {
        if (!error) {
            end("stopped without a farewell block, because Corosync or the volumes did not respond "
                "in time: the other nodes wait until this node's vote has expired");
        }
    });
}

void quorum_daemon::end(const char* how) {
    if (loop_.stopped()) {
        return;
    }
    if (!is_stopping_) {
        is_stopping_ = true;
        daemon::end_at_the_latest(stop_at_most, exit_code_);
    }
    daemon::notify_stopping();  // also extends systemd's timeout, for the wait that follows
    const bool has_left = !is_registered_ || votes_->stop();
    for (auto& disk : disks_) {
        disk.reset();
    }
    control_.reset();
    log_.info("{}", how);
    if (!has_left) {
        log_.warn("Corosync is not responding: it will drop this device's vote after {} ms",
                  config_.times.device_timeout.count());
    }
    loop_.stop();
}

}  // namespace diskhb::quorumd
