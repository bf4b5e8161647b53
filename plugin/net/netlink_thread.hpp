// SPDX-License-Identifier: BSD-3-Clause
// Runs netlink requests on a thread of their own, so that the caller's wait has a limit. The kernel
// executes a request inside sendto(2), under the RTNL mutex. No timeout or signal ends that wait,
// and the driver of a failing network card can hold the mutex for minutes.
//
// After a request has taken too long, all requests fail until recover() succeeds. So the caller
// never acts in the kernel on a list that was empty only because its dump failed. Not thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

namespace diskhb::net {

class netlink_thread {
  public:
    using duration = std::chrono::steady_clock::duration;
    using message = std::vector<char>;  // begins with a nlmsghdr
    struct reply {
        int error = 0;
        std::vector<message> messages{};
    };
    // Talks to the kernel. It may outlive this object, so it must own what it uses.
    using exchange_function = std::function<reply(message request)>;
    struct limits {
        duration request{};
        duration total{};  // for all requests between two calls of recover()
    };

    netlink_thread(exchange_function exchange, const limits& wait);
    ~netlink_thread();  // does not wait for a request that hangs
    netlink_thread(const netlink_thread&) = delete;
    netlink_thread& operator=(const netlink_thread&) = delete;

    // Fails with ETIMEDOUT during a stall. The request that begins a stall still takes effect when
    // the kernel continues. So do later removals: callers repeat what they add, but remove it once.
    reply ask(const message& request);
    // Ends a stall if the kernel has answered. Call it regularly, and not between two requests that
    // depend on each other.
    void recover();
    // How long the stall has lasted; nullopt if there is none.
    std::optional<duration> stall() const;

  private:
    struct mailbox;
    static void serve(const std::shared_ptr<mailbox>& box, const exchange_function& exchange);
    bool is_busy() const;

    const limits limits_;
    const std::shared_ptr<mailbox> box_;
    std::future<reply> answer_;  // valid from a request until its reply is taken
    duration waited_{};          // since recover()
    std::optional<std::chrono::steady_clock::time_point> stalled_since_;
    std::vector<message> removals_;  // refused during the stall
    std::thread thread_;
};

}  // namespace diskhb::net
