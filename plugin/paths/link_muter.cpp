// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/link_muter.hpp"

#include <fmt/core.h>

#include "plugin/firewall/detour_table.hpp"

namespace diskhb::ringd {
namespace {

// Pings are smaller, and bring the link back. Probes of the MTU are larger.
std::string token_match(const net::knet_traits& knet) {
    constexpr std::size_t udp_header_bytes = 8;
    constexpr std::size_t below_least_mtu = 500;
    return fmt::format("udp length {}-{} ", udp_header_bytes + net::ping_bytes_most(knet) + 1,
                       below_least_mtu);
}

}  // namespace

// Only what arrives is dropped: an error of sendto() would make knet skip the other nodes too.
void link_muter::step(const path_decision& decision, const path_config& config,
                      const network_findings& findings, const own_states& own) {
    std::string drops;
    std::set<std::string> interfaces;
    for (const auto& [address, found] : findings) {
        const peer_path& path = found.path;
        const auto choice = decision.peers.find(path.node_id);
        if (!own.tables || !path.link || choice == decision.peers.end()) {
            continue;
        }
        const bool is_muted = (choice->second.muted >> *path.link & 1U) != 0;
        if (!is_muted && !choice->second.drops_token) {
            continue;
        }
        for (const int index : own.tables->with_address(path.source)) {
            interfaces.insert(own.tables->link(index).name);
        }
        drops += fmt::format("iifname @renewed {} udp dport {} {}drop\n",
                             address_match("saddr", address), config.links[*path.link].port,
                             is_muted ? "" : token_match(config.knet));
    }
    nft_table table;
    if (!interfaces.empty()) {
        table = {fmt::format("chain input {{ type filter hook input priority -500;\n{}}}\n", drops),
                 {{"renewed", interfaces}}};
        if (!table_) {
            table_.emplace("diskhb_avoid");
        }
    }
    if (table_) {
        table_->keep(std::move(table));
    }
}

}  // namespace diskhb::ringd
