// SPDX-License-Identifier: BSD-3-Clause
#include "set_up.hpp"

#include "knet.hpp"

namespace diskhb::situations {

namespace {

std::string quorum_lines(const line& the, const address_plan& plan) {
    switch (the.cluster) {
        case cluster_kind::qnetd:
            return fmt::format("device {{\nmodel: net\nvotes: 1\nnet {{\nhost: {}\n}}\n}}\n",
                               net::to_string(plan.of(tools, the.tools.value_or(0))));
        case cluster_kind::tie_breaker:
            return "device {\nmodel: disk\nvotes: 1\n}\n";
        case cluster_kind::plain:
            break;
    }
    return the.nodes == 2 ? "two_node: 1\n" : "";
}

std::string corosync_text(const line& the, const address_plan& plan) {
    const std::size_t ring = the.links.size();
    auto text = fmt::format(
        "totem {{\nversion: 2\ncluster_name: situation\ntoken: {}\ntoken_coefficient: 0\n",
        the.token.count());
    for (std::size_t link = 0; link < ring; ++link) {
        text += fmt::format("interface {{\nlinknumber: {}\nknet_link_priority: 10\n}}\n", link);
    }
    text += fmt::format(
        "interface {{\nlinknumber: {}\nknet_link_priority: 1\nknet_ping_interval: {}\n"
        "knet_ping_timeout: {}\n}}\n}}\nnodelist {{\n",
        ring, knet::ring_ping_interval.count(), knet::ring_ping_timeout.count());
    for (unsigned node = 0; node < the.nodes; ++node) {
        text += fmt::format("node {{\nname: {}\nnodeid: {}\n", name_of(node), node + 1);
        for (std::size_t link = 0; link <= ring; ++link) {
            text += fmt::format(
                "ring{}_addr: {}\n", link,
                net::to_string(link == ring ? plan.on_ring(node) : plan.of(node, the.links[link])));
        }
        text += "}\n";
    }
    return text + "}\nquorum {\nprovider: corosync_votequorum\n" + quorum_lines(the, plan) + "}\n";
}

}  // namespace

std::vector<ringd::daemon_config> set_up(const line& the, const address_plan& plan) {
    const std::string path = "/nonexistent/diskhb.toml";
    const auto conf = corosync::parse_corosync_conf(corosync_text(the, plan), "corosync.conf");
    const auto root = daemon::parse_toml(
        fmt::format("[[ring]]\nlink = {}\nvolume = \"/nonexistent/volume\"\npeers = true\n"
                    "[paths]\navoid_faulty_network = true\nservices = \"close\"\n{}",
                    the.links.size(), the.has_relay ? "relay = true\n" : ""),
        path);
    std::vector<ringd::daemon_config> all;
    for (unsigned node = 0; node < the.nodes; ++node) {
        all.push_back(ringd::config_in(root, path,
                                       {[&](const std::string&) { return conf; },
                                        [&] { return corosync::host_identity{name_of(node), {}}; },
                                        [](const std::string& text, net::ip_preference) {
                                            return net::parse_ip_address(text);
                                        },
                                        1, [](const std::string&) { return false; }}));
    }
    return all;
}

}  // namespace diskhb::situations
