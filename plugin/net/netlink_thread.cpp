// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/netlink_thread.hpp"

#include <linux/rtnetlink.h>
#include <pthread.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <utility>

namespace diskhb::net {

namespace {

bool is_removal(const netlink_thread::message& request) {
    nlmsghdr header{};
    std::memcpy(&header, request.data(), sizeof header);
    return header.nlmsg_type == RTM_DELADDR || header.nlmsg_type == RTM_DELROUTE ||
           header.nlmsg_type == RTM_DELRULE;
}

}  // namespace

struct netlink_thread::mailbox {
    std::mutex lock;
    std::condition_variable changed;
    message request;  // empty: none
    std::promise<reply> answer;
    bool is_closed = false;
};

netlink_thread::netlink_thread(exchange_function exchange, const limits& wait)
    : limits_(wait), box_(std::make_shared<mailbox>()), thread_(&serve, box_, std::move(exchange)) {
    (void)pthread_setname_np(thread_.native_handle(), "netlink");
}

netlink_thread::~netlink_thread() {
    {
        const std::lock_guard guard(box_->lock);
        box_->is_closed = true;
    }
    box_->changed.notify_one();
    if (is_busy()) {
        thread_.detach();
    } else {
        thread_.join();
    }
}

void netlink_thread::serve(const std::shared_ptr<mailbox>& box, const exchange_function& exchange) {
    for (;;) {
        std::unique_lock guard(box->lock);
        box->changed.wait(guard, [&] { return box->is_closed || !box->request.empty(); });
        if (box->is_closed) {
            return;
        }
        auto request = std::exchange(box->request, {});
        auto answer = std::move(box->answer);
        guard.unlock();
        answer.set_value(exchange(std::move(request)));
    }
}

netlink_thread::reply netlink_thread::ask(const message& request) {
    if (stalled_since_) {
        if (is_removal(request) && !std::ranges::contains(removals_, request)) {
            removals_.push_back(request);
        }
        return {ETIMEDOUT};
    }
    {
        const std::lock_guard guard(box_->lock);
        box_->request = request;
        box_->answer = {};
        answer_ = box_->answer.get_future();
    }
    box_->changed.notify_one();
    const auto begun = std::chrono::steady_clock::now();
    if (answer_.wait_for(std::min(limits_.request, limits_.total - waited_)) !=
        std::future_status::ready) {
        stalled_since_ = begun;
        return {ETIMEDOUT};
    }
    waited_ += std::chrono::steady_clock::now() - begun;
    return answer_.get();
}

void netlink_thread::recover() {
    waited_ = {};
    if (is_busy()) {
        return;
    }
    stalled_since_.reset();
    for (const auto& each : std::exchange(removals_, {})) {
        (void)ask(each);
    }
}

std::optional<netlink_thread::duration> netlink_thread::stall() const {
    if (!stalled_since_) {
        return std::nullopt;
    }
    return std::chrono::steady_clock::now() - *stalled_since_;
}

bool netlink_thread::is_busy() const {
    return answer_.valid() && answer_.wait_for(duration::zero()) != std::future_status::ready;
}

}  // namespace diskhb::net
