// SPDX-License-Identifier: BSD-3-Clause
// Logs when this node's Corosync is quorate, in which membership, and whether its quorum device
// votes. Prints a line of JSON per change, with the time of CLOCK_MONOTONIC, which all nodes of a
// lab share. Runs until it is killed, even if Corosync restarts. See quorum_initialize(3),
// votequorum_initialize(3).
//
// Uses two threads, each with its own connection. One waits for the changes of quorum that Corosync
// reports. The other polls the state of the device, which Corosync does not report; this call
// blocks while Corosync is frozen.
//
//   quorum_watch [NODES]
//
// With the number of the cluster's nodes, it saves processor time: it times only the end of a
// quorum of fewer nodes to 2 ms, and all else to 100 ms.
#include <corosync/quorum.h>
#include <corosync/votequorum.h>
#include <poll.h>
#include <sys/resource.h>

#include <chrono>
#include <ctime>
#include <iostream>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <vector>

namespace lab {
namespace {

using json = nlohmann::json;
using namespace std::chrono_literals;

constexpr auto retry_interval = 20ms;   // between attempts to connect to Corosync
constexpr int device_interval_ms = 20;  // between two polls of the device
constexpr int quiet_interval_ms = 2;
constexpr int sparing_interval_ms = 100;

unsigned long all_nodes = 0;  // 0: not known
bool is_timed_closely = true;

// Corosync had no unread report of quorum at this time. A thread that is scheduled late stamps a
// report too late; without this bound, that would look like two quorate partitions.
std::int64_t quiet_ns = 0;

std::int64_t now_ns() {
    timespec now{};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

void print(const char* event, std::int64_t at_ns, json line) {
    static std::mutex mutex;
    line["event"] = event;
    line["t_ns"] = at_ns;
    const std::lock_guard lock(mutex);
    std::cout << line.dump() << std::endl;
}

void on_quorum(quorum_handle_t, std::uint32_t quorate, quorum_ring_id ring, std::uint32_t count,
               const std::uint32_t* members) {
    const std::int64_t at_ns = now_ns();
    is_timed_closely = all_nodes == 0 || (quorate != 0 && count < all_nodes);
    print("quorum", at_ns,
          {{"quorate", quorate != 0},
           {"earliest_ns", quiet_ns},
           {"ring", std::to_string(ring.nodeid) + "." + std::to_string(ring.seq)},
           {"members", std::vector(members, members + count)}});
}

// Returns false if Corosync has ended.
bool wait_for_report(int fd) {
    pollfd wait{fd, POLLIN, 0};
    for (int waited_ms = 0;; waited_ms += quiet_interval_ms) {
        // A state that ends within its first interval would be in doubt as a whole.
        const bool is_close = is_timed_closely || waited_ms < sparing_interval_ms;
        const int interval_ms = is_close ? quiet_interval_ms : sparing_interval_ms;
        const std::int64_t before_ns = now_ns();
        const int ready = poll(&wait, 1, interval_ms);
        if (ready != 0) {
            return ready > 0 && (wait.revents & (POLLHUP | POLLERR | POLLNVAL)) == 0;
        }
        quiet_ns = before_ns + std::int64_t{interval_ms} * 1'000'000;
    }
}

// Runs until Corosync ends.
void follow_quorum() {
    quorum_model_v1_data_t model{};
    model.model = QUORUM_MODEL_V1;
    model.quorum_notify_fn = on_quorum;
    quorum_handle_t handle = 0;
    std::uint32_t type = 0;
    int fd = -1;
    if (quorum_model_initialize(&handle, QUORUM_MODEL_V1,
                                reinterpret_cast<quorum_model_data_t*>(&model), &type,
                                nullptr) != CS_OK) {
        return;
    }
    if (quorum_fd_get(handle, &fd) == CS_OK &&
        quorum_trackstart(handle, CS_TRACK_CURRENT | CS_TRACK_CHANGES) == CS_OK) {
        quiet_ns = now_ns();
        print("connected", quiet_ns, json::object());
        while (wait_for_report(fd) && quorum_dispatch(handle, CS_DISPATCH_ALL) == CS_OK) {
        }
        print("gone", now_ns(), {{"earliest_ns", quiet_ns}});
    }
    quorum_finalize(handle);
}

// Called when Corosync has formed a new membership. Corosync is then in its sync phase until it
// calls on_quorum for this membership. During this phase, Corosync delivers no messages and waits
// for the quorum device; its previous quorum report remains valid.
void on_members(votequorum_handle_t, std::uint64_t, votequorum_ring_id_t ring, std::uint32_t count,
                std::uint32_t* members) {
    const std::int64_t at_ns = now_ns();
    print("members", at_ns,
          {{"ring", std::to_string(ring.nodeid) + "." + std::to_string(ring.seq)},
           {"members", std::vector(members, members + count)}});
}

// Prints the state of the quorum device if it has changed. Returns false if Corosync has ended.
bool look_at_device(votequorum_handle_t handle, std::uint32_t& known) {
    votequorum_info info{};
    // 0 stands for the local node.
    if (votequorum_getinfo(handle, 0, &info) != CS_OK) {
        return false;
    }
    const std::int64_t at_ns = now_ns();
    if (info.flags != known) {
        known = info.flags;
        print("device", at_ns,
              {{"registered", (known & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0},
               {"alive", (known & VOTEQUORUM_INFO_QDEVICE_ALIVE) != 0},
               {"votes", (known & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0}});
    }
    return true;
}

void follow_device() {
    votequorum_handle_t handle = 0;
    votequorum_callbacks_t callbacks{};
    callbacks.votequorum_nodelist_notify_fn = on_members;
    int fd = -1;
    if (votequorum_initialize(&handle, &callbacks) != CS_OK) {
        return;
    }
    std::uint32_t known = ~0U;
    if (votequorum_fd_get(handle, &fd) == CS_OK &&
        votequorum_trackstart(handle, 0, CS_TRACK_CHANGES) == CS_OK) {
        pollfd wait{fd, POLLIN, 0};
        while (poll(&wait, 1, all_nodes == 0 ? device_interval_ms : sparing_interval_ms) >= 0 &&
               (wait.revents & (POLLHUP | POLLERR | POLLNVAL)) == 0 &&
               votequorum_dispatch(handle, CS_DISPATCH_ALL) == CS_OK &&
               look_at_device(handle, known)) {
        }
    }
    votequorum_finalize(handle);
}

template <class Follow>
[[noreturn]] void again_and_again(Follow follow) {
    while (true) {
        follow();
        std::this_thread::sleep_for(retry_interval);
    }
}

}  // namespace
}  // namespace lab

int main(int argc, char** argv) {
    lab::all_nodes = argc > 1 ? std::stoul(argv[1]) : 0;
    // The time stamps must be accurate even on a busy machine.
    (void)setpriority(PRIO_PROCESS, 0, -20);
    const std::jthread device([] { lab::again_and_again(lab::follow_device); });
    lab::again_and_again(lab::follow_quorum);
}
