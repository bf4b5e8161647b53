// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/ban_check.hpp"

#include <fmt/format.h>

#include "base/printable.hpp"

namespace diskhb::pacemaker {

std::vector<finding> check_bans(const std::set<std::string>& marked) {
    std::vector<finding> found;
    for (const auto& word : marked) {
        const auto at = word.find('@');
        if (at == std::string::npos) {
            continue;
        }
        const auto resource = printable(word.substr(0, at));
        const auto node = printable(word.substr(at + 1));
        found.push_back(finding{
            finding::severity::advice,
            fmt::format(
                "{0} is banned or blocked on {1}, where it failed while the ring carried {1}",
                resource, node),
            fmt::format("when Pacemaker may move {0}, run crm_resource --cleanup --resource "
                        "{0} --node {1}",
                        resource, node),
            "resources"}
                            .leaving(protection::degraded));
    }
    return found;
}

}  // namespace diskhb::pacemaker
