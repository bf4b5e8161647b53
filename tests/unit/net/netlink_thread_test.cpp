// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/netlink_thread.hpp"

#include <gmock/gmock.h>
#include <linux/rtnetlink.h>

#include <cerrno>
#include <cstring>
#include <mutex>

#include "support/real_node.hpp"

namespace diskhb::net::netlink_thread_tests {
namespace {

using namespace std::chrono_literals;

class netlink_thread_test : public testing::Test {
  protected:
    struct fake_kernel {
        std::mutex rtnl;
        std::vector<int> executed;  // the types of the requests
    };

    void start(const netlink_thread::limits& limits, std::chrono::milliseconds delay = 0ms) {
        const auto exchange = [kernel = kernel_, delay](const netlink_thread::message& request) {
            std::this_thread::sleep_for(delay);
            nlmsghdr header{};
            std::memcpy(&header, request.data(), sizeof header);
            const std::lock_guard guard(kernel->rtnl);
            kernel->executed.push_back(header.nlmsg_type);
            return netlink_thread::reply{};
        };
        thread_ = std::make_unique<netlink_thread>(exchange, limits);
    }
    int ask(std::uint16_t type) {
        nlmsghdr header{};
        header.nlmsg_type = type;
        netlink_thread::message request(sizeof header);
        std::memcpy(request.data(), &header, sizeof header);
        return thread_->ask(request).error;
    }
    bool recovers() {
        return test::eventually([this] {
            thread_->recover();
            return !thread_->stall();
        });
    }
    std::vector<int> executed() {
        const std::lock_guard guard(kernel_->rtnl);
        return kernel_->executed;
    }

    std::shared_ptr<fake_kernel> kernel_ = std::make_shared<fake_kernel>();
    std::unique_ptr<netlink_thread> thread_;
};

TEST_F(netlink_thread_test, refuses_requests_after_a_timeout_until_it_has_recovered) {
    start({50ms, 1h});
    std::unique_lock driver(kernel_->rtnl);
    EXPECT_EQ(ask(RTM_GETADDR), ETIMEDOUT);
    thread_->recover();
    EXPECT_GE(thread_->stall(), std::optional(50ms));
    driver.unlock();
    ASSERT_TRUE(test::eventually([this] { return !executed().empty(); }));
    EXPECT_EQ(ask(RTM_NEWADDR), ETIMEDOUT);
    ASSERT_TRUE(recovers());
    EXPECT_THAT(executed(), testing::ElementsAre(RTM_GETADDR));
}

TEST_F(netlink_thread_test, catches_up_on_each_removal_once) {
    start({50ms, 1h});
    std::unique_lock driver(kernel_->rtnl);
    for (const auto type : {RTM_NEWROUTE, RTM_DELROUTE, RTM_NEWRULE, RTM_DELRULE, RTM_DELROUTE}) {
        EXPECT_EQ(ask(type), ETIMEDOUT);
    }
    driver.unlock();
    ASSERT_TRUE(recovers());
    EXPECT_THAT(executed(), testing::ElementsAre(RTM_NEWROUTE, RTM_DELROUTE, RTM_DELRULE));
}

TEST_F(netlink_thread_test, limits_the_sum_of_many_slow_requests) {
    start({1h, 100ms}, 20ms);
    int answered = 0;
    while (answered < 50 && ask(RTM_GETLINK) == 0) {
        ++answered;
    }
    EXPECT_LT(answered, 50);
    EXPECT_TRUE(recovers());
}

TEST_F(netlink_thread_test, ends_while_a_request_hangs) {
    start({50ms, 1h});
    const std::lock_guard driver(kernel_->rtnl);
    EXPECT_EQ(ask(RTM_GETLINK), ETIMEDOUT);
    thread_.reset();
}

}  // namespace
}  // namespace diskhb::net::netlink_thread_tests
