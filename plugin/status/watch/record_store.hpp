// SPDX-License-Identifier: BSD-3-Clause
// Loads and saves the watch's record on other threads, so that a disk that hangs blocks nothing.
// Not thread-safe.
#pragma once

#include <chrono>
#include <future>
#include <optional>

#include "plugin/history/record_file.hpp"

namespace diskhb::status {

// How long to pause after a write: briefly for the changes of an outage, but up to a minute in a
// storm. A pure state machine.
class write_pace {
  public:
    using clock = std::chrono::steady_clock;

    void count_write(clock::time_point now);
    bool allows(history::episode_book::change what, clock::time_point now) const;

  private:
    std::optional<clock::time_point> last_;
    std::chrono::duration<double, std::ratio<60>>
        debt_{};  // a minute for each write, less the time
};

class record_store {
  public:
    using clock = write_pace::clock;
    static constexpr std::chrono::seconds hang_time{5};
    static constexpr std::chrono::seconds retry_time{10};
    static constexpr std::chrono::seconds stop_time{1};

    // Begins to load. Nothing is written before that has ended.
    record_store(std::string folder, clock::time_point now);

    // Restores the book once the file is read, and saves its changes when that is due.
    void step(history::episode_book& book, clock::time_point now);
    // Saves what is unsaved, and the last sight of what is in force. Waits at most `stop_time`.
    void finish(history::episode_book& book);

    bool is_loading() const noexcept { return loading_.valid(); }
    std::vector<std::string> problems(clock::time_point now) const;

  private:
    void collect(history::episode_book& book, clock::time_point until);
    void write(const history::episode_book& book, clock::time_point now);

    std::string folder_;
    std::future<history::saved_record> loading_;
    std::future<std::string> writing_;
    clock::time_point began_;  // the last load or write
    write_pace pace_;
    history::episode_book::change unsaved_ = history::episode_book::change::none;
    std::string keep_as_;  // see saved_record
    std::string load_problem_;
    std::string write_problem_;
};

}  // namespace diskhb::status
