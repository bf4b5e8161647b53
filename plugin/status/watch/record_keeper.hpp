// SPDX-License-Identifier: BSD-3-Clause
// Follows the episodes of diskhbd by a request that waits for their next change, keeps them, and
// passes on the news of actions. Runs on the thread of its io_context, and never blocks it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>

#include "plugin/status/watch/record_store.hpp"

namespace diskhb::status {

class record_keeper {
  public:
    struct handlers {
        std::function<void(const history::action_news&)> on_news;
        std::function<void(const std::string&)> on_problem;  // of the file, each once
        std::function<void()> on_answer;                     // is_calm() may have changed
    };

    // `socket`: diskhbd's. With an empty `folder`, nothing is loaded or saved. The keeper must
    // live as long as the loop runs.
    record_keeper(boost::asio::io_context& loop, std::string socket, const std::string& folder,
                  handlers call);

    // Call every second, and more often unless is_calm(). It makes no system call unless there is
    // work.
    void tick();
    // diskhbd may have started.
    void hurry();
    // Call after the loop has stopped.
    void finish();

    control::node_record record(const history::record_span& span);
    // Whether diskhbd sees nothing amiss, and will say so when it does.
    bool is_calm() const noexcept { return is_calm_ && !ask_at_; }

  private:
    using clock = record_store::clock;
    enum class sight { none_yet, follows, absent, refused };

    void ask();
    void take(const std::string& reply);
    void step();

    boost::asio::io_context& loop_;
    std::string socket_;
    handlers handlers_;
    history::episode_book book_;
    std::optional<record_store> store_;
    std::vector<std::string> told_problems_;
    const clock::time_point started_ = clock::now();
    sight sight_ = sight::none_yet;
    std::string generation_;
    clock::time_point asked_at_;
    std::optional<clock::time_point> ask_at_ = started_;  // unset while a request is under way
    clock::duration pause_{};                             // after a failure
    bool is_first_reply_ = true;
    bool is_calm_ = false;
};

}  // namespace diskhb::status
