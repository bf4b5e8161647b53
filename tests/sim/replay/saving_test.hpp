// SPDX-License-Identifier: BSD-3-Clause
// A fixture with a folder for saved decisions, and a log that a test can read.
#pragma once

#include <gmock/gmock.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>

#include <filesystem>
#include <set>
#include <sstream>
#include <thread>

#include "plugin/paths/replay/decision_store.hpp"

namespace diskhb::replay {

using namespace std::chrono_literals;

class saving_test : public testing::Test {
  protected:
    void SetUp() override { ASSERT_NE(mkdtemp(top_.data()), nullptr); }
    void TearDown() override { std::filesystem::remove_all(top_); }

    std::string folder() const { return top_ + "/decisions"; }
    // Their paths, the oldest first.
    std::vector<std::string> files(const std::string& kind) const {
        std::set<std::string> found;
        std::error_code missing;
        for (const auto& each : std::filesystem::directory_iterator(folder(), missing)) {
            if (each.path().native().ends_with("-" + kind + ".decisions")) {
                found.insert(each.path());
            }
        }
        return {found.begin(), found.end()};
    }
    std::vector<std::string> lines_with(const std::string& part) const {
        std::vector<std::string> found;
        std::istringstream lines(logged_.str());
        for (std::string line; std::getline(lines, line);) {
            if (line.contains(part)) {
                found.push_back(line);
            }
        }
        return found;
    }
    // Also gives the next file another millisecond for its name.
    static void finish(paths::decision_store& store, std::chrono::nanoseconds now) {
        for (int round = 0; round < 20000 && !store.is_idle(); ++round) {
            std::this_thread::sleep_for(1ms);
            store.step(now);
        }
        ASSERT_TRUE(store.is_idle());
    }

    spdlog::logger& log() { return log_; }

  private:
    std::string top_ = "/dev/shm/diskhb-test-XXXXXX";
    std::ostringstream logged_;
    spdlog::logger log_{"test", std::make_shared<spdlog::sinks::ostream_sink_st>(logged_)};
};

}  // namespace diskhb::replay
