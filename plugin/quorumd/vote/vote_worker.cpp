// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorumd/vote/vote_worker.hpp"

#include <fmt/format.h>
#include <pthread.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "plugin/quorumd/vote/gather_watch.hpp"
#include "plugin/quorumd/vote/settings_watch.hpp"

namespace diskhb::quorumd {

using corosync::error_code;
using corosync::to_error;

namespace {

using namespace std::chrono_literals;

constexpr milliseconds connect_interval = 1s;
constexpr milliseconds expected_interval = 100ms;
constexpr milliseconds poll_retry = 200ms;
constexpr milliseconds marker_retry = 100ms;
constexpr milliseconds marker_resend = 1s;
// Maximum sleep: the timer's clock stops while the machine is suspended, but the
// clock used for the orders does not.
constexpr milliseconds wake_interval_max = 250ms;

// Corosync's libraries copy each dispatched message into a 1 MiB buffer on the stack
// (IPC_DISPATCH_SIZE, lib/util.h). Threads of a daemon that locks its memory have smaller stacks.
constexpr std::size_t stack_bytes = 2 * 1024 * 1024;

// Starts a thread with a stack of at least `bytes`.
template <class Function>
std::thread start_with_stack(std::size_t bytes, Function function) {
    pthread_attr_t usual;
    pthread_attr_t larger;
    std::size_t usual_bytes = 0;
    if (pthread_getattr_default_np(&usual) != 0 || pthread_getattr_default_np(&larger) != 0) {
        return std::thread(std::move(function));
    }
    (void)pthread_attr_getstacksize(&usual, &usual_bytes);
    if (usual_bytes < bytes && pthread_attr_setstacksize(&larger, bytes) == 0) {
        (void)pthread_setattr_default_np(&larger);
    }
    std::thread thread(std::move(function));
    (void)pthread_setattr_default_np(&usual);
    (void)pthread_attr_destroy(&usual);
    (void)pthread_attr_destroy(&larger);
    return thread;
}

poll_plan_options plan_options(const vote_thread_options& options) {
    return {to_ns(options.expected.timeout) / 2, to_ns(poll_retry), to_ns(options.answer_timeout)};
}

}  // namespace

vote_thread::worker::worker(vote_thread_options options, std::shared_ptr<const clock> clock,
                            vote_listener listener)
    : options_(std::move(options)),
      clock_(std::move(clock)),
      listener_(std::move(listener)),
      meter_(*clock_),
      work_(loop_.get_executor()),
      timer_(loop_),
      word_timer_(loop_),
      marker_timer_(loop_),
      session_(loop_, options_, meter_,
               {[this](const membership_id& ring, std::span<const std::uint32_t> node_ids) {
                    handle_nodelist(ring, node_ids);
                },
                [this] {
                    boost::asio::post(loop_, [this] {
                        is_in_sync_ = false;
                        notify_quorum();
                    });
                },
                [this] {
                    boost::asio::post(loop_, [this] {
                        send_word();
                        notify_quorum();
                    });
                },
                [this](std::uint64_t number) {
                    boost::asio::post(loop_, [this, number] { handle_marker(number); });
                },
                [this](const std::string& what) { fail(what); }}),
      plan_(plan_options(options_)),
      withdrawal_({to_ns(marker_retry), to_ns(marker_resend)}) {}

// --- Called by the vote_thread object.

void vote_thread::worker::start() {
    has_ended_ = false;
    is_watching_ = true;
    start_with_stack(stack_bytes, [self = shared_from_this()] { self->run_second(); }).detach();
    thread_ = start_with_stack(stack_bytes, [self = shared_from_this()] { self->run(); });
}

void vote_thread::worker::follow(const vote_order& order) {
    const std::lock_guard lock(mutex_);
    order_ = order;
    // Queue only one drive() at a time, so that the calls do not pile up while the thread is
    // blocked in a call or has exited.
    if (!std::exchange(is_order_new_, true)) {
        boost::asio::post(loop_, [this] { drive(time_has_passed{}); });
    }
}

void vote_thread::worker::tell(const volume_word& word) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(word_, word) != word) {
        boost::asio::post(loop_, [this] { send_word(); });
    }
}

