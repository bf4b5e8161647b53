// SPDX-License-Identifier: BSD-3-Clause
#include "machine.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "format/features.hpp"

namespace diskhb::quorum_sim {

using format::vote_state;

namespace {

std::uint64_t in_ns(milliseconds duration) noexcept {
    return static_cast<std::uint64_t>(duration.count()) * 1'000'000;
}

constexpr std::uint64_t poll_retry_ns = 20'000'000;
constexpr std::uint64_t marker_retry_ns = 20'000'000;
constexpr std::uint64_t marker_resend_ns = 200'000'000;
// Probability that a message from another node makes votequorum count the votes right after a poll.
constexpr double counted_early = 0.3;

}  // namespace

machine::machine(unsigned index, const settings& own, const node_clock& clock,
                 std::vector<std::shared_ptr<test::sim_port>> ports, std::uint64_t seed,
                 tracer trace)
    : index_(index),
      own_(own),
      clock_(clock),
      ports_(std::move(ports)),
      random_(seed),
      trace_(std::move(trace)),
      corosync_(fresh_corosync()) {}

votequorum_stand_in machine::fresh_corosync() const {
    const auto slewed_ns = [this](milliseconds duration) {
        return in_ns(duration) / static_cast<std::uint64_t>(1'000'000 + own_.slew_ppm) * 1'000'000;
    };
    return {slewed_ns(own_.device_timeout), slewed_ns(own_.times.sync_timeout)};
}

std::uint64_t machine::next_event_ns() const noexcept {
    if (!is_running()) {
        return never_ns;
    }
    std::uint64_t next_ns = corosync_hangs_ ? never_ns : corosync_.next_event_ns();
    if (daemon_) {
        if (!daemon_->main_hangs) {
            next_ns = std::min(next_ns, daemon_->wake_ns);
            for (const auto& volume : daemon_->volumes) {
                next_ns = std::min(next_ns, volume ? volume->ended_ns : never_ns);
            }
        }
        if (daemon_->call) {
            next_ns = std::min(next_ns, corosync_hangs_ ? never_ns : daemon_->call_ends_ns);
        } else if (!daemon_->votes_hang) {
            next_ns = std::min(next_ns, daemon_->next_poll_ns);
            next_ns = std::min(next_ns, daemon_->news ? daemon_->news_ns : never_ns);
            next_ns = std::min(next_ns, daemon_->proof_wake_ns);
            next_ns = std::min(next_ns, daemon_->devices_ns);
            if (daemon_->polls_again || corosync_.has_returned_marker() || is_undone()) {
                next_ns = 0;
            }
        }
    }
    return clock_.when(next_ns);
}

void machine::run(std::uint64_t now_ns) {
    if (!is_running()) {
        return;
    }
    const std::uint64_t local_ns = clock_.local(now_ns);
    if (!corosync_hangs_) {
        corosync_.run(local_ns, rotation_ns());
    }
    if (daemon_ && !daemon_->main_hangs) {
        run_main(local_ns);
    }
    if (daemon_ && daemon_->call && !corosync_hangs_ && local_ns >= daemon_->call_ends_ns) {
        end_call(local_ns);
    }
    if (daemon_ && !daemon_->votes_hang && !daemon_->call) {
        run_votes(local_ns);
    }
    // A poll that has waited in a hanging Corosync counts only after the expiry of the old vote.
    const bool may_poll_yes =
        (daemon_ && daemon_->call && daemon_->call->cast_vote) || corosync_.has_yes_on_its_way();
    has_old_vote_ = has_old_vote_ && (corosync_.counts_vote() || may_vote(now_ns) || may_poll_yes);
}

void machine::run_main(std::uint64_t local_ns) {
    reap(local_ns);
    drop_volumes();
    while (daemon_ && !daemon_->inbox.empty()) {
        const quorumd::lease_input input = daemon_->inbox.front();
        daemon_->inbox.pop_front();
        step(input, local_ns);
    }
    if (daemon_ && daemon_->stops && stop_is_pending_) {
        stop_is_pending_ = false;
        step(quorumd::stop_was_asked{}, local_ns);
    }
    if (daemon_ && local_ns >= daemon_->wake_ns) {
        step(quorumd::corosync_was_checked{daemon_->call ? daemon_->call_issued_ns : 0}, local_ns);
    }
}

void machine::step(const quorumd::lease_input& input, std::uint64_t local_ns) {
    const quorumd::lease_actions& actions = daemon_->logic.step(input, local_ns);
    kept_ = daemon_->logic.kept();
    mismatch_ = daemon_->logic.volumes().mismatch();
    for (const auto event : actions.events) {
        grants_continued_ += event == quorumd::lease_event::grant_continued ? 1 : 0;
        trace(quorumd::name_of(event), daemon_->logic.block().joined.number);
    }
    daemon_->has_written = actions.can_write;
    if ((actions.can_write || own_.how == quorumd::mode::tie_breaker) &&
        !std::exchange(daemon_->is_registered, true) && corosync_.ring().known()) {
        // The daemon registers with Corosync, which reports the ring.
        daemon_->inbox.push_back(quorumd::early_ring_was_seen{corosync_.ring()});
        daemon_->news =
            quorumd::ring_has_changed{corosync_.ring(), members_, corosync_.is_vote_set()};
        daemon_->news_ns = local_ns + 1'000'000;
    }
    for (const unsigned volume : actions.writes) {
        submit(volume, true, local_ns);
    }
    for (const unsigned volume : actions.reads) {
        submit(volume, false, local_ns);
    }
    daemon_->wake_ns = std::max(actions.wake_ns, local_ns + 1);
    if (daemon_->order != daemon_->logic.vote()) {
        if (daemon_->order.generation != daemon_->logic.vote().generation) {
            trace("order", static_cast<std::uint64_t>(daemon_->logic.vote().vote));
        }
        daemon_->order = daemon_->logic.vote();
        daemon_->next_poll_ns = local_ns;
    }
    if (actions.slot_is_taken || actions.has_stopped) {
        trace(actions.has_stopped ? "daemon has stopped" : "slot is taken", 0);
        if (actions.has_stopped) {
            farewells_ = daemon_->logic.farewells();
        }
        corosync_.unregister(local_ns, rotation_ns());
        end_daemon();
    } else if (actions.must_end && !daemon_->stops) {
        had_to_end_ = daemon_->stops = stop_is_pending_ = true;
        const quorumd::volume_agreement& agreement = daemon_->logic.volumes();
        const quorumd::volume_objection& why = agreement.objection();
        trace("must end", static_cast<std::uint64_t>(why.why));
        changed_to_ = why.why == quorumd::volume_objection::reason::changed_volumes
                          ? agreement.highest(why.slot)
                          : format::volume_set{};
        daemon_->wake_ns = local_ns;
    }
}

// Handles the vote order first, then the event, like vote_thread::worker.
void machine::drive(const quorumd::poll_input& input, std::uint64_t local_ns) {
    daemon& each = *daemon_;
    each.plan.step(each.order, local_ns);
    quorumd::poll_actions actions = each.plan.step(input, local_ns);
    if (actions.needs_token && !actions.poll) {
        if (!corosync_hangs_) {
            corosync_.send_marker(quorumd::plain_marker, local_ns, rotation_ns());
        }
        actions = each.plan.step(quorumd::token_was_sought{}, local_ns);
    }
    each.next_poll_ns = actions.wake_ns;
    if (actions.poll) {
        begin_call(*actions.poll, local_ns);
    }
}

void machine::begin_call(const quorumd::poll_request& request, std::uint64_t local_ns) {
    daemon& each = *daemon_;
    each.call = request;
    each.call_issued_ns = local_ns;
    const bool is_slow = random_.chance(0.02);
    each.call_ends_ns = local_ns + random_.between(50'000, is_slow ? own_.poll_slow_ns : 2'000'000);
}

void machine::run_votes(std::uint64_t local_ns) {
    daemon& each = *daemon_;
    while (corosync_.has_returned_marker()) {
        const std::uint64_t number = corosync_.take_returned_marker();
        each.token_seen_ns = local_ns;
        drive(quorumd::token_was_seen{}, local_ns);
        follow_withdrawal(quorumd::marker_has_returned{number, corosync_.is_vote_set()}, local_ns);
        if (each.call) {
            return;
        }
    }
    if (local_ns >= each.proof_wake_ns) {
        follow_withdrawal(quorumd::time_has_passed{}, local_ns);
    }
    if (each.polls_again) {
        each.polls_again = false;
        begin_call({each.plan.ring(), false, std::nullopt}, local_ns);
    } else if (each.news && local_ns >= each.news_ns) {
        quorumd::ring_has_changed news = *each.news;
        news.is_waiting =
            news.is_waiting && (each.plan.waits_for_orders() || !each.plan.ring().known());
        each.news.reset();
        each.inbox.push_back(news);
        each.wake_ns = local_ns;
        follow_withdrawal(quorumd::vote_flag_was_seen{corosync_.is_vote_set()}, local_ns);
        drive(quorumd::ring_was_seen{news.ring, false, corosync_.is_device_alive()}, local_ns);
        tell_devices(local_ns);
    } else if (is_undone()) {
        each.is_voting = false;
        each.token_seen_ns = local_ns;
        drive(quorumd::vote_was_undone{}, local_ns);
    } else if (local_ns >= each.devices_ns) {
        tell_devices(local_ns);
    } else if (local_ns >= each.next_poll_ns) {
        drive(quorumd::time_has_passed{}, local_ns);
    }
}

// Handles the actions of `withdrawal` in the same way as vote_thread::worker.
void machine::follow_withdrawal(const quorumd::withdrawal_input& input, std::uint64_t local_ns) {
    daemon& each = *daemon_;
    quorumd::withdrawal_actions actions = each.proof.step(input, local_ns);
    if (actions.in_force && !each.plan.is_announced()) {
        each.plan.step(quorumd::poll_was_delivered{}, local_ns);
        tell_devices(local_ns);
    }
    if (actions.in_force) {
        each.inbox.push_back(quorumd::withdrawal_took_effect{*actions.in_force, true});
        each.wake_ns = local_ns;
    }
    each.polls_again = each.polls_again || actions.poll_again;
    if (actions.send && !corosync_hangs_ &&
        corosync_.send_marker(*actions.send, local_ns, rotation_ns())) {
        actions = each.proof.step(quorumd::marker_was_sent{*actions.send}, local_ns);
    }
    each.proof_wake_ns = actions.wake_ns;
}

// Corosync executes the call, whatever the calling thread does in the meantime.
void machine::end_call(std::uint64_t local_ns) {
    daemon& each = *daemon_;
    const quorumd::poll_request request = *each.call;
    each.call.reset();
    const bool had_vote = has_vote();
    const bool accepted = corosync_.poll(request.ring, request.cast_vote, local_ns, rotation_ns(),
                                         each.call_issued_ns != each.token_seen_ns);
    if (random_.chance(counted_early)) {
        corosync_.count_again();
    }
    late_withdrawals_ += accepted && corosync_.counts_late() && !corosync_.has_token() ? 1 : 0;
    if (has_vote() != had_vote) {
        trace(has_vote() ? "has the vote" : "has no vote", corosync_.ring().sequence);
    }
    const quorumd::poll_was_answered answer{request, each.call_issued_ns, accepted};
    each.plan.step(each.order, local_ns);  // it may have come during the call
    const quorumd::poll_actions next = each.plan.step(answer, local_ns);
    each.next_poll_ns = next.poll || next.needs_token ? local_ns : next.wake_ns;
    if (accepted && request.generation) {
        each.inbox.push_back(quorumd::poll_was_accepted{*request.generation});
        each.wake_ns = local_ns;
    }
    if (accepted) {
        each.is_voting = request.cast_vote;
        tell_devices(local_ns);
    }
    follow_withdrawal(answer, local_ns);
}

bool machine::may_vote(std::uint64_t now_ns) const noexcept {
    if (!is_running() || !daemon_) {
        return false;
    }
    const quorumd::vote_order& order = daemon_->logic.vote();
    return order.vote == vote_state::yes && order.ring == corosync_.ring() &&
           clock_.local(now_ns) < daemon_->logic.rules().vote().end_ns();
}

bool machine::see_quorum(bool is_quorate, std::uint64_t now_ns) {
    if (std::exchange(is_quorate_, is_quorate) == is_quorate) {
        return false;
    }
    trace(is_quorate ? "quorate with" : "inquorate with", members_.words[0]);
    if (daemon_) {
        daemon_->devices_ns = clock_.local(now_ns) + 1'000'000;
    }
    return true;
}

bool machine::give_word(std::uint64_t now_ns) {
    if (!is_running() || !takes_commands()) {
        return false;
    }
    const quorumd::lease_safety& rules = daemon_->logic.rules();
    if (rules.awaited().empty() || rules.chain().is_sick() ||
        !daemon_->logic.is_ready(clock_.local(now_ns)) ||
        !rules.word().writers_outside(members_).empty()) {
        return false;
    }
    trace("override", members_.words[0]);
    step(quorumd::override_was_given{}, clock_.local(now_ns));
    return true;
}

bool machine::is_blind_to(const machine& other) const noexcept {
    if (seen_since_.empty() || !other.daemon_) {
        return false;
    }
    const format::quorum_block& block = other.daemon_->logic.block();
    if (!daemon_ || block.vote != vote_state::yes) {
        return true;
    }
    std::array<std::uint64_t, quorumd::volumes_max> seen{};
    for (unsigned index = 0; index < seen.size(); ++index) {
        const auto& volume = daemon_->volumes[index];
        seen[index] =
            volume && seen_since_[volume->place].test(format::ballot_slot(block.vote_epoch)) ? 1
                                                                                             : 0;
    }
    const quorumd::volume_agreement& own = daemon_->logic.volumes();
    return quorumd::volume_majority(own.in_force(), is_changing() ? own.to_come() : 0)
               .reached(seen) == 0;
}

bool machine::may_have_old_vote(std::uint64_t now_ns) const noexcept {
    return has_old_vote_ &&
           clock_.local(now_ns) <
               resumed_ns_ + in_ns(members_.count() == 1 ? own_.times.hold : own_.times.drop) +
                   in_ns(own_.device_timeout) + own_.token_loss_ns + own_.poll_slow_ns;
}

void machine::change_ring(const quorumd::membership_id& ring, const quorumd::slot_set& members,
                          std::uint64_t now_ns) {
    const std::uint64_t local_ns = clock_.local(now_ns);
    corosync_.change_ring(ring, local_ns, random_.chance(0.5));
    members_ = members;
    is_quorate_ = false;
    trace("ring", ring.sequence);
    // If the daemons do not compare their volumes, a daemon that has not registered with Corosync
    // gets this report too, which is harmless.
    const bool is_told = daemon_ && (daemon_->is_registered || !own_.compares_volumes);
    if (is_told && daemon_->logic.state() != format::quorum_state::stopped) {
        daemon_->news = quorumd::ring_has_changed{ring, members, corosync_.is_waiting()};
        daemon_->news_ns = local_ns + random_.between(100'000, 20'000'000);
    }
}

void machine::set_token(bool has_token, std::uint64_t now_ns) {
    if (has_token != corosync_.has_token()) {
        trace(has_token ? "token is back" : "token is lost", corosync_.ring().sequence);
        corosync_.set_token(has_token, clock_.local(now_ns), rotation_ns());
    }
}

std::string machine::describe() const {
    if (!daemon_) {
        return fmt::format("node {}: {}, no daemon", index_ + 1, is_up_ ? "up" : "down");
    }
    const format::quorum_block& block = daemon_->logic.block();
    std::string text = fmt::format(
        "node {}: ring {} vote {}; block {} state {} ready {} ring {} joined {} granting {} epoch "
        "{} order {} accepted {} volumes {} new {} phase {} generation {}",
        index_ + 1, corosync_.ring().sequence, has_vote(), block.sequence,
        static_cast<int>(block.state), block.ready, block.ring.sequence, block.joined.number,
        static_cast<int>(block.granting), block.value.epoch, static_cast<int>(daemon_->order.vote),
        block.accepted, volumes().in_force, volumes().to_come,
        static_cast<int>(block.volumes.phase), block.volumes.generation);
    text += fmt::format(" objection {} heirs {:b}",
                        static_cast<int>(daemon_->logic.volumes().objection().why),
                        block.record.heirs.words[0]);
    for (format::slot_index slot = 0; slot < own_.slots; ++slot) {
        const quorumd::neighbour& other = daemon_->logic.seen(slot);
        if (slot != index_ && other.newest() != nullptr) {
            text += fmt::format("; sees of {} block {} state {} ring {} joined {}{}", slot + 1,
                                other.newest()->sequence, static_cast<int>(other.newest()->state),
                                other.newest()->ring.sequence, other.newest()->joined.number,
                                other.may_start_again() ? ", another life" : "");
        }
    }
    return text;
}

// Ends the process and frees its memory; I/O in flight continues on the volumes.
void machine::end_daemon() {
    const auto set_process_ends = [this](bool ends) {
        for (const auto& port : ports_) {
            port->set_process_ends(ends);
        }
    };
    set_process_ends(true);
    daemon_.reset();
    set_process_ends(false);
}

void machine::crash(std::uint64_t now_ns) {
    is_up_ = false;
    is_frozen_ = false;
    corosync_hangs_ = false;
    if (clock_.is_stopped()) {
        clock_.go_on(now_ns);
    }
    has_old_vote_ = false;
    end_daemon();
    kept_.reset();
    trace("crash", 0);
}

void machine::kill_daemon(std::uint64_t now_ns) {
    // Corosync still executes a call that was already sent.
    if (daemon_ && daemon_->call && !corosync_hangs_) {
        end_call(clock_.local(now_ns));
    }
    end_daemon();
}

void machine::boot(std::uint64_t now_ns, bool with_daemon) {
    is_up_ = true;
    corosync_ = fresh_corosync();
    members_ = {};
    trace("boot", 0);
    if (with_daemon) {
        start_daemon(now_ns);
    }
}

void machine::thaw(std::uint64_t now_ns) {
    is_frozen_ = false;
    trace("thaw", 0);
    resumed_ns_ = clock_.local(now_ns);
    has_old_vote_ = true;
    // After a freeze, Corosync's main loop first handles the timers that have expired.
    if (!corosync_hangs_) {
        corosync_.run(clock_.local(now_ns), rotation_ns());
    }
}

void machine::pause(std::uint64_t now_ns) {
    trace("pause", clock_.local(now_ns));
    clock_.stop(now_ns);
}

void machine::resume(std::uint64_t now_ns) {
    clock_.go_on(now_ns);
    trace("resume", clock_.local(now_ns));
    resumed_ns_ = clock_.local(now_ns);
    has_old_vote_ = true;
    seen_since_.assign(ports_.size(), {});
}

void machine::jump_clock(std::uint64_t now_ns, std::uint64_t forward_ns) {
    trace("clock jumps", forward_ns);
    clock_.jump(now_ns, forward_ns);
}

void machine::start_daemon(std::uint64_t now_ns) {
    const std::uint64_t local_ns = clock_.local(now_ns);
    quorumd::lease_options options;
    options.slot = static_cast<format::slot_index>(index_);
    options.node_id = options.slot + 1U;
    options.slots = own_.slots;
    options.volumes = static_cast<unsigned>(std::popcount(file_.in_force));
    options.incarnation = random_.next() | 1;
    options.times = own_.times;
    options.ties = own_.ties;
    options.score = 1;
    options.former = kept_;
    options.mismatch = mismatch_;
    options.farewells = std::exchange(farewells_, {});
    options.statement.features = is_older_ ? 0 : format::quorum_features();
    std::vector<unsigned> places;
    for (const quorumd::volume_mask named : {file_.in_force, file_.to_come & ~file_.in_force}) {
        for (unsigned place = 0; place < ports_.size(); ++place) {
            if (quorumd::has_volume(named, place)) {
                options.new_volumes |= quorumd::has_volume(file_.to_come, place)
                                           ? quorumd::volume_mask{1} << places.size()
                                           : 0;
                places.push_back(place);
            }
        }
    }
    if (own_.compares_volumes) {
        options.how = own_.how;
    }
    const std::uint64_t answer_ns = in_ns(own_.times.answer);
    const quorumd::poll_plan_options polls{
        in_ns(own_.times.device_timeout) / 2, poll_retry_ns,
        answer_ns + (in_ns(own_.times.sync_timeout) - answer_ns) / 2};
    daemon_ = std::make_unique<daemon>(
        options, polls, quorumd::withdrawal_options{marker_retry_ns, marker_resend_ns});
    const quorumd::slot_set all{{(std::uint64_t{1} << own_.slots) - 1, 0}};
    daemon_->inbox.push_back(
        quorumd::electorate{own_.how, all, device_votes(), expected_votes(), device_votes()});
    corosync_.forget_markers();
    for (unsigned index = 0; index < places.size(); ++index) {
        add_volume(index, places[index]);
    }
    had_to_end_ = false;
    daemon_->wake_ns = local_ns;
    daemon_->next_poll_ns = never_ns;
    seen_since_.clear();
    if (own_.intruder != nullptr) {
        own_.intruder->ambush(options.slot);
    }
    trace("daemon starts", options.incarnation);
}

void machine::stop_daemon(std::uint64_t now_ns) {
    if (daemon_) {
        daemon_->stops = true;
        stop_is_pending_ = true;
        daemon_->wake_ns = clock_.local(now_ns);
        trace("daemon stops", 0);
    }
}

void machine::hang_main(bool hangs) noexcept {
    if (daemon_) {
        daemon_->main_hangs = hangs;
    }
}

void machine::hang_corosync(bool hangs, std::uint64_t now_ns) {
    if (std::exchange(corosync_hangs_, hangs) == hangs) {
        return;
    }
    trace(hangs ? "Corosync hangs" : "Corosync goes on", 0);
    if (!hangs) {
        resumed_ns_ = clock_.local(now_ns);
        has_old_vote_ = true;
    }
}

void machine::hang_votes(bool hangs) noexcept {
    if (daemon_) {
        daemon_->votes_hang = hangs;
    }
}

}  // namespace diskhb::quorum_sim
