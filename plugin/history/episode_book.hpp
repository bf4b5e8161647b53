// SPDX-License-Identifier: BSD-3-Clause
// The episodes that a node keeps beyond the life of its diskhbd, and which of their actions the
// watch has reported. Times are Unix times. No I/O and no clock; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "plugin/control/episode.hpp"

namespace diskhb::history {

inline constexpr std::size_t episodes_max = 600;

struct kept_episode {
    control::episode episode{};
    std::uint64_t reported = 0;  // how many begins and ends of an action
    bool is_of_this_boot = false;
};

// Which boot runs, and when it began by the present clock. A step of the clock changes `began_ms`.
struct boot_facts {
    std::string id{};
    std::int64_t began_ms = 0;
};

struct kept_record {
    boot_facts boot{};
    std::int64_t seen_ms = 0;           // the last sight of the episodes in force
    std::int64_t dropped_until_ms = 0;  // the latest end of one for which there was no room
    std::vector<kept_episode> episodes{};
};

// Which episodes a reader wants. Each outage comes whole.
struct record_span {
    // Those that have ended within this time. Unset: those in force, and the latest outage.
    std::optional<std::int64_t> age_ms{};
};

// Brings a time from outside into a range in which no sum overflows.
std::int64_t sound_time(std::int64_t time_ms) noexcept;
// Bounds the times, texts and lists of an episode from outside, and makes its texts printable.
control::episode sound_episode(control::episode each);

void move_times(control::episode& each, std::int64_t step_ms);

// The newest first.
std::vector<control::episode> episodes_in(const record_span& span,
                                          const std::vector<control::episode>& all,
                                          std::int64_t now_ms);

// The begin or the end of a closing of the ring, or of a fencing.
struct action_news {
    control::episode episode;
    std::optional<control::episode_end> end;  // unset: it begins
    std::int64_t at_ms = 0;
};

class episode_book {
  public:
    // An action that is lost from sight often returns with a restarted diskhbd. So its end is
    // reported only after this time.
    static constexpr std::int64_t doubt_ms = 30'000;
    // An action that has ended this long before the book learns of it is no news.
    static constexpr std::int64_t stale_ms = 600'000;

    // In ascending order of haste to save it.
    enum class change { none, episodes, reports };

    explicit episode_book(boot_facts boot) { record_.boot = std::move(boot); }

    // Adds what was saved. Its episodes in force end at their last sight, until take() knows more.
    void restore(kept_record saved, std::int64_t now_ms);
    // Takes all episodes that diskhbd tells.
    void take(const std::vector<control::episode>& told, std::int64_t now_ms);
    // diskhbd runs, and has told no change.
    void see(std::int64_t now_ms) { record_.seen_ms = now_ms; }
    void lose_sight(std::int64_t now_ms);
    // After a step of the clock, moves the times of this boot with it.
    void follow_clock(std::int64_t boot_began_ms);
    // Returns each begin and each end once, in the order of their times.
    std::vector<action_news> take_news(std::int64_t now_ms);
    // For a reader without a memory: only the actions in force remain to be reported.
    void skip_ended_news();
    change take_change() noexcept { return std::exchange(change_, change::none); }

    const kept_record& record() const noexcept { return record_; }
    std::vector<control::episode> episodes() const;

  private:
    kept_episode* find(const std::string& id);
    void mark(change what) noexcept { change_ = std::max(change_, what); }
    void end_unseen(kept_episode& kept, std::int64_t seen_ms, std::int64_t now_ms);
    void make_room();

    kept_record record_;
    change change_ = change::none;
    std::int64_t doubt_until_ms_ = 0;
    bool may_have_news_ = false;
};

}  // namespace diskhb::history
