// SPDX-License-Identifier: BSD-3-Clause
// A daemon that starts before the network is up waits for the network without delaying other
// services.
#include "plugin/daemon/startup_wait.hpp"

#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <thread>

#include "control/control_client.hpp"

namespace diskhb::daemon::startup_wait_tests {
namespace {

using namespace std::chrono_literals;
using outcome = startup_wait::outcome;
using result = startup_wait::attempt_result;
using time_point = startup_wait::time_point;

constexpr time_point start{1000s};

TEST(startup_wait, starts_at_once_and_silently_when_everything_is_available) {
    startup_wait machine;
    const auto first = machine.step({}, start);
    EXPECT_TRUE(first.begin_attempt);
    EXPECT_FALSE(first.notify_ready) << "the daemon itself reports READY";
    const auto end = machine.step(result{outcome::ready, {}}, start + 5ms);
    ASSERT_TRUE(end.end);
    EXPECT_EQ(end.end->how, outcome::ready);
    EXPECT_FALSE(end.notify_ready);
    EXPECT_EQ(end.log, "");
}

TEST(startup_wait, reports_ready_before_the_first_wait_and_tries_again_every_second) {
    startup_wait machine;
    (void)machine.step({}, start);
    const auto waits = machine.step(result{outcome::not_yet, "no such name: n1"}, start + 5ms);
    EXPECT_TRUE(waits.notify_ready);
    EXPECT_EQ(waits.log, "waiting: no such name: n1");
    EXPECT_EQ(machine.waits_for(), "no such name: n1");
    EXPECT_FALSE(waits.begin_attempt);
    ASSERT_TRUE(waits.wake);
    EXPECT_EQ(*waits.wake, start + 5ms + startup_wait::retry_interval);
    EXPECT_FALSE(machine.step({}, start + 900ms).begin_attempt);
    EXPECT_TRUE(machine.step({}, *waits.wake).begin_attempt);
    const auto again = machine.step(result{outcome::not_yet, "no such name: n1"}, start + 1100ms);
    EXPECT_FALSE(again.notify_ready);
    EXPECT_EQ(again.log, "") << "nothing new";
    (void)machine.step({}, start + 2200ms);
    const auto end = machine.step(result{outcome::ready, {}}, start + 2300ms);
    EXPECT_TRUE(end.end);
    EXPECT_NE(end.log, "");
    EXPECT_EQ(machine.waits_for(), "");
}

TEST(startup_wait, reports_ready_when_a_resolver_is_slow) {
    startup_wait machine;
    const auto first = machine.step({}, start);
    ASSERT_TRUE(first.wake);
    EXPECT_EQ(*first.wake, start + startup_wait::ready_after);
    const auto slow = machine.step({}, *first.wake);
    EXPECT_TRUE(slow.notify_ready);
    EXPECT_FALSE(slow.begin_attempt);
    EXPECT_FALSE(slow.wake) << "the attempt's end comes by itself";
    EXPECT_NE(machine.waits_for(), "");
}

TEST(startup_wait, fails_on_a_permanent_error_even_after_waiting) {
    startup_wait machine;
    (void)machine.step({}, start);
    (void)machine.step(result{outcome::not_yet, "no such name"}, start);
    (void)machine.step({}, start + 1s);
    const auto end = machine.step(result{outcome::refused, {}}, start + 1s);
    ASSERT_TRUE(end.end);
    EXPECT_EQ(end.end->how, outcome::refused);
}

// Runs the real wait_for_config() with a notify socket like that of systemd, with a control socket,
// and with attempts that fail.
class waiting_daemon : public testing::Test {
  protected:
    waiting_daemon() {
        folder_ =
            std::filesystem::temp_directory_path() / ("startup_wait_" + std::to_string(getpid()));
        std::filesystem::create_directories(folder_);
        systemd_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        const auto path = (folder_ / "notify").string();
        path.copy(address.sun_path, sizeof address.sun_path - 1);
        EXPECT_EQ(bind(systemd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
        setenv("NOTIFY_SOCKET", path.c_str(), 1);
    }
    ~waiting_daemon() override {
        unsetenv("NOTIFY_SOCKET");
        close(systemd_);
        std::filesystem::remove_all(folder_);
    }
    std::string notified() const {
        std::string all;
        std::array<char, 4096> buffer{};
        for (ssize_t size = 0; (size = recv(systemd_, buffer.data(), buffer.size(), 0)) > 0;) {
            all.append(buffer.data(), static_cast<std::size_t>(size)).append("\n");
        }
        return all;
    }
    std::string control_path() const { return (folder_ / "control").string(); }
    startup_options options() const {
        return {"diskhbd", [path = control_path()] { return path; }};
    }

    std::filesystem::path folder_;
    int systemd_ = -1;
    std::ostringstream text_;
    spdlog::logger log_{"test", std::make_shared<spdlog::sinks::ostream_sink_st>(text_)};
};

TEST_F(waiting_daemon, reports_what_it_waits_for_and_continues_once_available) {
    std::atomic<int> attempts{0};
    std::string reply;
    std::string ready;
    std::thread administrator;
    const auto config = wait_for_config(
        options(),
        [&] {
            if (++attempts == 1) {
                throw not_yet("no such name: n1");
            }
            // The second attempt begins one second after the first, when READY has been sent.
            ready = notified();
            control::control_client client(control_path());
            reply = client.ask({{"verb", "status"}}, 2s).dump();
            return 5;
        },
        log_);
    EXPECT_EQ(config, 5);
    EXPECT_TRUE(ready.contains("READY=1\nSTATUS=waiting: no such name: n1")) << ready;
    EXPECT_TRUE(reply.contains("\"waiting_for\":\"no such name: n1\"")) << reply;
    EXPECT_TRUE(reply.contains("\"ok\":false")) << reply;
    EXPECT_TRUE(text_.str().contains("waiting: no such name: n1")) << text_.str();
    EXPECT_FALSE(std::filesystem::exists(control_path())) << "the socket is free for the daemon";
}

TEST_F(waiting_daemon, exits_on_a_permanent_error) {
    try {
        (void)wait_for_config(
            options(), []() -> int { throw setup_error(exit_config, "no such key"); }, log_);
        FAIL();
    } catch (const setup_error& problem) {
        EXPECT_EQ(problem.exit_code(), exit_config);
        EXPECT_STREQ(problem.what(), "no such key");
    }
    EXPECT_EQ(notified(), "") << "systemd learns of the failure, not of a READY before it";
}

TEST_F(waiting_daemon, exits_at_once_on_request) {
    std::atomic<int> attempts{0};
    const auto config = wait_for_config(
        options(),
        [&]() -> int {
            ++attempts;
            // raise() sends the signal to this thread. A signal from kill() could reach the thread
            // that has just started this one, where ThreadSanitizer can lose it.
            (void)raise(SIGTERM);
            throw not_yet("no such name");
        },
        log_);
    EXPECT_FALSE(config);
    EXPECT_EQ(attempts, 1);
    EXPECT_TRUE(notified().contains("STOPPING=1"));
}

}  // namespace
}  // namespace diskhb::daemon::startup_wait_tests
