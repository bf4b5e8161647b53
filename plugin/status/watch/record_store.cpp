// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/watch/record_store.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::status {

void write_pace::count_write(clock::time_point now) {
    const auto left = debt_ - (now - last_.value_or(now));
    debt_ = std::clamp<decltype(debt_)>(left, {}, std::chrono::hours(1)) + std::chrono::minutes(1);
    last_ = now;
}

bool write_pace::allows(history::episode_book::change what, clock::time_point now) const {
    constexpr double prompt_writes = 30;
    // A report that is not saved would be repeated after a crash.
    const double longest_s = what == history::episode_book::change::reports ? 1 : 60;
    const std::chrono::duration<double> pause(
        std::clamp(2 * (debt_.count() - prompt_writes), 0.5, longest_s));
    return what != history::episode_book::change::none && (!last_ || now - *last_ >= pause);
}

record_store::record_store(std::string folder, clock::time_point now)
    : folder_(std::move(folder)),
      loading_(host::in_background("dhb-history",
                                   [folder = folder_] { return history::load_record(folder); })),
      began_(now) {}

void record_store::step(history::episode_book& book, clock::time_point now) {
    collect(book, {});
    const bool is_resting = !write_problem_.empty() && now - began_ < retry_time;
    if (!loading_.valid() && !writing_.valid() && !is_resting && pace_.allows(unsaved_, now)) {
        write(book, now);
    }
}

void record_store::finish(history::episode_book& book) {
    const auto until = clock::now() + stop_time;
    collect(book, until);
    const bool has_sight = std::ranges::any_of(
        book.record().episodes, [](const auto& kept) { return kept.episode.is_in_force(); });
    if (!loading_.valid() && !writing_.valid() &&
        (has_sight || unsaved_ != history::episode_book::change::none)) {
        write(book, clock::now());
        collect(book, until);
    }
}

std::vector<std::string> record_store::problems(clock::time_point now) const {
    std::vector<std::string> found;
    if (!load_problem_.empty()) {
        found.push_back(load_problem_);
    }
    if ((loading_.valid() || writing_.valid()) && now - began_ > hang_time) {
        found.push_back(fmt::format(
            "the disk of {} is not responding, so a reset would lose the latest outages", folder_));
    } else if (!write_problem_.empty()) {
        found.push_back(write_problem_ +
                        "; until that is mended, a reset would lose the latest outages");
    }
    return found;
}

void record_store::collect(history::episode_book& book, clock::time_point until) {
    if (loading_.valid() && loading_.wait_until(until) == std::future_status::ready) {
        auto saved = loading_.get();
        load_problem_ = std::move(saved.problem);
        keep_as_ = std::move(saved.keep_as);
        book.restore(std::move(saved.record), history::unix_time_ms());
    }
    if (writing_.valid() && writing_.wait_until(until) == std::future_status::ready) {
        write_problem_ = writing_.get();
        if (write_problem_.empty()) {
            keep_as_.clear();
        } else {
            unsaved_ = std::max(unsaved_, history::episode_book::change::episodes);
        }
    }
    unsaved_ = std::max(unsaved_, book.take_change());
}

void record_store::write(const history::episode_book& book, clock::time_point now) {
    unsaved_ = history::episode_book::change::none;
    began_ = now;
    if (write_problem_.empty()) {
        pace_.count_write(now);
    }
    writing_ = host::in_background(
        "dhb-history", [folder = folder_, record = book.record(), keep_as = keep_as_] {
            return history::save_record(folder, history::record_text(record), keep_as);
        });
}

}  // namespace diskhb::status
