// SPDX-License-Identifier: BSD-3-Clause
// The quorum device for Corosync's votequorum: registration, polls, withdrawal. All calls to
// libvotequorum are made on dedicated threads, because none of them has a timeout: if Corosync is
// suspended, only these threads block. poll_plan decides which vote to poll with, so a vote expires
// on time even if the thread that ordered it hangs.
//
// Sequence (corosync-qdevice's qdevice-votequorum.c, exec/votequorum.c): connect, compare the
// device settings in force with the expected ones, register, track, poll, unregister. Not
// thread-safe, except where noted.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/clock.hpp"
#include "diskhb/error.hpp"
#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd {

// The quorum.device settings in force in Corosync, and how long
// Corosync takes to detect a dead node.
struct device_options {
    std::string model;
    std::uint32_t votes = 0;
    milliseconds timeout{10000};
    milliseconds sync_timeout{30000};
    milliseconds detection{0};  // token + consensus
    milliseconds consensus{0};
};
// Describes the first difference that prevents the device from working; empty if there is none.
std::string difference(const device_options& in_force, const device_options& expected);

struct vote_thread_options {
    // The name under which the device registers, 1 to 254 bytes. Must be the same on all nodes.
    std::string device_name = "disk";
    device_options expected;  // startup fails if Corosync is using different settings
    // If the lease issues no vote_order for a new membership within this time, or only `undecided`,
    // the thread votes no on its own. Must be longer than the lease's `answer`, so that the lease's
    // order can arrive first.
    milliseconds answer_timeout{25000};
    // How long to wait for Corosync to start before giving up.
    milliseconds registration_timeout{10000};
    milliseconds stop_timeout{2000};
};

// The current vote count and device state in votequorum.
struct quorum_news {
    bool is_quorate = false;
    unsigned expected_votes = 0;
    unsigned total_votes = 0;  // including the device's votes, if this node casts them
    unsigned quorum = 0;       // votes needed for quorum
    bool is_device_alive = false;
    bool has_device_vote = false;
    // Unknown until our device has been announced (poll_plan.hpp): an earlier count proves nothing.
    membership_id ring;
    // The members of `ring` whose device is registered and alive.
    std::vector<std::uint32_t> with_device;
    std::map<std::uint32_t, volume_word> words;  // by node id
    bool nodes_suffice = false;                  // `ring` is quorate without the device
    // The last notification has reported quorum for `ring`. is_quorate also changes in a sync
    // phase.
    bool has_reported_quorum = false;
    unsigned device_votes = 0;
};

// The functions are called on the vote thread, and never after stop() has returned. They must only
// forward the event and return. All of them must be set.
struct vote_listener {
    // A new membership, which always includes this node. is_waiting: Corosync's sync phase is
    // waiting for our poll. The ids are in ascending order.
    std::function<void(const membership_id&, const std::vector<std::uint32_t>& members,
                       bool is_waiting)>
        on_ring;
    // A membership of Corosync while the device is not registered yet. Called on a second thread,
    // and possibly once more after on_ring.
    std::function<void(const membership_id&)> on_early_ring;
    // The votes were recounted, or a poll was accepted.
    std::function<void(const quorum_news&)> on_quorum;
    // votequorum has accepted the latest poll for the order `generation`. Not called for polls that
    // votequorum rejected because they named an old membership, or for polls that the thread makes
    // on its own.
    std::function<void(std::uint64_t generation)> on_accepted;
    // votequorum has recounted the votes without ours: no "yes" from the order `generation`, or
    // from an earlier order, can count again. An accepted "no" does not prove that yet
    // (withdrawal.hpp).
    std::function<void(std::uint64_t generation)> on_withdrawn;
    // Called on the second thread: after the registration, and when a reload of corosync.conf has
    // changed the nodelist or a setting. The vote thread itself does not react to the change.
    std::function<void(const device_options& in_force)> on_settings;
    // Called on the second thread: see gather_has_begun. May be left unset.
    std::function<void(std::uint64_t due_ns)> on_gather;
    // Called once, after the registration. May be left unset.
    std::function<void(const result<pid_t>& corosync)> on_process;
    // is_final: whether the vote thread has given up. If so, Corosync has no vote from this node,
    // has exited, or drops the vote after quorum.device.timeout. Otherwise, the thread keeps
    // retrying. `what` is a one-line message for the administrator.
    std::function<void(const std::string& what, bool is_final)> on_failure;
};

// Counters of the vote thread. Any thread may read them.
struct vote_counters {
    std::atomic<bool> is_connected = false;
    std::atomic<bool> is_registered = false;
    std::atomic<std::uint64_t> polls_yes = 0;  // accepted polls that included the vote
    std::atomic<std::uint64_t> polls_no = 0;
    // Polls that votequorum rejected, either because they named an old membership, or with the
    // error "try again".
    std::atomic<std::uint64_t> polls_refused = 0;
    std::atomic<std::uint64_t> withdrawals = 0;  // votes that the thread withdrew on its own
    std::atomic<std::uint64_t> call_ns_max = 0;  // duration of the longest call to Corosync
};

class vote_thread {
  public:
    // `clock` must be the clock used for the times in the orders.
    vote_thread(vote_thread_options options, std::shared_ptr<const clock> clock,
                vote_listener listener);
    ~vote_thread();  // calls stop()
    vote_thread(const vote_thread&) = delete;
    vote_thread& operator=(const vote_thread&) = delete;

    // Must not be called more than once.
    void start();
    // Callable from any thread, at any time after start(). Replaces any previous order. Never
    // blocks.
    void follow(const vote_order& order);
    // Like follow(), for what the other daemons must be told.
    void tell(const volume_word& word);
    // Votes no, unregisters and disconnects. Returns false if Corosync did not respond within
    // stop_timeout; the thread is then detached, and exits as soon as Corosync responds or exits.
    bool stop();

    // When the current call to Corosync started, by `clock`; 0 if the thread is not in a call.
    // Callable from any thread.
    std::uint64_t in_call_since_ns() const noexcept;
    const vote_counters& counters() const noexcept;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
};

}  // namespace diskhb::quorumd