bool vote_thread::worker::stop() {
    bool has_ended = false;
    {
        std::unique_lock lock(mutex_);
        if (std::exchange(is_stopping_, true)) {
            return has_ended_;
        }
        boost::asio::post(loop_, [this] { finish(); });
        early_loop_.stop();
        settings_loop_.stop();
        ended_.wait_for(lock, options_.stop_timeout,
                        [this] { return has_ended_ && !is_watching_; });
        has_ended = has_ended_;
    }
    {
        const std::lock_guard lock(listener_mutex_);
        is_silenced_ = true;
    }
    if (thread_.joinable()) {
        has_ended ? thread_.join() : thread_.detach();
    }
    return has_ended;
}

// The second thread does what the vote thread cannot wait for.
void vote_thread::worker::run_second() {
    watch_early_rings();
    if (counters_.is_registered) {
        gather_watch gathers(settings_loop_, *clock_, [this](std::uint64_t due_ns) {
            if (listener_.on_gather) {
                call_listener([&] { listener_.on_gather(due_ns); });
            }
        });
        const settings_watch settings(settings_loop_, [&](const device_options& in_force) {
            gathers.set_consensus(in_force.consensus);
            call_listener([&] { listener_.on_settings(in_force); });
        });
        const auto work = boost::asio::make_work_guard(settings_loop_);
        settings_loop_.run();
    }
    {
        const std::lock_guard lock(mutex_);
        is_watching_ = false;
    }
    ended_.notify_all();
}

// Reports Corosync's memberships until the device is registered. Requests to cmap and the
// registration can block for a whole sync phase, and that phase can be waiting for this node to
// join a ballot.
void vote_thread::worker::watch_early_rings() {
    bool is_tracking = false;
    corosync::votequorum::handlers call;
    call.on_nodelist = [this](const corosync::membership_id& ring, auto) {
        call_listener([&] { listener_.on_early_ring({ring.node_id, ring.sequence}); });
    };
    call.on_lost = [&](const error_code&) { is_tracking = false; };
    corosync::votequorum connection(early_loop_, std::move(call));
    const auto work = boost::asio::make_work_guard(early_loop_);
    while (!early_loop_.stopped()) {
        is_tracking = is_tracking || (!connection.connect() && !connection.track());
        early_loop_.run_for(connect_interval);
    }
}

// --- Called on the vote thread.

void vote_thread::worker::run() {
    started_ns_ = clock_->now_ns();
    boost::asio::post(loop_, [this] { connect(); });
    loop_.run();
    {
        const std::lock_guard lock(mutex_);
        has_ended_ = true;
    }
    ended_.notify_all();
}

void vote_thread::worker::connect() {
    const std::optional<session_failure> failure = session_.open();
    counters_.call_ns_max = meter_.max_ns();
    if (failure) {
        connect_later(*failure);
        return;
    }
    counters_.is_connected = true;
    counters_.is_registered = true;
    early_loop_.stop();
    send_word();
    drive(time_has_passed{});
}

void vote_thread::worker::connect_later(const session_failure& failure) {
    const std::uint64_t end_ns = started_ns_ + to_ns(options_.registration_timeout);
    if (!failure.may_pass || clock_->now_ns() >= end_ns) {
        fail(failure.what);
        return;
    }
    if (!failure.is_expected && !std::exchange(has_reported_wait_, true)) {
        call_listener([&] { listener_.on_failure(failure.what, false); });
    }
    timer_.expires_after(failure.is_expected ? expected_interval : connect_interval);
    timer_.async_wait([this](const error_code& error) {
        if (!error) {
            connect();
        }
    });
}

