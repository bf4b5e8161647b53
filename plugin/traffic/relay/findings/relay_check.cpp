// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/findings/relay_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace diskhb::traffic {

// Only diskhbd learns which subnets the other nodes have.
std::string relay_coverage(const std::vector<health::relay_interface>& interfaces) {
    std::vector<std::string> covered;
    std::string others;
    for (const auto& each : interfaces) {
        if (each.why_not_covered.empty()) {
            covered.push_back(each.name);
        } else {
            others += fmt::format("; not {}, since {}", each.name, each.why_not_covered);
        }
    }
    if (covered.empty()) {
        return "covers no interface" + others;
    }
    return fmt::format("covers {}, if another node is in the same subnet{}",
                       fmt::join(covered, ", "), others);
}

}  // namespace diskhb::traffic
