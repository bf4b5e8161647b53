// SPDX-License-Identifier: BSD-3-Clause
// The vote thread's connection to Corosync: the device's current settings, registration, polls.
// Calls block until Corosync responds, however long that takes. Other threads can use call_meter to
// see how long a call has been blocked. Used only on the vote thread.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <future>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/cpg.hpp"
#include "plugin/corosync/votequorum.hpp"
#include "plugin/quorum/lease/poll_plan.hpp"
#include "plugin/quorum/vote/vote_thread.hpp"
#include "plugin/quorum/vote/word_exchange.hpp"

namespace diskhb::quorumd {

// Lets other threads see how long the vote thread has been blocked in a call.
class call_meter {
  public:
    explicit call_meter(const clock& clock) : clock_(clock) {}

    // Makes the call and measures its duration. Must not be nested.
    template <class Call>
    auto measure(const Call& call) {
        const std::uint64_t begin_ns = clock_.now_ns();
        since_ns_ = begin_ns;
        auto answer = call();
        since_ns_ = 0;
        max_ns_ = std::max(max_ns_.load(), clock_.now_ns() - begin_ns);
        return answer;
    }
    std::uint64_t now_ns() const noexcept { return clock_.now_ns(); }
    // When the current call started; 0 if there is none. Callable from any thread.
    std::uint64_t since_ns() const noexcept { return since_ns_; }
    std::uint64_t max_ns() const noexcept { return max_ns_; }

  private:
    const clock& clock_;
    std::atomic<std::uint64_t> since_ns_ = 0;
    std::atomic<std::uint64_t> max_ns_ = 0;
};

// Why a session cannot be opened, in one line.
struct session_failure {
    std::string what;
    bool may_pass = false;     // a retry may succeed
    bool is_expected = false;  // not an error: retry soon, without logging
};

class vote_session {
  public:
    struct handlers {
        std::function<void(const membership_id&, std::span<const std::uint32_t> node_ids)>
            on_nodelist;
        std::function<void()> on_quorum;  // the votes were recounted
        std::function<void()> on_words;   // the group, or the word of a member, has changed
        std::function<void(std::uint64_t number)> on_marker;  // our marker message has come back
        std::function<void(const std::string&)> on_lost;      // the connection was lost
    };

    vote_session(boost::asio::io_context& context, const vote_thread_options& options,
                 call_meter& meter, handlers call);
    ~vote_session() { close(); }

    // Connects, checks the settings, registers the device, and starts calling the handlers.
    std::optional<session_failure> open();
    bool is_registered() const noexcept { return is_registered_; }

    // For a device that votequorum no longer knows. Blocks until its message has been delivered,
    // and must not be called in a sync phase: see wait_for_members().
    corosync::error_code register_again();
    corosync::error_code poll(const membership_id& ring, bool cast_vote);
    // Ends a hold of the token, also in a sync phase. A failure only costs that time.
    void wake_token();
    result<quorum_news> news();
    // Sends a message to ourselves, which goes around the token ring after all polls answered so
    // far. On error, nothing was sent, and a retry may succeed.
    corosync::error_code send_marker(std::uint64_t number);
    // Sends our word to the other daemons if they may not have it. Returns false if that has to be
    // tried again.
    bool tell(const volume_word& word);

    // Votes no, and unregisters the device unless Corosync is in a sync phase. If the session is
    // closed without that, the device stays registered, and its last vote remains in force for
    // quorum.device.timeout.
    void try_to_unregister();
    void close();

  private:
    std::optional<session_failure> connect();
    std::optional<session_failure> check_settings();
    result<device_options> settings();
    std::optional<session_failure> wait_for_members();
    std::optional<session_failure> wait_for_sync();
    std::optional<session_failure> register_device();
    corosync::error_code join_group();
    corosync::error_code send(std::span<const std::byte> message);
    void handle_message(std::span<const std::byte> message);
    result<std::vector<std::uint32_t>> count_devices();

    const vote_thread_options& options_;
    call_meter& meter_;
    corosync::cmap cmap_;  // connected only in open()
    corosync::votequorum votequorum_;
    corosync::cpg cpg_;
    std::future<corosync::error_code> joining_;  // while it is valid, its thread has cpg_
    const std::function<void(std::uint64_t)> on_marker_;
    const std::uint64_t marker_key_;  // distinguishes our markers from those of other nodes
    bool has_joined_ = false;         // whether we are in the process group for markers
    bool is_queue_empty_ = false;     // our first marker has come back
    word_exchange words_;
    membership_id ring_;  // the last membership reported by Corosync
    std::vector<std::uint32_t> members_;
    bool has_reported_quorum_ = false;
    bool is_registered_ = false;
    // Members seen before registration; unchanged since joined_since_ns_.
    std::vector<std::uint32_t> joined_;
    std::uint64_t joined_since_ns_ = 0;
};

}  // namespace diskhb::quorumd
