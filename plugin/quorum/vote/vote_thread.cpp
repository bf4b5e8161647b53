// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/vote_thread.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/thread_name.hpp"
#include "plugin/corosync/client_thread.hpp"
#include "plugin/corosync/process_id.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/quorum/lease/withdrawal.hpp"
#include "plugin/quorum/vote/settings_watch.hpp"
#include "plugin/quorum/vote/vote_session.hpp"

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

poll_plan_options plan_options(const vote_thread_options& options) {
    return {to_ns(options.expected.timeout) / 2, to_ns(poll_retry), to_ns(options.answer_timeout)};
}

// Notices when Corosync begins to form a new membership, which only its statistics show (stats.srp
// in cmap_keys(7)). Like settings_watch, it must not run on the thread that polls.
class gather_watch {
  public:
    using listener = std::function<void(std::uint64_t due_ns)>;  // see gather_has_begun

    gather_watch(boost::asio::io_context& context, const clock& time, listener on_gather)
        : clock_(time),
          on_gather_(std::move(on_gather)),
          timer_(context),
          statistics_(context, {}) {
        look();
    }

    void set_consensus(milliseconds consensus) noexcept { consensus_ = consensus; }

  private:
    static constexpr milliseconds look_interval{500};

    struct reading {
        std::uint64_t gathers = 0;
        std::uint64_t memberships = 0;
    };

    void look() {
        const std::optional<reading> before = last_;
        last_ = read();
        if (before && last_ && last_->gathers != before->gathers &&
            last_->memberships == before->memberships) {
            on_gather_(clock_.now_ns() + to_ns(consensus_));
        }
        daemon::run_after(timer_, look_interval, [this] { look(); });
    }

    // In this order, a membership that forms between the requests is not taken for a new gather.
    std::optional<reading> read() {
        if (!last_ && statistics_.connect(CMAP_MAP_STATS)) {
            return std::nullopt;
        }
        const auto gathers = statistics_.number("stats.srp.gather_entered");
        const auto memberships = statistics_.number("stats.srp.operational_entered");
        return gathers && memberships ? std::optional(reading{*gathers, *memberships})
                                      : std::nullopt;
    }

    const clock& clock_;
    listener on_gather_;
    boost::asio::steady_timer timer_;
    corosync::cmap statistics_;
    milliseconds consensus_{0};
    std::optional<reading> last_;  // unset while not connected
};

}  // namespace

// The state shared by the vote_thread object and its thread. Both own it, because the thread may
// outlive the object: it is detached if Corosync is not responding. Members belong to the vote
// thread, except where noted.
class vote_thread::worker : public std::enable_shared_from_this<worker> {
  public:
    worker(vote_thread_options options, std::shared_ptr<const clock> clock, vote_listener listener);

    // Called by the vote_thread object, on the thread that uses that object.
    void start();
    bool stop();

    // Callable from any thread.
    void follow(const vote_order& order);
    void tell(const volume_word& word);
    std::uint64_t in_call_since_ns() const noexcept { return meter_.since_ns(); }
    const vote_counters& counters() const noexcept { return counters_; }

  private:
    void run();
    void run_second();
    void watch_early_rings();
    void connect();
    void connect_later(const session_failure& failure);
    void handle_nodelist(const membership_id& ring, std::span<const std::uint32_t> node_ids);
    void notify_ring(const membership_id& ring, const std::vector<std::uint32_t>& members);
    result<quorum_news> read_news();
    void notify_quorum();
    void send_word();
    void drive(const poll_input& input);
    void poll(const poll_request& request);
    void count(const poll_request& request, bool was_accepted);
    void handle_marker(std::uint64_t number);
    void register_again();
    void follow_withdrawal(const withdrawal_input& input);
    void wait_for_marker(std::uint64_t wake_ns);
    void arm(std::uint64_t wake_ns);
    void finish(std::uint64_t latest_ns);
    void fail(const std::string& what);
    void call_listener(const auto& call) {
        const std::lock_guard lock(listener_mutex_);
        if (!is_silenced_) {
            call();
        }
    }

    const vote_thread_options options_;
    const std::shared_ptr<const clock> clock_;
    const vote_listener listener_;
    call_meter meter_;        // readable from any thread
    vote_counters counters_;  // readable from any thread

    boost::asio::io_context early_loop_;     // run by watch_early_rings(); any thread may stop it
    boost::asio::io_context settings_loop_;  // run after early_loop_, likewise
    boost::asio::io_context loop_;           // any thread may post
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
    boost::asio::steady_timer timer_;
    boost::asio::steady_timer word_timer_;
    boost::asio::steady_timer marker_timer_;
    boost::asio::steady_timer finish_timer_;
    vote_session session_;
    poll_plan plan_;
    withdrawal withdrawal_;
    std::uint64_t started_ns_ = 0;
    bool has_ring_ = false;
    // A sync phase has waited for our poll, and its quorum notification has not come yet
    // (votequorum_sync_activate).
    bool is_in_sync_ = false;
    bool is_voting_ = false;       // whether the last accepted poll included the vote
    bool is_device_lost_ = false;  // the last poll found no device
    bool has_reported_wait_ = false;

    std::thread thread_;  // used only by start() and stop()
    std::mutex mutex_;    // guards the members below; never held during a call to Corosync
    std::condition_variable ended_;
    vote_order order_;
    volume_word word_;
    bool is_order_new_ = false;  // drive() has been posted for order_
    bool is_stopping_ = false;
    bool has_ended_ = true;     // the thread has exited, or has not been started
    bool is_watching_ = false;  // the thread of run_second() is running

