// SPDX-License-Identifier: BSD-3-Clause
// Puts each change of path_policy's reasons into a line, with the inputs that matter: for the debug
// messages, and for the replay. No I/O; not thread-safe.
#pragma once

#include <string>

#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::paths {

class reason_watch {
  public:
    // The first call tells all reasons.
    std::vector<std::string> take(const config::path_rules& rules, const path_input& input,
                                  const path_decision& decision);

  private:
    std::map<std::string, std::string> told_;  // by subject
};

}  // namespace diskhb::paths
