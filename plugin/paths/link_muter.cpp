// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/link_muter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/firewall/detour_table.hpp"
#include "plugin/paths/path_core.hpp"

namespace diskhb::paths {
namespace {

// Pings are smaller, and bring the link back. Probes of the MTU are larger.
std::string token_match(const net::knet_traits& knet) {
    constexpr std::size_t udp_header_bytes = 8;
    constexpr std::size_t below_least_mtu = 500;
    return fmt::format("udp length {}-{} ", udp_header_bytes + net::ping_bytes_most(knet) + 1,
                       below_least_mtu);
}

// An ICMP error about one of knet's packets to that address. The packet stands behind the eight
// bytes of ICMP's header. The errors that tell an MTU are of another code, or of another type.
std::string error_match(const net::ip_address& address, std::uint16_t port) {
    const auto digits =
        fmt::format("{:02x}", fmt::join(std::span(address.bytes).first(address.size_bytes()), ""));
    if (address.family == net::ip_family::v4) {
        return fmt::format(
            "icmp type destination-unreachable icmp code != frag-needed @th,136,8 17 "
            "@th,192,32 0x{} @th,240,16 {}",
            digits, port);
    }
    return fmt::format(
        "icmpv6 type destination-unreachable @th,112,8 17 @th,256,128 0x{} @th,400,16 {}", digits,
        port);
}

}  // namespace

// Only what arrives is dropped: an error of sendto() would make knet skip the other nodes too.
void link_muter::step(const path_decision& decision, const config::path_config& config,
                      const sensor::peer_states& peers, const sensor::own_states& own) {
    std::string drops;
    std::set<std::string> interfaces;
    bool has_muted = false;
    for (const auto& [address, found] : peers.addresses) {
        const ringd::peer_path& path = found.path;
        const auto choice = decision.peers.find(path.node_id);
        if (!own.tables || !path.link || choice == decision.peers.end()) {
            continue;
        }
        const std::uint16_t port = config.links[*path.link].port;
        const bool is_muted = (choice->second.muted >> *path.link & 1U) != 0;
        const bool drops_data = is_muted || choice->second.drops_token;
        // knet has one socket for all nodes, so an error for a lost one fails its next send to any
        // other. But while the link is up, knet needs the error to give it up early.
        const bool is_lost = found.verdict.is_lost() && has_corosync(peers.corosync) &&
                             (links_up(peers.corosync, path.node_id) & bit_of(*path.link)) == 0;
        if (drops_data) {
            drops += fmt::format("iifname @renewed {} udp dport {} {}drop\n",
                                 firewall::address_match("saddr", address), port,
                                 is_muted ? "" : token_match(config.knet));
            has_muted = true;
        }
        if (is_lost) {
            drops += fmt::format("iifname @renewed {} drop\n", error_match(address, port));
            interfaces.insert("lo");  // by which the kernel's own errors come
        }
        if (drops_data || is_lost) {
            for (const int index : own.tables->with_address(path.source)) {
                interfaces.insert(own.tables->link(index).name);
            }
        }
    }
    firewall::nft_table table;
    if (!interfaces.empty()) {
        table = {fmt::format("chain input {{ type filter hook input priority -500;\n{}}}\n", drops),
                 {{"renewed", interfaces}}};
        if (!table_) {
            table_.emplace("diskhb_avoid");
        }
    }
    // A node may be away for weeks, and each renewal is a transaction of nftables.
    constexpr unsigned steps_per_slow_renewal = 4;
    if (table_ && (has_muted || table != kept_ || ++steps_ % steps_per_slow_renewal == 0)) {
        kept_ = table;
        table_->keep(std::move(table));
    }
}

}  // namespace diskhb::paths
