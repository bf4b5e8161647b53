// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/quorum_daemon.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <csignal>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

#include "format/features.hpp"
#include "format/program_version.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/quorum/quorum_log.hpp"
#include "plugin/quorum/volume/state_file.hpp"
#include "plugin/quorum/volume_check.hpp"

namespace diskhb::quorumd {

using format::volume_set_phase;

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
    options.farewells = take_farewells(farewells_path);
    options.mismatch.digest = mismatch.digest;
    for (const cluster_node& node : config.nodes) {
        // A node that has left the nodelist cannot vote in this cluster.
        if (node.node_id != config.node_id && mismatch.node_ids.contains(node.node_id)) {
            options.mismatch.node_ids.insert(node.node_id);
        }
    }
    return options;
}

// Total time that startup waits for all volumes. A volume that hangs longer is opened later.
constexpr std::chrono::milliseconds open_timeout{5000};
// After a crash, a majority may be waiting for the answer of a tie-breaker.
constexpr std::chrono::milliseconds open_timeout_counting{300};
constexpr std::chrono::milliseconds open_check{50};

// Why this node cannot finish a change; empty if it can, or has: the command may be repeated.
std::string why_not_finish(const volume_agreement& agreement) {
    const format::volume_set& ours = agreement.statement();
    if (ours.phase == volume_set_phase::joint) {
        return {};
    }
    if (ours.phase == volume_set_phase::stable && agreement.to_come() != 0) {
        return "this node cannot use the new volumes yet; see diskhb quorum status, or take the "
               "change back";
    }
    if (ours.other == 0) {
        return "no volume change is in progress on this node";
    }
    if (agreement.leaving_towards() == volume_direction::to_old) {
        return "the change was taken back and cannot be finished; change the volumes again";
    }
    return {};
}

std::string why_not_take_back(const volume_agreement& agreement) {
    if (agreement.statement().phase == volume_set_phase::leaving &&
        agreement.leaving_towards() == volume_direction::to_new) {
        return "the change is being finished and cannot be taken back; when it is complete, "
               "change the volumes again";
    }
    return {};
}

// Report readiness to systemd within this time, because Pacemaker starts after diskhb-quorumd and
// must not wait for a volume.
constexpr std::uint64_t ready_at_most_ns = 10'000'000'000;

std::string count_text(const quorum_news& news) {
    return fmt::format(
        "{} of {} votes in ring {}; devices are alive on nodes [{}], and the nodes alone {}",
        news.total_votes, news.expected_votes, ring_text(news.ring),
        fmt::join(news.with_device, " "), news.nodes_suffice ? "suffice" : "do not suffice");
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
      stop_timer_(loop_),
      // Create the control socket before opening the volumes: this throws if another
      // diskhb-quorumd is running on this host.
      control_(std::make_unique<daemon::control_server>(
          loop_, "diskhb-quorumd", config_.control_socket,
          std::bind_front(&quorum_daemon::handle_request, this))),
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
    if (!memory_.works()) {
        miss_safeguard(fmt::format(
            "diskhb-quorumd cannot keep its grant in {}.grant, so its crash would cost the last "
            "node its quorum; check the file's owner and the free space, and restart the daemon",
            config_.control_socket));
    }
    if (const std::error_code error = probe_state(mismatch_path)) {
        miss_safeguard(fmt::format(
            "diskhb-quorumd cannot write {} ({}), so a restart would forget nodes with other "
            "volumes; check the folder's owner and file system, and restart the daemon",
            mismatch_path, error.message()));
    }
    open_volumes();
    votes_ = make_vote_thread();
}

int quorum_daemon::run() {
    daemon::handle_signals(signals_, log_, [this] { reload(); }, [this] { begin_stop(exit_ok); });
    daemon::repeat(loop_, watch_interval, [this] { watch(); });
    daemon::repeat(loop_, std::chrono::milliseconds(500), [this] { follow_network(); });
    daemon::feed_watchdog(loop_);
    heuristics_.start();
    if (const auto watchdog = unit_watchdog(config_.times); watchdog > unit_watchdog_min) {
        daemon::extend_watchdog(watchdog);
    }
    update_slots();
    // Beside another daemon, this one would take the device away before it finds its slot in use.
    std::error_code ignored;
    const bool may_be_second = config_.control_socket != control::quorum_socket_default &&
                               std::filesystem::exists(control::quorum_socket_default, ignored);
    const bool may_count =
        config_.how == mode::tie_breaker || votes_in_file_ >= config_.nodes.size();
    if (may_count && !may_be_second) {
        register_device();
    }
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
        last_order_ = order;
        if (is_registered_) {
            votes_->follow(order);
        }
    }
    if (std::exchange(disk_vote_, lease_.rules().disk_vote()) != lease_.rules().disk_vote()) {
        vote_since_ns_ = now_ns;
    }
    // A device that needs the disk for every vote is registered only when our blocks reach the
    // volumes. Then no other daemon is writing to this node's slot, and the other members do not
    // miss the blocks of a live device.
    if (actions.can_write) {
        has_written_ = true;
        register_device();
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
    const std::chrono::nanoseconds pause(actions.wake_ns - std::min(actions.wake_ns, now_ns));
    daemon::run_after(wake_timer_, pause, [this] { step(time_has_passed{}); });
    if (actions.slot_is_taken) {
        log_.error(
            "another daemon is writing to the slot of node id {}: another host has this node id, "
            "or this volume is also in use under another name; stop one of the daemons",
            config_.node_id);
        exit_code_ = exit_in_use;
        end("stopped");
    } else if (actions.has_stopped) {
        keep_farewells();
        end(lease_.block().sequence != 0 ? "stopped: the grant and the vote have been released"
                                         : "stopped: nothing was written");
    } else if (actions.must_end && !is_stopping_) {
        boost::asio::post(loop_, [this] { begin_stop(exit_unsafe); });
    }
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
    tell_score();
}

