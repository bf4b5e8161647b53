// SPDX-License-Identifier: BSD-3-Clause
// corosync.conf names the nodes by host name, and their addresses change while diskhbd runs.
#include "plugin/diskhbd/running_addresses.hpp"

#include <gtest/gtest.h>

#include "plugin/diskhbd/node_list.hpp"

namespace diskhb::diskhbd::running_addresses_tests {
namespace {

constexpr const char* conf =
    "totem {\ncluster_name: tide\n}\nnodelist {\n"
    "node {\nname: n1\nnodeid: 1\nring0_addr: n1\nring1_addr: 10.9.1.1\n}\n"
    "node {\nname: n2\nnodeid: 2\nring0_addr: n2\nring1_addr: 10.9.1.2\n}\n}\n";

// The name service gives nN the address 192.0.2.N.
ringd::daemon_config config_with(const address_book& book) {
    const daemon::host_questions host{
        [](const std::string& path) { return corosync::parse_corosync_conf(conf, path); },
        [] { return corosync::host_identity{"n1", {}}; },
        [](const std::string& text, net::ip_preference) {
            return net::parse_ip_address(text[0] == 'n' ? "192.0.2." + text.substr(1) : text);
        }};
    return ringd::parse_config("[[ring]]\nlink = 1\nvolume = '/dev/x'\npeers = true\n", "d.toml",
                               with_addresses(host, book));
}

address_book book_of(const std::string& own, const std::string& other) {
    corosync::link_report running{1, {{2, true, {}}}, {}};
    running.others[0].links[0] = {true, false, own, other, 0};
    running.others[0].links[1] = {true, true, "10.9.1.1", "10.9.1.2", 0};
    return running_addresses(config_with({}).nodes, running);
}

TEST(running_addresses, cause_no_reload_while_they_are_those_in_use) {
    const auto config = config_with({});
    EXPECT_TRUE(has_host_names(config.nodes));
    EXPECT_EQ(book_of("192.0.2.1", "192.0.2.2").size(), 2U);
    EXPECT_TRUE(uses(config, book_of("192.0.2.1", "192.0.2.2")));
    EXPECT_TRUE(running_addresses(config.nodes, {}).empty());
}

TEST(running_addresses, tell_a_new_address_from_a_new_link_or_node) {
    const auto before = config_with({}).nodes;
    auto now = before;
    now[1].ring_address[0] = "192.0.2.12";
    EXPECT_TRUE(has_same_links(before, now));
    now[1].ring_address[1].clear();
    EXPECT_FALSE(has_same_links(before, now));
    EXPECT_FALSE(has_same_links(before, {before[0]}));
}

TEST(running_addresses, overrule_the_name_service_and_replace_the_former_ones) {
    const auto former = config_with({});
    for (const auto& [own, other] : {std::pair{"192.0.2.1", "192.0.2.12"},
                                     {"192.0.2.11", "192.0.2.2"},
                                     {"192.0.2.2", "192.0.2.1"}}) {
        const auto book = book_of(own, other);
        EXPECT_FALSE(uses(former, book)) << own << other;
        const auto change = ringd::take_nodes(former, config_with(book));
        EXPECT_EQ(change.needs_restart, "");
        EXPECT_TRUE(uses(change.config, book));
        ASSERT_EQ(change.config.peers.paths.size(), 1U);
        EXPECT_EQ(net::to_string(change.config.peers.paths[0].source), own);
        EXPECT_EQ(net::to_string(change.config.peers.paths[0].address), other);
    }
}

}  // namespace
}  // namespace diskhb::diskhbd::running_addresses_tests
