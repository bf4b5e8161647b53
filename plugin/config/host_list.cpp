// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/host_list.hpp"

#include <fmt/format.h>

#include <cctype>

#include "plugin/config/ring_config.hpp"

namespace diskhb::config {
namespace {

std::string plain_name(daemon::toml_section& section) {
    constexpr std::size_t bytes_most = 63;
    auto name = section.required_text("name");
    if (name.size() > bytes_most || !std::ranges::all_of(name, [](unsigned char each) {
            return std::isalnum(each) != 0 || each == '.' || each == '-' || each == '_';
        })) {
        section.fail("name", "may have up to 63 letters, digits, dots, hyphens and underscores");
    }
    return name;
}

bool is_ipv6(daemon::toml_section& host) { return host.required_text("address").contains(':'); }

// These addresses are never routed (RFC 2544).
std::string ring_prefix(unsigned link) { return fmt::format("198.18.{}.", link); }

std::string host_entry(daemon::toml_section& host, const std::set<unsigned>& links,
                       std::set<std::string>& taken) {
    const auto id = host.integer("id", 1, 254);
    const auto name = plain_name(host);
    const auto address = net::parse_ip_address(host.required_text("address"));
    host.refuse_unknown_keys();
    if (!id) {
        host.fail("id", "each host needs an id from 1 to 254");
    }
    if (!address || !address->is_routable_unicast()) {
        host.fail("address", "must be the host's numeric address on the network");
    }
    for (const unsigned link : links) {
        if (net::to_string(*address).starts_with(ring_prefix(link))) {
            host.fail("address", fmt::format("lies in {}0/24, which the ring with link = {} takes; "
                                             "give that ring another link",
                                             ring_prefix(link), link));
        }
    }
    for (const auto& [key, value] : {std::pair("id", std::to_string(*id)),
                                     {"name", name},
                                     {"address", net::to_string(*address)}}) {
        if (!taken.insert(key + value).second) {
            host.fail(key, "another host has the same; give each its own");
        }
    }
    auto text = fmt::format("node {{\nnodeid: {}\nname: {}\nring0_addr: {}\n", *id, name,
                            net::to_string(*address));
    for (const unsigned link : links) {
        text += fmt::format("ring{}_addr: {}{}\n", link, ring_prefix(link), *id);
    }
    return text + "}\n";
}

}  // namespace

corosync::corosync_conf host_list_in(const toml::table& root, const std::string& path) {
    auto top = daemon::top_of(root, path);
    for (const char* const table : {"corosync", "quorum"}) {
        if (top.has(table)) {
            top.fail(table, "needs Corosync; delete this table, or [cluster]");
        }
    }
    std::set<unsigned> links;
    for (auto& ring : top.sections("ring", "[[ring]]")) {
        if (!ring.has("link")) {
            ring.fail("link", "each ring needs a link; number the rings from 1");
        }
        if (*links.insert(ringd::read_link(ring)).first == 0) {
            ring.fail("link", "is the network; number the rings from 1");
        }
    }
    auto cluster = top.section("cluster");
    auto text = fmt::format("totem {{\ncluster_name: {}\ntransport: knet\n}}\nnodelist {{\n",
                            plain_name(cluster));
    auto hosts = cluster.sections("nodes", "[[cluster.nodes]]");
    cluster.refuse_unknown_keys();
    if (hosts.size() < 2) {
        cluster.fail("nodes", "needs two hosts or more, each with id, name and address");
    }
    std::set<std::string> taken;
    for (auto& host : hosts) {
        text += host_entry(host, links, taken);
        if (is_ipv6(host) != is_ipv6(hosts.front())) {
            host.fail("address",
                      "is of another family than the first; use IPv4 or IPv6 for all hosts");
        }
    }
    return corosync::parse_corosync_conf(text + "}\n", path);
}

corosync::corosync_conf read_node_file(const std::string& path) {
    toml::table root;
    try {
        root = daemon::parse_toml(daemon::read_text(path), path);
    } catch (const setup_error&) {
        return corosync::read_corosync_conf(path);  // which is never valid TOML
    }
    return has_host_list(root) ? host_list_in(root, path) : corosync::read_corosync_conf(path);
}

}  // namespace diskhb::config