// A node that leaves the ring must lose the ballot. It is outbid rather than barred, so that it
// keeps quorum if the other node fails meanwhile.
void quorum_daemon::tell_score() {
    constexpr std::uint32_t above_all = score_max + 2;
    const bool has_passed = last_result_ == format::heuristics_result::passed;
    step(score_has_changed{takes_over_ ? above_all : config_.score + (has_passed ? 1 : 0),
                           last_result_});
}

void quorum_daemon::follow_network() {
    const bool takes_over = host::read_network_record(config_.control_socket).takes_over;
    if (std::exchange(takes_over_, takes_over) != takes_over) {
        log_.info(takes_over ? "another node has lost its network, so this one would win a tie"
                             : "a tie is decided as configured again");
        tell_score();
    }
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
        case quorum_verb::override_word:
            answer(handle_override(request));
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
    daemon::run_after(stop_timer_, timeout, [this] {
        end("stopped without a farewell block, because Corosync or the volumes did not respond "
            "in time: the other nodes wait until this node's vote has expired");
    });
}

void quorum_daemon::keep_farewells() {
    if (const std::error_code error = store_farewells(farewells_path, lease_.farewells())) {
        log_.warn("cannot write {}: {}; on a sealed volume, the next start waits as after a crash",
                  farewells_path, error.message());
    }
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

// --- Startup.

void quorum_daemon::register_device() {
    if (!std::exchange(is_registered_, true)) {
        votes_->start();
        votes_->follow(last_order_);
    }
}

void quorum_daemon::start_disk(std::size_t index, const std::string& path) {
    // The number distinguishes results for this volume from queued results for a
    // previous volume with the same index.
    const std::uint64_t number = ++disks_started_;
    disk_numbers_[index] = number;
    views_[index] = {};
    disks_[index] = std::make_unique<disk_thread>(
        disk_options_for(config_, path, index, incarnation_),
        std::make_unique<device::path_source>(path, device::path_source::access::read_write,
                                              device::backend::posix),
        [path] { return identify_device(path); }, claims_, clock_,
        [this, number](const disk_result& result) {
            boost::asio::post(loop_, [this, number, result] {
                if (disk_numbers_[result.index] == number && disks_[result.index] != nullptr) {
                    handle_disk(result);
                }
            });
        });
}

void quorum_daemon::open_volumes() {
    const auto paths = volume_paths(config_);
    for (std::size_t index = 0; index < paths.size(); ++index) {
        start_disk(index, paths[index]);
    }
    const bool is_awaited = config_.how == mode::tie_breaker && lease_.farewells().empty();
    const auto deadline =
        std::chrono::steady_clock::now() + (is_awaited ? open_timeout_counting : open_timeout);
    // With a kept grant, votequorum still counts the last vote, but not for long.
    const std::size_t needed = memory_.former() ? paths.size() / 2 + 1 : paths.size();
    const auto is_open = [](const auto& disk) {
        return disk != nullptr && disk->wait_opened(open_check);
    };
    while (static_cast<std::size_t>(std::ranges::count_if(disks_, is_open)) < needed &&
           std::chrono::steady_clock::now() < deadline) {
        // If the daemon had to wait for its configuration, it has already reported READY to
        // systemd, so the watchdog is active.
        daemon::notify_watchdog();
    }
    for (std::size_t index = 0; index < disks_.size(); ++index) {
        watch_volume(index);
    }
}

// --- Requests to change the volumes; lease/volume_change.cpp has the steps.

std::string quorum_daemon::handle_change(const quorum_request& request) {
    const volume_set_phase phase = lease_.volumes().statement().phase;
    std::string refusal;
    if (is_stopping_ || phase == volume_set_phase::not_stated || !has_written_) {
        refusal = "diskhb-quorumd is still starting, or is stopping";
    } else if (request.step == change_step::begin) {
        refusal = begin_change(request.volumes);
    } else {
        const bool is_finish = request.step == change_step::finish;
        refusal = (is_finish ? why_not_finish : why_not_take_back)(lease_.volumes());
        if (!refusal.empty()) {
            std::vector<std::string> in_force;
            for (const auto& volume : snapshot().volumes) {
                if (std::string_view(volume.set) != "new") {
                    in_force.push_back(volume.path);
                }
            }
            refusal += fmt::format(" (in force: {})", fmt::join(in_force, ", "));
        } else {
            step(is_finish ? lease_input(change_was_finished{}) : change_was_taken_back{});
        }
    }
    return refusal.empty() ? quorum_status_reply(config_, lease_, snapshot())
                           : daemon::error_reply(refusal, exit_unsafe);
}

// Returns why the change cannot start; empty if it has started, now or earlier, or is not needed.
std::string quorum_daemon::begin_change(const std::vector<std::string>& paths) {
    const volume_agreement& agreement = lease_.volumes();
    const auto path_of = [this](unsigned index) {
        return disks_[index] == nullptr ? std::string() : disks_[index]->snapshot().path;
    };
    volume_mask mask = 0;
    std::vector<std::pair<unsigned, std::string>> added;
    for (const auto& path : paths) {
        unsigned index = 0;
        while (index < volumes_max && path_of(index) != path) {
            ++index;
        }
        if (index == volumes_max) {
            index = 0;
            while (disks_[index] != nullptr || has_volume(mask, index)) {
                if (++index == volumes_max) {
                    return fmt::format(
                        "too many volumes: at most {} can be in use at once, old and new ones "
                        "together",
                        volumes_max);
                }
            }
            added.emplace_back(index, path);
        }
        mask |= volume_mask{1} << index;
    }
    if (mask == agreement.to_come()) {
        return {};
    }
    if (agreement.to_come() != 0) {
        return "another volume change is in progress; finish it or take it back first";
    }
    if (mask == agreement.in_force()) {
        return {};
    }
    for (const auto& [index, path] : added) {
        start_disk(index, path);
    }
    log_.info("changing the volumes to {}", fmt::join(paths, ", "));
    step(change_was_begun{mask});
    return {};
}

// Closes the volumes that are neither in use nor part of the next set in a volume change.
void quorum_daemon::drop_disks() {
    for (unsigned index = 0; index < disks_.size(); ++index) {
        if (disks_[index] != nullptr && !has_volume(lease_.volumes_in_use(), index) &&
            !has_volume(lease_.volumes().to_come(), index) && has_written_) {
            log_.info("{}: no longer used", disks_[index]->snapshot().path);
            disks_[index].reset();
            claims_->release(index);
            volume_slots_[index] = format::slot_map(0);
        }
    }
}

// --- Events from Corosync.

std::unique_ptr<vote_thread> quorum_daemon::make_vote_thread() {
    const timings& times = config_.times;
    vote_thread_options options;
    options.expected = {config_.device.model, config_.device.votes, times.device_timeout,
                        times.sync_timeout};
    options.answer_timeout = times.answer + (times.sync_timeout - times.answer) / 2;
    // Corosync may be started hours after this daemon.
    options.registration_timeout = std::chrono::hours(24 * 365);
    // The listener is called on the vote thread, so each call only posts copies of its arguments.
    const auto posted = [this](auto handler) {
        return [this, handler](auto... arguments) {
            boost::asio::post(loop_, std::bind_front(handler, this, arguments...));
        };
    };
    vote_listener listener;
    listener.on_ring = posted(&quorum_daemon::handle_ring);
    listener.on_early_ring = [this](const membership_id& ring) {
        boost::asio::post(loop_, [=, this] { step(early_ring_was_seen{ring}); });
    };
    listener.on_quorum = posted(&quorum_daemon::handle_quorum);
    listener.on_accepted = posted(&quorum_daemon::handle_accepted);
    listener.on_withdrawn = posted(&quorum_daemon::handle_withdrawn);
    listener.on_settings = posted(&quorum_daemon::handle_options);
    listener.on_gather = [this](std::uint64_t due_ns) {
        boost::asio::post(loop_, [=, this] { step(gather_has_begun{due_ns}); });
    };
    listener.on_process = posted(&quorum_daemon::handle_process);
    listener.on_failure = posted(&quorum_daemon::handle_corosync_failure);
    return std::make_unique<vote_thread>(options, clock_, std::move(listener));
}

void quorum_daemon::handle_process(const result<pid_t>& pid) {
    if (const auto error = pid ? corosync_process_.follow(*pid) : pid.error()) {
        miss_safeguard(fmt::format(
            "diskhb-quorumd cannot watch Corosync's process ({}), so the other nodes wait longer "
            "when it ends; let the daemon share Corosync's PID namespace and call pidfd_open(2), "
            "and restart it",
            error.message()));
    }
}

void quorum_daemon::handle_ring(const membership_id& ring,
                                const std::vector<std::uint32_t>& members, bool is_waiting) {
    log_.info("Corosync: ring {} with nodes {}{}", ring_text(ring), fmt::join(members, ", "),
              is_waiting && corosync_.ring.known() ? ", waiting for this node's vote" : "");
    corosync_.ring = ring;
    corosync_.members = members;
    heuristics_.ring_has_changed();
    // A majority whose corosync.conf has no device is quorate without the vote.
    is_barred_ = 2 * members.size() < config_.nodes.size() && has_plan(config_.corosync_conf_path);
    if (is_barred_) {
        log_.warn("no vote for a minority: diskhb setup has not finished; run it again");
    }
    step(ring_has_changed{ring, slots_of(members, lease_.slots()), is_waiting, is_barred_});
    if (!know_all(members) || are_nodes_outdated_) {
        read_nodes();
    }
}

void quorum_daemon::handle_quorum(const quorum_news& news) {
    if (news.is_quorate != corosync_.is_quorate) {
        log_.info("Corosync: {}, {} of {} votes, {} needed",
                  news.is_quorate ? "quorate" : "no quorum", news.total_votes, news.expected_votes,
                  news.quorum);
    }
    if (const auto text = count_text(news); text != count_text(last_news_)) {
        log_.debug("Corosync: {}", text);
    }
    corosync_.is_quorate = news.is_quorate;
    corosync_.expected_votes = news.expected_votes;
    last_news_ = news;
    count_nodes();
    step(votes_were_counted{news.ring, news.nodes_suffice, news.has_reported_quorum});
    count_devices();
}

void quorum_daemon::count_devices() {
    step(devices_were_counted{last_news_.ring, slots_of(last_news_.with_device, lease_.slots()),
                              last_news_.words});
}

void quorum_daemon::handle_accepted(std::uint64_t generation) {
    become_ready();
    step(poll_was_accepted{generation});
}

void quorum_daemon::handle_withdrawn(std::uint64_t generation) {
    // Each poll reports the withdrawal again, which must not postpone the stop.
    const bool is_sooner =
        std::chrono::steady_clock::now() + farewell_timeout < stop_timer_.expiry();
    if (is_stopping_ && generation == last_order_.generation && is_sooner) {
        wait_for_farewell(farewell_timeout);
    }
    step(withdrawal_took_effect{generation, true});
}

void quorum_daemon::handle_corosync_failure(const std::string& what, bool is_final) {
    // The connection to Corosync is lost, but Corosync may still be running and counting this
    // node's vote. Only when the process has exited is the vote certain to have ended. The lease
    // needs to know this, because it writes the farewell block only after the vote has ended.
    if (is_final) {
        corosync_process_.when_ended([this] { step(ring_has_changed{}); });
    }
    if (is_stopping_) {
        return;
    }
    if (!is_final) {
        log_.warn("{}; retrying", what);
        become_ready();
        return;
    }
    // Corosync may just have been stopped. A lasting fault is an error at the next registration.
    log_.log(corosync_.ring.known() ? spdlog::level::warn : spdlog::level::err, "{}", what);
    corosync_.ring = {};
    corosync_.members = {};
    if (corosync_process_.is_watching() || last_order_.vote != format::vote_state::yes) {
        begin_stop(exit_failed);
        return;
    }
    // Nothing can show that the vote has ended, and each further block would prolong the wait of
    // the others. sync_timeout covers a node that falls silent with its Corosync, not a later one.
    exit_code_ = exit_failed;
    end("stopped without a farewell block: the other nodes wait as after this node's death");
}

// --- Logging, and status reports to systemd.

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
        log_.debug("lease: {}", status_text_);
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
    if (shown.blocks_rejected != 0 && !std::exchange(view.has_rejected, true)) {
        log_.warn(
            "{}: has a forged or foreign block, which is ignored; find out who else writes to it. "
            "diskhb quorum status counts further ones",
            shown.path);
    }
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

void quorum_daemon::miss_safeguard(std::string text) {
    log_.warn("{}", text);
    missing_safeguards_.push_back(std::move(text));
}

quorum_snapshot quorum_daemon::snapshot() const {
    quorum_snapshot shown;
    shown.now_ns = clock_->now_ns();
    shown.started_ns = started_ns_;
    shown.vote_since_ns = vote_since_ns_;
    shown.incarnation = incarnation_;
    shown.keeps_grants = memory_.works();
    shown.slot_warnings = slot_warnings();
    shown.missing_safeguards = missing_safeguards_;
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
