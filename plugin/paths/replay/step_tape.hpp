// SPDX-License-Identifier: BSD-3-Clause
// Keeps the latest steps of a policy, and its state before the oldest, and makes a file of them
// (doc/design/episodes.md, "Saved decisions"). No I/O; not thread-safe.
#pragma once

#include <deque>
#include <string_view>

#include "plugin/paths/replay/flat_value.hpp"

namespace diskhb::paths {

class step_tape {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr std::string_view magic = "diskhb decisions ";
    // Of the file's frame. A change of the policies' members needs no new one.
    static constexpr unsigned version = 1;

    // It keeps at least `span`, unless that takes more than `bytes_most`.
    explicit step_tape(std::size_t bytes_most, time span = std::chrono::minutes(1))
        : bytes_most_(bytes_most), span_(span) {}

    // Call before each step of the policy.
    template <class Policy>
    void begin_step(const Policy& policy, time now) {
        if (is_chapter_over(now)) {
            fresh_.clear();
            flatten(policy, fresh_);
            begin_chapter(now);
        }
    }
    // Call after it, with the step or with each of its members.
    template <class... Parts>
    void end_step(const Parts&... parts) {
        fresh_.clear();
        (flatten(parts, fresh_), ...);
        add_step();
    }

    // REQUIRES: a step has ended. `title` is one line for the reader.
    template <class Policy, class Step>
    std::string file(const std::string& title) const {
        return file_with(title + '\n' + Step::policy_name + '\n' + layout_of<Policy>() + '\n' +
                         layout_of<Step>() + '\n');
    }

    // Puts the line with version, length and checksum in front.
    static std::string framed(std::string_view content);

  private:
    // A replay can begin with any chapter, so the oldest can be dropped.
    struct chapter {
        time began;
        std::string state{};
        std::string steps{};
    };
    static constexpr int chapters_per_span = 6;

    bool is_chapter_over(time now) const noexcept;
    void begin_chapter(time now);
    void add_step();
    std::size_t bytes() const noexcept;
    std::string file_with(std::string head) const;

    std::size_t bytes_most_;
    time span_;
    std::deque<chapter> chapters_;
    flat_value fresh_;
    flat_value former_;  // the last step of this chapter
};

}  // namespace diskhb::paths
