// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/watch/record_keeper.hpp"

#include <algorithm>

#include "plugin/daemon/control_call.hpp"
#include "plugin/daemon/json_message.hpp"
#include "plugin/status/group/own_record.hpp"
#include "plugin/status/group/record_exchange.hpp"

namespace diskhb::status {
namespace {

constexpr std::chrono::hours change_timeout{24};
constexpr std::chrono::milliseconds prompt_reply{1000};
constexpr std::chrono::milliseconds ask_gap_least{100};
constexpr std::chrono::milliseconds ask_again_first{500};
constexpr std::chrono::seconds ask_again_longest{30};
// News wait for the state of Corosync, which their events carry, and for the file, which says what
// has been reported before.
constexpr std::chrono::seconds state_wait{1};
constexpr std::chrono::seconds file_wait{5};

}  // namespace

record_keeper::record_keeper(boost::asio::io_context& loop, std::string socket,
                             const std::string& folder, handlers call)
    : loop_(loop),
      socket_(std::move(socket)),
      handlers_(std::move(call)),
      book_(history::this_boot()) {
    if (!folder.empty()) {
        store_.emplace(folder, started_);
    }
}

void record_keeper::tick() {
    step();
    // Compared with an empty book, all that diskhbd knows would count as a change.
    const bool awaits_file = store_ && store_->is_loading() && clock::now() - started_ < state_wait;
    if (ask_at_ && clock::now() >= *ask_at_ && !awaits_file) {
        ask();
    }
}

void record_keeper::hurry() {
    if (ask_at_) {
        ask_at_ = std::min(*ask_at_, asked_at_ + ask_again_first);
    }
}

void record_keeper::finish() {
    if (store_) {
        store_->finish(book_);
    }
}

control::node_record record_keeper::record(const history::record_span& span) {
    hurry();
    book_.follow_clock(history::boot_began_ms());
    auto told = record_of(book_, span, history::unix_time_ms());
    told.problems.append_range(told_problems_);
    if (sight_ == sight::absent) {
        told.problems.emplace_back("diskhbd is not responding, so it records nothing at present");
    } else if (sight_ == sight::refused) {
        told.problems.emplace_back(
            "diskhbd records nothing at present: it is waiting to start, or has not been restarted "
            "since an upgrade");
    }
    return told;
}

void record_keeper::ask() {
    ask_at_.reset();
    asked_at_ = clock::now();
    control::json request{{"verb", "episodes"}};
    if (sight_ == sight::follows) {
        request["after"] = generation_;
    }
    daemon::control_call(loop_, socket_, control::json_text(request), change_timeout,
                         [this](const std::string& reply, const std::string&) { take(reply); });
}

void record_keeper::take(const std::string& reply) {
    const auto now = clock::now();
    const auto value = daemon::parse_message(std::as_bytes(std::span(reply)));
    book_.follow_clock(history::boot_began_ms());
    auto told = read_node_record(value);
    const auto lag_ms = told ? history::unix_time_ms() - told->now_ms : 0;
    const bool is_off = std::abs(lag_ms) > 2 * prompt_reply.count();
    if (is_off && now - asked_at_ > prompt_reply) {
        // The reply is late, or the clock has been stepped since. Only a prompt one tells which.
        generation_.clear();
        ask_at_ = now;
    } else if (told) {
        for (auto& each : told->episodes) {
            history::move_times(each, is_off ? lag_ms : 0);
        }
        control::read_member(value, "generation", generation_);
        book_.take(told->episodes, history::unix_time_ms());
        if (std::exchange(is_first_reply_, false) && !store_) {
            book_.skip_ended_news();
        }
        sight_ = sight::follows;
        pause_ = {};
        ask_at_ = asked_at_ + ask_gap_least;
    } else if (sight_ == sight::follows && now - asked_at_ >= change_timeout) {
        ask_at_ = now;
    } else if (sight_ == sight::follows && !reply.empty() && !generation_.empty()) {
        generation_.clear();  // too many clients wait already, so ask without waiting
        ask_at_ = now + ask_again_first;
    } else {
        book_.lose_sight(history::unix_time_ms());
        sight_ = reply.empty() ? sight::absent : sight::refused;
        pause_ = std::clamp<clock::duration>(2 * pause_, ask_again_first, ask_again_longest);
        ask_at_ = now + pause_;
    }
    is_calm_ = told && std::ranges::none_of(told->episodes, &control::episode::is_in_force);
    handlers_.on_answer();
    tick();
}

void record_keeper::step() {
    const auto now = clock::now();
    book_.follow_clock(history::boot_began_ms());
    if (sight_ == sight::follows) {
        book_.see(history::unix_time_ms());
    }
    if (now - started_ >= (store_ && store_->is_loading() ? file_wait : state_wait)) {
        std::ranges::for_each(book_.take_news(history::unix_time_ms()), handlers_.on_news);
    }
    if (!store_) {
        return;
    }
    store_->step(book_, now);
    auto problems = store_->problems(now);
    for (const auto& problem : problems) {
        if (!std::ranges::contains(told_problems_, problem)) {
            handlers_.on_problem(problem);
        }
    }
    told_problems_ = std::move(problems);
}

}  // namespace diskhb::status
