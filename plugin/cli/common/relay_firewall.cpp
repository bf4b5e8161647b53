// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/common/relay_firewall.hpp"

#include <fmt/format.h>
#include <net/if.h>

#include "base/printable.hpp"

namespace diskhb::cli {

std::string relay_firewall_warning(const control::route_status& route,
                                   const daemon::firewall& firewall) {
    if (!route.carried_for || route.prefixes.empty()) {
        return {};
    }
    const auto interface = route.ring.substr(0, IFNAMSIZ - 2) + "r";  // see diskhbd(8)
    const bool is_ipv6 = route.prefixes.front().find(':') != std::string::npos;
    const daemon::firewall_packet relayed{daemon::packet_direction::forwarded, interface,
                                          is_ipv6 ? net::ip_family::v6 : net::ip_family::v4};
    std::vector<std::string> chains;
    for (const auto& table : firewall.tables) {
        if (const auto outcome = table.follow(relayed); outcome.is_by_policy) {
            chains.push_back(fmt::format("{} {}", table.name, outcome.chain));
        }
    }
    if (chains.empty()) {
        return firewall.problems.empty()
                   ? ""
                   : "cannot check whether the firewall forwards relayed packets: " +
                         firewall.problems.front();
    }
    return printable(
        fmt::format("the firewall probably drops relayed packets: the chain {0} has the policy "
                    "drop, and no rule for {1}; accept packets from and to {1} there",
                    fmt::join(chains, ", "), interface));
}

}  // namespace diskhb::cli
