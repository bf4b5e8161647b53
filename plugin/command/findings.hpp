// SPDX-License-Identifier: BSD-3-Clause
// The findings of a check of a configuration or of a running cluster, and their output. Pure
// functions; thread-safe.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "plugin/control/command_output.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::cli {

// Collects diagnostics. Makes their text printable, because it may contain data from a file or a
// volume.
class finding_list {
  public:
    void add(finding::severity how_bad, const std::string& text) { add({how_bad, text}); }
    // Ignores a text that is in the list already.
    void add(finding found);
    void add(std::span<const finding> found);
    // The subject of the findings that are added from now on, unless they have one.
    void turn_to(std::string subject) { subject_ = std::move(subject); }
    // Sorted by severity, then in the order in which they were added.
    std::vector<finding> take();

  private:
    std::vector<finding> list_;
    std::string subject_;
};

// True if there are no errors and every check was possible.
bool is_safe(std::span<const finding> diagnostics) noexcept;

control::check_output output_of(std::span<const finding> diagnostics);
// One line for each finding.
std::string findings_text(std::span<const finding> found);

// The same, then a summary: the number of errors and of checks that were not
// possible, or "safe" and `if_safe`.
std::string findings_text(std::span<const finding> diagnostics, const std::string& if_safe);

}  // namespace diskhb::cli
