// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/control_call.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include "plugin/daemon/control_server.hpp"

namespace diskhb::daemon::control_call_tests {
namespace {

class control_call_test : public testing::Test {
  protected:
    void serve(control_server::request_handler handler) {
        server_.emplace(loop_, "test", path_, std::move(handler));
    }
    // The reply, or "error: " and the error.
    std::string ask(std::chrono::milliseconds timeout = std::chrono::seconds(60)) {
        std::vector<std::string> results;
        control_call(loop_, path_, "question", timeout,
                     [&](const std::string& reply, const std::string& error) {
                         results.push_back(error.empty() ? reply : "error: " + error);
                     });
        EXPECT_TRUE(results.empty()) << "the listener runs only from the loop";
        while (results.empty() && loop_.run_one() != 0) {
        }
        loop_.poll();
        EXPECT_EQ(results.size(), 1U);
        return results.at(0);
    }

  private:
    const std::string path_ = testing::TempDir() + "diskhb-call-" + std::to_string(getpid());
    boost::asio::io_context loop_;
    std::optional<control_server> server_;
};

TEST_F(control_call_test, delivers_a_reply_that_is_larger_than_the_socket) {
    const std::string filling(900'000, 'x');
    serve([&](const std::string& line, const auto& answer) { answer(line + filling); });
    EXPECT_TRUE(ask() == "question" + filling);
}

TEST_F(control_call_test, names_a_missing_socket) {
    EXPECT_EQ(ask(), "error: No such file or directory");
}

TEST_F(control_call_test, names_a_closed_connection) {
    serve([](const std::string&, const auto&) {});
    EXPECT_EQ(ask(), "error: it closed the connection");
}

TEST_F(control_call_test, gives_up_on_a_silent_daemon) {
    control_server::answer_function kept;
    serve([&](const std::string&, const auto& answer) { kept = answer; });
    EXPECT_EQ(ask(std::chrono::milliseconds(50)), "error: timed out waiting for a reply");
}

}  // namespace
}  // namespace diskhb::daemon::control_call_tests
