// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/process_watch.hpp"

#include <gtest/gtest.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>

namespace diskhb::quorumd::process_watch_tests {
namespace {

// A sleeping child process.
class process_watch_on_child : public testing::Test {
  protected:
    process_watch_on_child() {
        const char* arguments[] = {"/bin/sleep", "1000", nullptr};
        EXPECT_EQ(posix_spawn(&pid_, arguments[0], nullptr, nullptr,
                              const_cast<char* const*>(arguments), environ),
                  0);
    }
    ~process_watch_on_child() override { end(); }
    void end() {
        if (pid_ > 0) {
            kill(pid_, SIGKILL);
            EXPECT_EQ(waitpid(pid_, nullptr, 0), pid_);
            pid_ = 0;
        }
    }

    pid_t pid_ = 0;
    boost::asio::io_context loop_;
    process_watch watch_{loop_};
};

TEST_F(process_watch_on_child, reports_the_process_exit_and_not_earlier) {
    ASSERT_FALSE(watch_.follow(pid_));
    EXPECT_TRUE(watch_.is_watching());
    bool has_ended = false;
    watch_.when_ended([&] { has_ended = true; });
    loop_.poll();
    EXPECT_FALSE(has_ended);
    end();
    loop_.run_for(std::chrono::seconds(20));
    EXPECT_TRUE(has_ended);
}

TEST_F(process_watch_on_child, says_why_it_cannot_watch_and_forgets_the_previous_process) {
    ASSERT_FALSE(watch_.follow(pid_));
    EXPECT_EQ(watch_.follow(0).value(), EINVAL);
    EXPECT_FALSE(watch_.is_watching());
    bool has_ended = false;
    watch_.when_ended([&] { has_ended = true; });
    end();
    loop_.run();
    EXPECT_FALSE(has_ended);
}

}  // namespace
}  // namespace diskhb::quorumd::process_watch_tests