// Called from the dispatch function of Corosync's library. No other call to Corosync may be made
// until that function has returned, so the work is posted to the loop.
void vote_thread::worker::handle_nodelist(const membership_id& ring,
                                          std::span<const std::uint32_t> node_ids) {
    std::vector<std::uint32_t> members(node_ids.begin(), node_ids.end());
    std::sort(members.begin(), members.end());
    boost::asio::post(loop_, [this, ring, members] {
        if (session_.is_registered()) {
            notify_ring(ring, members);
        }
    });
}

void vote_thread::worker::notify_ring(const membership_id& ring,
                                      const std::vector<std::uint32_t>& members) {
    ring_was_seen seen{ring, is_in_sync_};
    if (!has_ring_) {
        const result<quorum_news> first = session_.news();
        seen.is_device_alive = first && first->is_device_alive;
    }
    // An overdue answer goes first: in a series of memberships, each may last only milliseconds.
    drive(seen);
    if (!session_.is_registered()) {
        return;
    }
    const result<quorum_news> news = read_news();
    // votequorum_sync_init waits for a poll only if the device is alive, which depends only on
    // whether we have been polling. The first membership is reported by trackstart, not
    // necessarily during a sync phase; there, a hasty "no" would end an earlier daemon's vote.
    const bool is_first = !std::exchange(has_ring_, true);
    const bool is_waiting = news && news->is_device_alive && plan_.waits_for_orders() &&
                            (!is_first || news->has_device_vote);
    is_in_sync_ = is_in_sync_ || (is_waiting && !is_first);
    call_listener([&] { listener_.on_ring(ring, members, is_waiting); });
    // Report the vote count last, so that it does not delay our vote in the sync phase.
    if (news) {
        call_listener([&] { listener_.on_quorum(*news); });
    }
}

result<quorum_news> vote_thread::worker::read_news() {
    result<quorum_news> news = session_.news();
    if (news && !plan_.is_announced()) {
        news->ring = {};
    }
    return news;
}

void vote_thread::worker::notify_quorum() {
    if (!session_.is_registered()) {
        return;
    }
    if (const result<quorum_news> news = read_news()) {
        follow_withdrawal(vote_flag_was_seen{news->has_device_vote});
        call_listener([&] { listener_.on_quorum(*news); });
        if (is_voting_ && !news->has_device_vote) {
            drive(vote_was_undone{});
        }
    }
}

void vote_thread::worker::send_word() {
    volume_word word;
    {
        const std::lock_guard lock(mutex_);
        word = word_;
    }
    if (!session_.is_registered() || session_.tell(word)) {
        return;
    }
    word_timer_.expires_after(marker_retry);
    word_timer_.async_wait([this](const error_code& error) {
        if (!error) {
            send_word();
        }
    });
}

// Sends at most one poll, so that events that have arrived in the meantime are handled before the
// next poll.
void vote_thread::worker::drive(const poll_input& input) {
    vote_order order;
    {
        const std::lock_guard lock(mutex_);
        if (is_stopping_) {
            return;
        }
        order = order_;
        is_order_new_ = false;
    }
    plan_.step(order, clock_->now_ns());
    const poll_actions actions = plan_.step(input, clock_->now_ns());
    if (!session_.is_registered()) {
        return;
    }
    if (actions.poll) {
        poll(*actions.poll);
    } else {
        arm(actions.wake_ns);
    }
}

void vote_thread::worker::poll(const poll_request& request) {
    const std::uint64_t issued_ns = clock_->now_ns();
    const error_code error = session_.poll(request.ring, request.cast_vote);
    const bool was_refused =
        error == to_error(CS_ERR_MESSAGE_ERROR) || error == to_error(CS_ERR_TRY_AGAIN);
    if (error && !was_refused) {
        fail(fmt::format("votequorum rejected the quorum device's poll: {}", error.message()));
        return;
    }
    count(request, !error);
    const poll_actions next =
        plan_.step(poll_was_answered{request, issued_ns, !error}, clock_->now_ns());
    // Plan the next poll before reporting the result of this one: the vote may have expired during
    // the call.
    if (next.poll) {
        boost::asio::post(loop_, [this] { drive(time_has_passed{}); });
    } else {
        arm(next.wake_ns);
    }
    if (!error && request.generation) {
        call_listener([&] { listener_.on_accepted(*request.generation); });
    }
    if (!error) {
        boost::asio::post(loop_, [this] { notify_quorum(); });
    }
    follow_withdrawal(poll_was_answered{request, issued_ns, !error});
}

