// SPDX-License-Identifier: BSD-3-Clause
// The state shared by the vote_thread object and its thread. Both own it, because the thread may
// outlive the object: it is detached if Corosync is not responding. Members belong to the vote
// thread, except where noted.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

#include "plugin/quorumd/lease/withdrawal.hpp"
#include "plugin/quorumd/vote/vote_session.hpp"

namespace diskhb::quorumd {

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
    void follow_withdrawal(const withdrawal_input& input);
    void wait_for_marker(std::uint64_t wake_ns);
    void arm(std::uint64_t wake_ns);
    void finish();
    void fail(const std::string& what);
    void end();
    template <class Call>
    void call_listener(const Call& call);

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
    vote_session session_;
    poll_plan plan_;
    withdrawal withdrawal_;
    std::uint64_t started_ns_ = 0;
    bool has_ring_ = false;
    // A sync phase has waited for our poll, and its quorum notification has not come yet
    // (votequorum_sync_activate).
    bool is_in_sync_ = false;
    bool is_voting_ = false;  // whether the last accepted poll included the vote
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

}  // namespace diskhb::quorumd
