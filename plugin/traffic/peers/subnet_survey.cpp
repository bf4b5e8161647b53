// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/subnet_survey.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/firewall/chain_reader.hpp"
#include "plugin/firewall/evaded_filters.hpp"
#include "plugin/firewall/firewall_reader.hpp"
#include "plugin/firewall/peer_obstacles.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/net/floating.hpp"
#include "plugin/volume/volume_interfaces.hpp"

namespace diskhb::traffic {

namespace {

constexpr std::chrono::seconds survey_timeout{2};

// The tunnels that may use UDP or TCP. `peers` does not carry the packets of others, such as GRE.
bool may_hide_knet(const net::link_info& link) {
    static const std::set<std::string> kinds{"wireguard", "vxlan", "geneve",  "tun", "ovpn",
                                             "ovpn-dco",  "xfrm",  "bareudp", "vti", "vti6"};
    return kinds.contains(link.kind);
}

// Returns whether the tunnel has an end that the kernel knows a way to.
bool add_underlay(const net::link_info& tunnel, net::netlink& kernel, const net::host_ports& host,
                  std::set<std::string>& names) {
    const auto call = tunnel.kind == "wireguard"
                          ? daemon::program_call{{"wg", "show", tunnel.name, "endpoints"}}
                          : daemon::program_call{{"ip", "-d", "link", "show", "dev", tunnel.name}};
    bool is_found = false;
    for (const auto& end : tunnel_ends_in(daemon::run_one(call, survey_timeout).output)) {
        if (net::way_to way; kernel.find_way(end, way) == 0) {
            names.insert(host.link(way.interface_index).name);
            is_found = true;
        }
    }
    return is_found;
}

// Only root may read which tables exist, but the daemon may list one that it names.
void add_legacy_tables(const std::string& family, daemon::firewall& found) {
    if (access(fmt::format("/proc/net/{}_tables_names", family).c_str(), R_OK) == 0) {
        return;
    }
    for (const char* const table : {"filter", "raw", "mangle"}) {
        if (access(fmt::format("/sys/module/{}table_{}", family, table).c_str(), F_OK) != 0) {
            continue;
        }
        const auto program = family + "tables-legacy";
        const auto saved = daemon::run_one({{program + "-save", "-t", table}}, survey_timeout);
        if (saved.exit_code != 0) {
            found.problems.push_back(fmt::format("{}-save: {}", program, saved.problem));
        }
        std::ranges::move(daemon::parse_iptables(program, saved.output),
                          std::back_inserter(found.tables));
    }
}

// A host without a firewall needs no program.
daemon::firewall firewall_of_host() {
    const auto chains = firewall::chain_reader().chains();
    const auto is_foreign = [](const auto& each) { return !each.table.starts_with("diskhb_"); };
    const bool has_rules = !chains || std::ranges::any_of(*chains, is_foreign) ||
                           !content_of("/proc/net/ip_tables_names").empty() ||
                           !content_of("/proc/net/ip6_tables_names").empty();
    daemon::firewall found = has_rules ? firewall::read_firewall() : daemon::firewall();
    add_legacy_tables("ip", found);
    add_legacy_tables("ip6", found);
    return found;
}

std::string opening_for(const surveyed_path& one, const daemon::firewall& rules,
                        const net::host_ports& host, const std::string& ring_interface) {
    if (!rules.problems.empty()) {
        return "the firewall cannot be read: " + rules.problems.front();
    }
    const auto link = std::ranges::find(host.links, one.interface, &net::link_info::name);
    auto own = net::floating_beside(one.path.source, link == host.links.end() ? 0 : link->index,
                                    host.addresses);
    own.push_back(one.path.source);
    for (const net::ip_address& local : own) {
        auto text = daemon::firewall_opening(rules.tables, {one.interface, local, one.path.address},
                                             ring_interface);
        if (!text.empty()) {
            return text;
        }
    }
    return {};
}

std::string evasion_on(const std::string& interface, const net::host_ports& host) {
    const auto link = std::ranges::find(host.links, interface, &net::link_info::name);
    if (link == host.links.end()) {
        return {};
    }
    net::netlink kernel;
    const auto filter =
        firewall::evaded_filter(kernel, host, link->index, firewall::packet_entry::ring);
    return filter.empty() ? "" : "packets on the ring would evade " + filter;
}

}  // namespace

std::set<net::ip_address> tunnel_ends_in(const std::string& text) {
    std::set<net::ip_address> ends;
    std::istringstream words(text);
    for (std::string word, former; words >> word; former = word) {
        // WireGuard prints a key, which ends with =, and then ADDRESS:PORT or [ADDRESS]:PORT.
        std::string host = former.ends_with('=') ? word.substr(0, word.rfind(':')) : word;
        std::erase_if(host, [](char each) { return each == '[' || each == ']'; });
        const auto address = net::parse_ip_address(host);
        if (address && address->is_routable_unicast() &&
            (former == "remote" || former.ends_with('='))) {
            ends.insert(*address);
        }
    }
    return ends;
}

subnet_scope survey_scope(const std::vector<std::string>& volumes, const net::host_ports& host,
                          const std::set<net::ip_address>& links) {
    net::netlink kernel;
    subnet_scope scope{volume::interfaces_to(volumes, kernel), {}};
    for (const net::interface_address& each : host.addresses) {
        if (!links.contains(each.address)) {
            continue;
        }
        for (const int index : host.stack_of(each.interface_index)) {
            const net::link_info link = host.link(index);
            if (may_hide_knet(link) && !add_underlay(link, kernel, host, scope.left_out)) {
                scope.unknown_tunnel = link.name;
            }
        }
    }
    return scope;
}

filter_verdicts survey_filters(const std::vector<surveyed_path>& paths, const net::host_ports& host,
                               const std::string& ring_interface) {
    const daemon::firewall rules = firewall_of_host();
    std::map<std::string, std::string> evaded;     // by interface
    std::map<net::ip_address, std::string> drops;  // by our address, as the check does
    filter_verdicts all;
    for (const surveyed_path& each : paths) {
        const ringd::peer_path& path = each.path;
        if (!drops.contains(path.source)) {
            const auto found = daemon::firewall_obstacles(
                rules.tables, {each.interface, path.source, path.address}, ring_interface);
            drops[path.source] = found.empty() ? "" : found.front();
        }
        filter_verdict& verdict = all[path.address];
        verdict.drops =
            drops[path.source].empty()
                ? daemon::firewall_block(rules.tables, {each.interface, path.source, path.address},
                                         ring_interface)
                : drops[path.source];
        if (path.origin == ringd::path_origin::configured) {
            continue;
        }
        if (!evaded.contains(each.interface)) {
            evaded[each.interface] = evasion_on(each.interface, host);
        }
        verdict.opens = evaded[each.interface].empty()
                            ? opening_for(each, rules, host, ring_interface)
                            : evaded[each.interface];
    }
    return all;
}

}  // namespace diskhb::traffic