    std::mutex listener_mutex_;  // held while the listener is called
    bool is_silenced_ = false;
};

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
      finish_timer_(loop_),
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
    corosync::start_client_thread([self = shared_from_this()] {
        name_this_thread("dhb-vote-2");
        self->run_second();
    }).detach();
    thread_ = corosync::start_client_thread([self = shared_from_this()] {
        name_this_thread("dhb-vote");
        self->run();
    });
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
        boost::asio::post(loop_,
                          [this] { finish(clock_->now_ns() + to_ns(options_.stop_timeout) / 2); });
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
    // Only now: before the registration, it might be that of an earlier Corosync.
    if (listener_.on_process) {
        const result<pid_t> pid = meter_.measure(corosync::process_id);
        call_listener([&] { listener_.on_process(pid); });
    }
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
    daemon::run_after(timer_, failure.is_expected ? expected_interval : connect_interval,
                      [this] { connect(); });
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
    daemon::run_after(word_timer_, marker_retry, [this] { send_word(); });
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
    } else if (actions.needs_token && is_in_sync_) {
        drive(token_was_seen{});
    } else if (actions.needs_token) {
        (void)session_.send_marker(plain_marker);  // the plan asks again
        drive(token_was_sought{});
    } else {
        arm(actions.wake_ns);
    }
}

void vote_thread::worker::poll(const poll_request& request) {
    const std::uint64_t issued_ns = clock_->now_ns();
    const error_code error = session_.poll(request.ring, request.cast_vote);
    // An earlier daemon's unregistration may have waited for the token until now.
    is_device_lost_ = error == to_error(CS_ERR_NOT_EXIST);
    if (is_device_lost_) {
        (void)session_.send_marker(plain_marker);  // the next poll tries again
    }
    const bool was_refused = is_device_lost_ || error == to_error(CS_ERR_MESSAGE_ERROR) ||
                             error == to_error(CS_ERR_TRY_AGAIN);
    if (error && !was_refused) {
        fail(fmt::format("votequorum rejected the quorum device's poll: {}", error.message()));
        return;
    }
    count(request, !error);
    // The sync phase goes on only with the token, which rests for a fifth of its timeout while all
    // wait for this poll. A poll that repeats the last vote sends no message that would wake it.
    if (!error && is_in_sync_) {
        session_.wake_token();
    }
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
    if (std::exchange(is_device_lost_, false) && session_.is_registered()) {
        register_again();
    }
    drive(token_was_seen{});
    if (!session_.is_registered()) {
        return;
    }
    // If news() fails, either the marker message will be resent, or the connection has been lost.
    if (const result<quorum_news> news = session_.news()) {
        follow_withdrawal(marker_has_returned{number, news->has_device_vote});
    }
}

// Call when a marker has come back: the token passes, and no sync phase is on.
void vote_thread::worker::register_again() {
    const error_code error = session_.register_again();
    if (error && error != to_error(CS_ERR_TRY_AGAIN)) {
        fail(fmt::format("cannot register the quorum device '{}' again: {}", options_.device_name,
                         error.message()));
        return;
    }
    plan_.step(vote_was_undone{}, clock_->now_ns());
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
    daemon::run_after(marker_timer_, std::chrono::nanoseconds(wake_ns - std::min(wake_ns, now_ns)),
                      [this] { follow_withdrawal(time_has_passed{}); });
}

void vote_thread::worker::count(const poll_request& request, bool was_accepted) {
    counters_.call_ns_max = meter_.max_ns();
    if (!was_accepted) {
        ++counters_.polls_refused;
        return;
    }
    ++(request.cast_vote ? counters_.polls_yes : counters_.polls_no);
    if (is_voting_ && !request.cast_vote && !request.generation) {
        ++counters_.withdrawals;
    }
    is_voting_ = request.cast_vote;
}

void vote_thread::worker::arm(std::uint64_t wake_ns) {
    const std::uint64_t now_ns = clock_->now_ns();
    const std::uint64_t wait_ns =
        std::min(wake_ns - std::min(wake_ns, now_ns), to_ns(wake_interval_max));
    daemon::run_after(timer_, std::chrono::nanoseconds(wait_ns),
                      [this] { drive(time_has_passed{}); });
}

// Votes no, unregisters the device and stops the thread, on request or after a failure. If a sync
// phase lasts beyond latest_ns, the device stays registered, as after a crash.
void vote_thread::worker::finish(std::uint64_t latest_ns) {
    session_.try_to_unregister();
    if (session_.is_registered() && clock_->now_ns() < latest_ns) {
        daemon::run_after(finish_timer_, marker_retry, [this, latest_ns] { finish(latest_ns); });
        return;
    }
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

void vote_thread::worker::fail(const std::string& what) {
    finish(0);
    call_listener([&] { listener_.on_failure(what, true); });
}

vote_thread::vote_thread(vote_thread_options options, std::shared_ptr<const clock> clock,
                         vote_listener listener)
    : worker_(std::make_shared<worker>(std::move(options), std::move(clock), std::move(listener))) {
}

vote_thread::~vote_thread() { stop(); }

void vote_thread::start() { worker_->start(); }

void vote_thread::follow(const vote_order& order) { worker_->follow(order); }

void vote_thread::tell(const volume_word& word) { worker_->tell(word); }

bool vote_thread::stop() { return worker_->stop(); }

std::uint64_t vote_thread::in_call_since_ns() const noexcept { return worker_->in_call_since_ns(); }

const vote_counters& vote_thread::counters() const noexcept { return worker_->counters(); }

}  // namespace diskhb::quorumd
