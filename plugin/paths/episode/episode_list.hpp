// SPDX-License-Identifier: BSD-3-Clause
// The episodes that one diskhbd remembers: those of its finder, and those that diskhb-attributes
// tells (doc/design/episodes.md). A pure state machine; not thread-safe.
#pragma once

#include <span>

#include "plugin/paths/episode/sign.hpp"

namespace diskhb::paths {

struct clock_reading {
    episode_time steady{0};
    std::int64_t unix_ms = 0;
};

class episode_list {
  public:
    static constexpr std::size_t episodes_most = 256;
    static constexpr std::size_t told_most = 32;  // in force
    static constexpr std::size_t id_bytes_most = 64;
    static constexpr std::size_t text_bytes_most = 200;
    static constexpr std::size_t others_most = 64;
    // diskhb-attributes repeats those in force every 2 s, and ends without a last word.
    static constexpr episode_time untold_most{15'000};

    // `incarnation` begins each id, and must be new for each process.
    explicit episode_list(std::string incarnation) : incarnation_(std::move(incarnation)) {}

    // Takes a step of the finder.
    void step(std::span<const sighting> all, const clock_reading& now);
    // Takes a request with the verb `services`, which is not trusted.
    void take_request(const control::json& request, const clock_reading& now);

    // Changes whenever an episode does.
    std::string generation() const;
    control::episodes_reply reply(const clock_reading& now);

  private:
    // Its times are those of the steady clock.
    struct entry : control::episode {
        std::optional<episode_time> told_at{};
    };

    void follow_clock(const clock_reading& now);
    bool is_repeat(const entry& last, const sighting& seen) const;
    entry& entry_for(const sighting& seen);
    void take(const sighting& seen);
    bool follows_fault(const control::episode& stop) const;
    void take_told(control::episode told, episode_time now);
    entry& append(entry fresh);

    const std::string incarnation_;
    std::vector<entry> entries_;
    std::uint64_t ids_ = 0;
    std::uint64_t changes_ = 0;
    std::optional<std::int64_t> unix_less_steady_ms_;
};

}  // namespace diskhb::paths
