// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/tap/tap_table.hpp"

#include <fmt/format.h>

#include <boost/endian/conversion.hpp>

#include "plugin/firewall/detour_table.hpp"
#include "plugin/notes/receipt.hpp"

namespace diskhb::ringd {

// A packet is seen before any firewall can drop it, and acknowledged after all have accepted it.
nft_table tap_table(const std::set<std::pair<net::ip_address, std::uint16_t>>& own,
                    std::uint16_t receipt_port, std::uint16_t group) {
    if (own.empty()) {
        return {};
    }
    std::string output = "chain output { type filter hook output priority -350; policy accept;\n";
    std::string input =
        "chain input { type filter hook input priority 2000000000; policy accept;\n";
    for (const auto& [address, port] : own) {
        constexpr const char* rule = "udp dport {} {} log group {}\n";
        output += fmt::format(rule, port, address_match("saddr", address), group);
        input += fmt::format(rule, port, address_match("daddr", address), group);
    }
    // Read from the log, a receipt never comes before the packets that it names.
    input += fmt::format("udp dport {} @th,64,32 {:#x} log group {} queue-threshold 1 drop\n",
                         receipt_port, boost::endian::endian_reverse(receipt::magic), group);
    return {.chains = output + "}\n" + input + "}\n", .rule_count = 2 * own.size() + 1};
}

}  // namespace diskhb::ringd
