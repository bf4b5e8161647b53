// SPDX-License-Identifier: BSD-3-Clause
// Reads a file of saved decisions by the layouts that it contains, so also one of another release
// (doc/design/episodes.md, "Saved decisions"). All functions throw bad_file.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

namespace diskhb::replay {

using json = nlohmann::ordered_json;

struct bad_file : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// Undoes flatten(). An enum's value becomes its name, if the layout has one.
json unflatten(const json& layout, std::span<const std::uint64_t> numbers);

class decision_file {
  public:
    // `bytes` must outlive the object.
    explicit decision_file(std::string_view bytes);

    const std::string& title() const noexcept { return title_; }
    const std::string& policy_name() const noexcept { return policy_name_; }
    const json& state_layout() const noexcept { return state_layout_; }
    const json& step_layout() const noexcept { return step_layout_; }
    const json& state() const noexcept { return state_; }  // before the first step

    bool has_step() const noexcept { return !rest_.empty(); }
    json take_step() { return take_value(step_layout_); }

  private:
    using row = std::vector<std::uint64_t>;

    std::string take_line();
    json take_layout();
    std::uint64_t take_number();
    std::uint64_t take_signed();
    void take_row(row& numbers);
    json take_value(const json& layout);

    std::string_view rest_;
    std::string title_;
    std::string policy_name_;
    json state_layout_;
    json step_layout_;
    json state_;
    std::vector<row> rows_;  // of the last value
};

}  // namespace diskhb::replay
