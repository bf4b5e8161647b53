// SPDX-License-Identifier: BSD-3-Clause
// The messages about the closing of the ring. No I/O; not thread-safe.
#pragma once

#include <span>

#include "plugin/paths/episode/sign.hpp"
#include "plugin/paths/policy/gate.hpp"
#include "plugin/ring/change_log.hpp"

namespace diskhb::paths {

std::string why_closed(closing_cause cause, const std::map<std::uint32_t, std::string>& names);

class episode_journal {
  public:
    // Takes a step of the finder.
    std::vector<ringd::log_line> step(std::span<const sighting> all,
                                      const std::map<std::uint32_t, std::string>& names);

  private:
    std::set<std::uint32_t> closed_;
};

}  // namespace diskhb::paths
