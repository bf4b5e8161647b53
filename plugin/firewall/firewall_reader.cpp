// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/firewall_reader.hpp"

#include <fmt/format.h>

#include "base/content_of.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::firewall {
namespace {

constexpr std::chrono::seconds firewall_timeout{2};

// The listing with the elements of the sets, unless it takes too long.
std::string with_elements(const std::string& terse) {
    if (!terse.contains('@')) {
        return terse;
    }
    const auto full =
        daemon::run_programs({daemon::program_call{{"nft", "list", "ruleset"}}}, firewall_timeout);
    return full[0].exit_code == 0 ? full[0].output : terse;
}

}  // namespace

daemon::firewall read_firewall() {
    std::vector<daemon::program_call> calls{{{"nft", "--terse", "list", "ruleset"}}};
    for (const std::string family : {"ip", "ip6"}) {
        if (!content_of(fmt::format("/proc/net/{}_tables_names", family)).empty()) {
            calls.push_back({{family + "tables-legacy-save"}});
        }
    }
    const auto results = daemon::run_programs(calls, firewall_timeout);
    daemon::firewall found;
    for (std::size_t index = 0; index < calls.size(); ++index) {
        const auto& program = calls[index].words.front();
        const auto& result = results[index];
        if (result.exit_code != 0) {
            found.problems.push_back(fmt::format("{}: {}", program, result.problem));
            continue;
        }
        std::ranges::move(index == 0 ? daemon::parse_nft(with_elements(result.output))
                                     : daemon::parse_iptables(program.substr(0, program.rfind('-')),
                                                              result.output),
                          std::back_inserter(found.tables));
    }
    return found;
}

}  // namespace diskhb::firewall
