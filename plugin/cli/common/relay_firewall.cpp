// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/common/relay_firewall.hpp"

#include <fmt/format.h>
#include <net/if.h>

#include <sstream>

#include "base/printable.hpp"
#include "plugin/daemon/programs.hpp"

namespace diskhb::cli {

std::vector<std::string> dropping_chains(const std::string& ruleset, const std::string& interface,
                                         bool is_ipv6) {
    std::vector<std::string> chains;
    std::size_t in_earlier_tables = 0;
    bool is_suspect = false;  // the table sees our packets, and has not named the interface so far
    std::string family;
    std::string table_name;
    std::string chain;
    std::istringstream lines(ruleset);
    for (std::string line; std::getline(lines, line);) {
        const auto has = [&](const std::string& text) {
            return line.find(text) != std::string::npos;
        };
        std::istringstream words(line);
        std::string first;
        words >> first;
        if (first == "table") {
            words >> family >> table_name;
            is_suspect = family == "inet" || family == (is_ipv6 ? "ip6" : "ip");
            in_earlier_tables = chains.size();
        } else if (first == "chain") {
            words >> chain;
        } else if (has(fmt::format("\"{}\"", interface))) {
            is_suspect = false;
            chains.resize(in_earlier_tables);
        } else if (is_suspect && has("hook forward") && has("policy drop")) {
            chains.push_back(fmt::format("{} {} {}", family, table_name, chain));
        }
    }
    return chains;
}

std::string relay_firewall_warning(const control::route_status& route) {
    if (!route.carried_for || route.prefixes.empty()) {
        return {};
    }
    const daemon::program_call list{{"nft", "--terse", "list", "ruleset"}};
    const auto rules = daemon::run_programs({list}, std::chrono::seconds(2)).front();
    if (rules.exit_code != 0) {
        return fmt::format("cannot check whether the firewall forwards relayed packets: nft: {}",
                           rules.problem);
    }
    const auto interface = route.ring.substr(0, IFNAMSIZ - 2) + "r";  // see diskhbd(8)
    const auto chains = dropping_chains(rules.output, interface,
                                        route.prefixes.front().find(':') != std::string::npos);
    if (chains.empty()) {
        return {};
    }
    return printable(
        fmt::format("the firewall probably drops relayed packets: the chain {0} has the policy "
                    "drop, and no rule for {1}; accept packets from and to {1} there",
                    fmt::join(chains, ", "), interface));
}

}  // namespace diskhb::cli
