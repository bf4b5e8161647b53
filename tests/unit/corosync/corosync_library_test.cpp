// SPDX-License-Identifier: BSD-3-Clause
// The wrappers of Corosync's libraries, as far as they can be tested without a running Corosync,
// and the messages of the vote thread about quorum device settings that differ from the expected
// ones. tests/lab/quorum/test_vote_thread.py covers the rest.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/connection.hpp"
#include "plugin/corosync/quorum.hpp"
#include "plugin/corosync/votequorum.hpp"
#include "plugin/quorum/vote/vote_thread.hpp"

namespace diskhb::corosync_library_tests {
namespace {

using corosync::error_code;
using corosync::to_error;
using testing::HasSubstr;

TEST(cs_error, ok_is_not_an_error) {
    EXPECT_FALSE(to_error(CS_OK));
    EXPECT_EQ(to_error(CS_OK), error_code{});
}

TEST(cs_error, message_includes_the_corosync_error_name) {
    const error_code error = to_error(CS_ERR_MESSAGE_ERROR);
    EXPECT_EQ(error.message(),
              "Corosync rejected the message: it belongs to an earlier membership "
              "(CS_ERR_MESSAGE_ERROR)");
    EXPECT_STREQ(error.category().name(), "corosync");
}

TEST(cs_error, has_a_message_for_every_value) {
    for (int value = 2; value <= 100; ++value) {
        const std::string text = corosync::cs_category().message(value);
        EXPECT_GT(text.size(), 20u) << value;
        EXPECT_FALSE(text.contains('\n'));
    }
}

TEST(cs_error, has_its_own_category) {
    EXPECT_NE(to_error(CS_ERR_LIBRARY),
              error_code(static_cast<int>(CS_ERR_LIBRARY), boost::system::system_category()));
}

// An eventfd stands in for the descriptor of a Corosync library.
class dispatcher_test : public testing::Test {
  protected:
    ~dispatcher_test() override { ::close(descriptor_); }
    void signal() {
        const std::uint64_t one = 1;
        ASSERT_EQ(::write(descriptor_, &one, sizeof one), static_cast<ssize_t>(sizeof one));
    }
    void drain() {
        std::uint64_t count = 0;
        ASSERT_EQ(::read(descriptor_, &count, sizeof count), static_cast<ssize_t>(sizeof count));
    }

    int descriptor_ = ::eventfd(0, EFD_CLOEXEC);
    boost::asio::io_context context_;
    int dispatched_ = 0;
    int lost_ = 0;
};

TEST_F(dispatcher_test, dispatches_each_time_the_descriptor_is_readable) {
    corosync::dispatcher dispatcher(context_);
    dispatcher.watch(
        descriptor_,
        [this] {
            drain();
            ++dispatched_;
            return to_error(dispatched_ == 1 ? CS_ERR_TRY_AGAIN : CS_OK);
        },
        [this](const error_code&) { ++lost_; });
    context_.poll();
    EXPECT_EQ(dispatched_, 0);
    signal();
    context_.run_one();
    signal();
    context_.run_one();
    EXPECT_EQ(dispatched_, 2);
    EXPECT_EQ(lost_, 0);
}

TEST_F(dispatcher_test, reports_a_lost_connection_once) {
    corosync::dispatcher dispatcher(context_);
    dispatcher.watch(
        descriptor_, [] { return to_error(CS_ERR_LIBRARY); },
        [this](const error_code& error) {
            ++lost_;
            EXPECT_EQ(error, to_error(CS_ERR_LIBRARY));
        });
    signal();
    context_.run();
    EXPECT_EQ(lost_, 1);
}

TEST_F(dispatcher_test, leaves_the_descriptor_open) {
    {
        corosync::dispatcher dispatcher(context_);
        dispatcher.watch(descriptor_, [] { return error_code{}; }, [](const error_code&) {});
    }
    context_.run();
    signal();
    drain();
}

TEST_F(dispatcher_test, may_be_destroyed_before_its_handlers_run) {
    auto dispatcher = std::make_unique<corosync::dispatcher>(context_);
    dispatcher->watch(
        descriptor_,
        [this] {
            ++dispatched_;
            return error_code{};
        },
        [](const error_code&) {});
    signal();
    dispatcher.reset();
    context_.run();
    EXPECT_EQ(dispatched_, 0);
}

TEST_F(dispatcher_test, may_be_destroyed_from_its_own_callback) {
    auto dispatcher = std::make_unique<corosync::dispatcher>(context_);
    dispatcher->watch(
        descriptor_,
        [&dispatcher] {
            dispatcher.reset();
            return to_error(CS_ERR_LIBRARY);
        },
        [this](const error_code&) { ++lost_; });
    signal();
    context_.run();
    EXPECT_EQ(lost_, 0);
}

TEST(corosync_wrappers, refuse_every_call_without_a_connection) {
    boost::asio::io_context context;
    const error_code expected = to_error(CS_ERR_BAD_HANDLE);
    corosync::votequorum votes(context, {});
    EXPECT_EQ(votes.track(), expected);
    EXPECT_EQ(votes.info().error(), expected);
    EXPECT_EQ(votes.register_device("disk"), expected);
    EXPECT_EQ(votes.poll_device("disk", true, {1, 4}), expected);
    EXPECT_EQ(votes.unregister_device("disk"), expected);
    corosync::cmap map(context, {});
    EXPECT_EQ(map.text("totem.version").error(), expected);
    EXPECT_EQ(map.number("totem.version").error(), expected);
    EXPECT_EQ(map.track("totem."), expected);
    corosync::quorum quorum(context, {});
    EXPECT_EQ(quorum.track(), expected);
}

class difference_test : public testing::Test {
  protected:
    const quorumd::device_options expected_{"disk", 3, quorumd::milliseconds(10000),
                                            quorumd::milliseconds(30000)};
    quorumd::device_options in_force_ = expected_;
};

TEST_F(difference_test, is_empty_for_equal_settings) {
    EXPECT_EQ(difference(in_force_, expected_), "");
}

TEST_F(difference_test, names_the_key_and_both_values) {
    in_force_.timeout = quorumd::milliseconds(5000);
    EXPECT_EQ(difference(in_force_, expected_),
              "Corosync uses quorum.device.timeout = 5000, but diskhb-quorumd expects 10000");
    in_force_ = expected_;
    in_force_.sync_timeout = quorumd::milliseconds(1);
    EXPECT_THAT(difference(in_force_, expected_), HasSubstr("sync_timeout = 1, but"));
    in_force_ = expected_;
    in_force_.model = "net";
    EXPECT_THAT(difference(in_force_, expected_), HasSubstr("model = net, but"));
}

// The daemon follows the votes in force, so that a changed number of nodes does not stop it.
TEST_F(difference_test, accepts_other_votes) {
    in_force_.votes = 1;
    EXPECT_EQ(difference(in_force_, expected_), "");
}

TEST_F(difference_test, reports_a_missing_device) {
    in_force_ = {};
    EXPECT_EQ(difference(in_force_, expected_), "Corosync has no quorum device");
}

}  // namespace
}  // namespace diskhb::corosync_library_tests
