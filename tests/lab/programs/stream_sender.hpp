// SPDX-License-Identifier: BSD-3-Clause
// Sends the numbered messages of cpg_stream.
#pragma once

#include <corosync/cpg.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <string>
#include <thread>
#include <vector>

#include "stream_message.hpp"

namespace lab {

using namespace std::chrono_literals;

struct stream_options {
    std::string group = "diskhb-stream";
    std::size_t members = 1;  // start when this many nodes have joined
    double rate = 1000;       // messages per second
    std::size_t size_bytes = 1024;
    bool flood = false;  // send as fast as CPG accepts messages
    bool spin = false;   // repeat a refused message at once, as Corosync's test/cpgbench.c does
    // The most messages that are sent, but have not come back; 0: any number. If its queue
    // overflows in a standstill, Corosync discards messages that cpg_mcast_joined has accepted.
    std::uint64_t window = 0;
    double seconds = 0;         // how long to send; 0: until SIGTERM
    double drain_seconds = 30;  // maximum wait for the last messages of the other members
    bool own_times = false;     // report when each of the node's own messages came back
};

inline double to_seconds(std::int64_t ns) { return static_cast<double>(ns) / 1e9; }
inline double to_ms(std::int64_t ns) { return static_cast<double>(ns) / 1e6; }

// Sends on its own thread, from start() until stop() or until the configured time is over.
class sender {
  public:
    sender(cpg_handle_t handle, std::uint32_t node_id, const stream_options& options)
        : handle_(handle), node_id_(node_id), options_(options), message_(options.size_bytes) {}
    // After a Corosync was killed in a sync phase, libcpg answers "try again" for ever.
    ~sender() { stopping_ = abandoned_ = true; }
    sender(const sender&) = delete;
    sender& operator=(const sender&) = delete;

    void start() {
        thread_ = std::jthread([this] { run(); });
    }
    void stop() { stopping_ = true; }
    void on_own_message(std::uint64_t sequence) { returned_ = sequence + 1; }
    bool finished() const { return finished_; }
    // True if no more messages will be sent: Corosync has ended, or has refused messages for too
    // long.
    bool failed() const { return failed_; }
    std::uint64_t sent() const { return sent_; }
    std::uint64_t try_again() const { return try_again_; }

  private:
    void run() {
        const std::int64_t start_ns = now_ns();
        const auto end_ns = start_ns + static_cast<std::int64_t>(options_.seconds * 1e9);
        std::int64_t due_ns = start_ns;
        while (!stopping_ && !failed_ && (options_.seconds <= 0 || now_ns() < end_ns)) {
            if (options_.window != 0 && sent_ >= returned_ + options_.window) {
                std::this_thread::sleep_for(10ms);
                continue;
            }
            if (options_.flood) {
                due_ns = now_ns();
            } else {
                // Due times are fixed in advance: if Corosync delays a message, the next one is
                // still due on time, so the delay counts as latency.
                due_ns = start_ns + static_cast<std::int64_t>(static_cast<double>(sent_) * 1e9 /
                                                              options_.rate);
                sleep_until(due_ns);
            }
            if (send(message_kind::data, sent_, due_ns)) {
                ++sent_;
            }
        }
        ended_ns_ = now_ns();
        failed_ = !send(message_kind::last, sent_, ended_ns_);
        finished_ = true;
    }

    static void sleep_until(std::int64_t at_ns) {
        const timespec at{at_ns / 1'000'000'000, at_ns % 1'000'000'000};
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, nullptr);
    }

    // Repeats until CPG accepts the message. The last message must be sent even after stop().
    bool send(message_kind kind, std::uint64_t sequence, std::int64_t due_ns) {
        message_head head;
        head.kind = kind;
        head.node_id = node_id_;
        head.sequence = sequence;
        head.sent_ns = due_ns;
        encode(head, message_);
        iovec vector{message_.data(), message_.size()};
        while (true) {
            const cs_error_t error = cpg_mcast_joined(handle_, CPG_TYPE_AGREED, &vector, 1);
            if (error == CS_OK) {
                return true;
            }
            const bool give_up = kind == message_kind::data
                                     ? stopping_.load()
                                     : to_seconds(now_ns() - ended_ns_) > options_.drain_seconds;
            if (error != CS_ERR_TRY_AGAIN || give_up || abandoned_) {
                failed_ = error != CS_ERR_TRY_AGAIN;
                return false;
            }
            ++try_again_;
            if (!options_.spin) {
                std::this_thread::sleep_for(1ms);
            }
        }
    }

    cpg_handle_t handle_;
    std::uint32_t node_id_;
    stream_options options_;
    std::vector<unsigned char> message_;
    std::int64_t ended_ns_ = 0;
    std::atomic<bool> stopping_ = false;
    std::atomic<bool> abandoned_ = false;
    std::atomic<bool> finished_ = false;
    std::atomic<bool> failed_ = false;
    std::atomic<std::uint64_t> sent_ = 0;
    std::atomic<std::uint64_t> returned_ = 0;
    std::atomic<std::uint64_t> try_again_ = 0;
    std::jthread thread_;  // declared last, because the thread uses the other members
};

}  // namespace lab