void vote_thread::worker::handle_marker(std::uint64_t number) {
    if (!session_.is_registered()) {
        return;
    }
    // If news() fails, either the marker message will be resent, or the connection has been lost.
    if (const result<quorum_news> news = session_.news()) {
        follow_withdrawal(marker_has_returned{number, news->has_device_vote});
    }
}

void vote_thread::worker::follow_withdrawal(const withdrawal_input& input) {
    if (!session_.is_registered()) {
        return;
    }
    withdrawal_actions actions = withdrawal_.step(input, clock_->now_ns());
    if (actions.in_force && !plan_.is_announced()) {
        plan_.step(poll_was_delivered{}, clock_->now_ns());
        boost::asio::post(loop_, [this] { notify_quorum(); });
    }
    if (actions.in_force) {
        call_listener([&] { listener_.on_withdrawn(*actions.in_force); });
    }
    if (actions.poll_again) {
        boost::asio::post(loop_, [this] {
            if (session_.is_registered()) {
                poll({plan_.ring(), false, std::nullopt});
            }
        });
    }
    if (actions.send && !session_.send_marker(*actions.send)) {
        actions = withdrawal_.step(marker_was_sent{*actions.send}, clock_->now_ns());
    }
    wait_for_marker(actions.wake_ns);
}

void vote_thread::worker::wait_for_marker(std::uint64_t wake_ns) {
    if (wake_ns == never_ns) {
        marker_timer_.cancel();
        return;
    }
    const std::uint64_t now_ns = clock_->now_ns();
    marker_timer_.expires_after(std::chrono::nanoseconds(wake_ns - std::min(wake_ns, now_ns)));
    marker_timer_.async_wait([this](const error_code& error) {
        if (!error) {
            follow_withdrawal(time_has_passed{});
        }
    });
}

void vote_thread::worker::count(const poll_request& request, bool was_accepted) {
    counters_.call_ns_max = meter_.max_ns();
    if (!was_accepted) {
        ++counters_.polls_refused;
        return;
    }
    ++(request.cast_vote ? counters_.polls_yes : counters_.polls_no);
    counters_.last_accepted_ns = clock_->now_ns();
    if (is_voting_ && !request.cast_vote && !request.generation) {
        ++counters_.withdrawals;
    }
    is_voting_ = request.cast_vote;
}

void vote_thread::worker::arm(std::uint64_t wake_ns) {
    const std::uint64_t now_ns = clock_->now_ns();
    const std::uint64_t wait_ns =
        std::min(wake_ns - std::min(wake_ns, now_ns), to_ns(wake_interval_max));
    timer_.expires_after(std::chrono::nanoseconds(wait_ns));
    timer_.async_wait([this](const error_code& error) {
        if (!error) {
            drive(time_has_passed{});
        }
    });
}

// Votes no, unregisters the device and stops the thread, on request or after a failure.
void vote_thread::worker::finish() {
    if (session_.is_registered()) {
        if (plan_.ring().known()) {
            session_.poll(plan_.ring(), false);
        }
        session_.unregister();
    }
    end();
}

void vote_thread::worker::fail(const std::string& what) {
    finish();
    call_listener([&] { listener_.on_failure(what, true); });
}

void vote_thread::worker::end() {
    session_.close();
    counters_.is_connected = false;
    counters_.is_registered = false;
    timer_.cancel();
    word_timer_.cancel();
    settings_loop_.stop();
    marker_timer_.cancel();
    work_.reset();
    loop_.stop();
}

template <class Call>
void vote_thread::worker::call_listener(const Call& call) {
    const std::lock_guard lock(listener_mutex_);
    if (!is_silenced_) {
        call();
    }
}

}  // namespace diskhb::quorumd
