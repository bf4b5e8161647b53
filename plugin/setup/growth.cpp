// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/growth.hpp"

#include <fmt/format.h>

#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/ring/setup/ring_place.hpp"

namespace diskhb::setup {
namespace {

// The lowest priorities that put all networks above `least`, and keep their order.
std::map<unsigned, unsigned> lifted(const corosync::corosync_conf& conf,
                                    const std::vector<unsigned>& networks, unsigned least) {
    std::map<unsigned, unsigned> by_former;
    for (const unsigned link : networks) {
        by_former[conf.links.at(link).priority] = 0;
    }
    for (auto& [former, priority] : by_former) {
        priority = least = std::min<unsigned>(std::max(former, least + 1), UINT8_MAX);
    }
    return by_former;
}

std::string free_address(const corosync::corosync_conf& conf, unsigned link) {
    std::set<net::ip_address> taken;
    for (const auto& node : conf.nodes) {
        taken.insert(net::parse_ip_address(node.ring_address.at(link)).value_or(net::ip_address()));
    }
    auto address = *taken.begin();
    auto& last = address.bytes.at(address.family == net::ip_family::v4 ? 3 : 15);
    while (taken.contains(address)) {
        last = static_cast<std::uint8_t>(last % 254 + 1);
    }
    return address.family == net::ip_family::none ? "RING-ADDRESS" : net::to_string(address);
}

}  // namespace

std::string with_fit_networks(const plan::plan_facts& input, const std::string& text,
                              const cli::host_config& config) {
    const auto conf = corosync::parse_corosync_conf(text, input.conf.path);
    const auto rings = config.links();
    const auto networks = corosync::network_links(conf, rings);
    const auto timers = corosync::needed_timers(conf, {});
    unsigned outranked = 0;  // the priority of a ring that knet prefers to a network
    for (const unsigned ring : rings) {
        if (std::ranges::any_of(
                networks, [&](unsigned link) { return takes_precedence(conf, ring, link); })) {
            outranked = std::max<unsigned>(outranked, conf.links.at(ring).priority);
        }
    }
    const auto set_up =
        input.record ? corosync::parse_corosync_conf(input.record->with, conf.path) : conf;
    // The token shrinks with the nodes, and our ping timeout must follow.
    const bool has_shrunk = set_up.nodes.size() > conf.nodes.size();
    auto result = text;
    for (const unsigned link : networks) {
        const auto& now = conf.links.at(link);
        const auto set = [&](const char* key, unsigned value) {
            result =
                cli::with_value(result, conf.path, fmt::format("totem.interface.{}.{}", link, key),
                                std::to_string(value));
        };
        if (const unsigned priority = lifted(conf, networks, outranked).at(now.priority);
            priority != now.priority) {
            set("knet_link_priority", priority);
        }
        const bool is_new =
            !config.avoids_faulty_network() &&
            conf.values(fmt::format("totem.interface.{}.knet_ping_", link)).empty() &&
            (outranked != 0 || !ring::is_used(set_up, link));
        if (is_new ||
            (has_shrunk && now.timers_given && now.ping_timeout_ms == set_up.totem.token_ms / 2 &&
             4 * now.ping_timeout_ms > 3 * conf.totem.token_ms)) {
            set("knet_ping_interval", timers.network_ping_interval_ms);
            set("knet_ping_timeout", conf.totem.token_ms / 2);
        }
    }
    return result;
}

plan::word_list how_to_add_node(const plan::plan_facts& input) {
    plan::word_list for_pvecm{"To add a node, install the packages there, and run there:"};
    std::string pvecm = "pvecm add " + input.conf.nodes.front().name;
    std::string pcs = "pcs cluster node add NAME --start --enable";
    plan::word_list by_hand{
        "To add a node, install the packages there, and give it in corosync.conf:"};
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if (!ring::is_used(input.conf, link)) {
            continue;
        }
        const bool is_ring = std::ranges::contains(input.config.links(), link);
        const auto address = is_ring ? free_address(input.conf, link) : "ADDRESS";
        pcs += " addr=" + address;
        pvecm += fmt::format(" --link{} {}", link, address);
        by_hand.push_back(fmt::format("ring{}_addr: {}", link, address));
        // pvecm accepts only addresses that the host has.
        if (is_ring) {
            for_pvecm.push_back("ip address add " + address + " dev lo");
        }
    }
    for_pvecm.push_back(pvecm);
    auto lines =
        input.master ? for_pvecm
        : input.host.programs.contains("pcs")
            ? plan::word_list{"To add a node, install the packages there, and run here:", pcs}
            : by_hand;
    lines.emplace_back("When it is a member, run diskhb setup --apply there.");
    return lines;
}

}  // namespace diskhb::setup
