// SPDX-License-Identifier: BSD-3-Clause
// The nodes in corosync.conf change while diskhbd runs.
#include "plugin/diskhbd/node_list.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace diskhb::ringd::node_list_tests {
namespace {

using testing::HasSubstr;
using ids = std::vector<std::uint32_t>;

std::string conf_of(const ids& nodes, const std::string& network = "192.0.2") {
    std::string text = "totem {\n    cluster_name: tide\n}\nnodelist {\n";
    for (const auto id : nodes) {
        text += fmt::format(
            "    node {{\n        name: n{0}\n        nodeid: {0}\n        ring0_addr: {1}.{0}\n"
            "        ring1_addr: 10.9.1.{0}\n    }}\n",
            id, network);
    }
    return text + "}\n";
}

constexpr const char* one_ring = "[[ring]]\nlink = 1\nvolume = \"/dev/x\"\n";

daemon_config config_of(const ids& nodes, const std::string& toml = one_ring,
                        const std::string& network = "192.0.2") {
    const daemon::host_questions host{
        [&](const std::string& path) {
            return corosync::parse_corosync_conf(conf_of(nodes, network), path);
        },
        [] { return corosync::host_identity{"n1", {}}; },
        [](const std::string& text, net::ip_preference) { return net::parse_ip_address(text); }};
    return parse_config(toml, "d.toml", host);
}

ids peers_of(const daemon_config& config) { return config.rings.front().engine.peers; }

TEST(node_list, applies_added_and_removed_nodes_without_a_restart) {
    const auto running = config_of({1, 2, 3});
    const auto change = take_nodes(running, config_of({1, 3, 4}));
    EXPECT_EQ(change.nodes.added, ids{4});
    EXPECT_EQ(change.nodes.removed, ids{2});
    EXPECT_EQ(peers_of(change.config), (ids{3, 4}));
    EXPECT_EQ(change.config.rings.front().peers.size(), 2U);
    EXPECT_EQ(change.needs_restart, "") << "the times that follow from the token may wait";
    EXPECT_EQ(change.config.rings.front().engine.ttl, running.rings.front().engine.ttl);
    EXPECT_EQ(to_text(change.nodes), "node 4 was added, node 2 was removed");
}

TEST(node_list, passes_through_a_cluster_of_one_without_a_restart) {
    const auto alone = take_nodes(config_of({1, 2}), config_of({1}));
    EXPECT_EQ(peers_of(alone.config), ids{});
    EXPECT_EQ(alone.needs_restart, "");
    const auto joined = take_nodes(config_of({1}), config_of({1, 3}));
    EXPECT_EQ(peers_of(joined.config), ids{3});
    EXPECT_EQ(joined.needs_restart, "");
}

TEST(node_list, is_in_force_only_if_corosync_has_both_ends_of_each_link) {
    corosync::link_report running{1, {{2, true, {}}}, {}};
    running.others[0].links[0] = {true, true, "192.0.2.1", "192.0.2.2", 0};
    running.others[0].links[1] = {true, true, "10.9.1.1", "10.9.1.2", 0};
    EXPECT_TRUE(is_in_force(config_of({1, 2}).nodes, running));
    EXPECT_FALSE(is_in_force(config_of({1, 2, 3}).nodes, running));
    for (const auto index : {0U, 1U}) {
        for (const auto* const address : {"", "192.0.2.9"}) {
            auto nodes = config_of({1, 2}).nodes;
            nodes.at(index).ring_address[0] = address;
            EXPECT_FALSE(is_in_force(nodes, running)) << index << address;
        }
    }
}

TEST(node_list, asks_for_a_restart_after_a_changed_key_but_at_no_number_of_nodes) {
    for (const std::string key :
         {"", "poll_spare_ms = 100\n", "poll_idle_ms = 2\n", "ttl_ms = 450\n",
          "beat_interval_ms = 100\n", "flush_deadline_us = 500\n"}) {
        ids nodes{1, 2};
        const auto running = config_of(nodes, one_ring + key);
        while (nodes.size() < 32) {
            nodes.push_back(nodes.back() + 1);
            EXPECT_EQ(take_nodes(running, config_of(nodes, one_ring + key)).needs_restart, "")
                << key << nodes.size();
        }
    }
    for (const std::string key : {"poll_spare_ms = 30\n", "poll_idle_ms = 2\n",
                                  "beat_interval_ms = 20\n", "flush_deadline_us = 500\n"}) {
        EXPECT_NE(take_nodes(config_of({1, 2}), config_of({1, 2}, one_ring + key)).needs_restart,
                  "")
            << key;
    }
}

TEST(node_list, applies_node_changes_and_reports_others_that_need_a_restart) {
    const auto change =
        take_nodes(config_of({1, 2}), config_of({1, 2, 3}, std::string(one_ring) + "mtu = 9000\n"));
    EXPECT_EQ(peers_of(change.config), (ids{2, 3}));
    EXPECT_EQ(change.config.rings.front().mtu_bytes, mtu_bytes_default);
    EXPECT_THAT(change.needs_restart, HasSubstr("mtu 9000"));
}

TEST(node_list, names_a_setting_that_was_added_or_removed) {
    const auto with = config_of({1, 2}, std::string(one_ring) + "read_deadline_ms = 300\n");
    const auto without = config_of({1, 2});
    EXPECT_THAT(take_nodes(with, without).needs_restart,
                testing::ContainsRegex("old: .*300 ms.*new: "));
    EXPECT_THAT(take_nodes(without, with).needs_restart, testing::ContainsRegex("new: .*300 ms"));
    EXPECT_THAT(take_nodes(with, without).needs_restart, testing::Not(HasSubstr("mtu")));
}

TEST(node_list, changes_nothing_if_the_rings_differ) {
    const std::string other = "[[ring]]\nlink = 1\nvolume = \"/dev/y\"\n";
    const auto change = take_nodes(config_of({1, 2}), config_of({1, 2, 3}, other));
    EXPECT_EQ(peers_of(change.config), ids{2});
    EXPECT_TRUE(change.nodes.empty());
    EXPECT_THAT(change.needs_restart, HasSubstr("/dev/y"));
}

TEST(node_list, finds_nothing_to_do_in_the_same_configuration) {
    const auto change = take_nodes(config_of({1, 2}), config_of({1, 2}));
    EXPECT_TRUE(change.nodes.empty());
    EXPECT_EQ(change.needs_restart, "");
}

TEST(node_list, updates_the_receive_volume_along_with_a_node_at_another_site) {
    const auto sites = [](const std::string& theirs) {
        return "[[ring]]\nlink = 1\nsend_volume = \"/dev/x\"\nshared_with = [1, 2]\n"
               "copy = \"storage\"\n[[ring.receive]]\nvolume = \"/dev/y\"\nnodes = [" +
               theirs + "]\n";
    };
    const auto change =
        take_nodes(config_of({1, 2, 3}, sites("3")), config_of({1, 2, 3, 4}, sites("3, 4")));
    EXPECT_EQ(change.needs_restart, "");
    const auto& ring = change.config.rings.front();
    ASSERT_EQ(ring.engine.receive_from.size(), 1U);
    EXPECT_EQ(ring.engine.receive_from.front().nodes, (ids{3, 4}));
    EXPECT_EQ(ring.roles.receive_from.front().nodes, (ids{3, 4}));
}

class node_list_file : public testing::Test {
  protected:
    ~node_list_file() override { std::filesystem::remove(path_); }
    void write(const std::string& text) const {
        std::ofstream(path_ + ".new") << text;
        std::filesystem::rename(path_ + ".new", path_);
    }
    const std::string path_ = (std::filesystem::temp_directory_path() /
                               ("node_list_" + std::to_string(getpid()) + ".conf"))
                                  .string();
};

TEST_F(node_list_file, shows_what_differs_from_the_nodes_in_use) {
    write(conf_of({1, 2}));
    node_list_watch watch(path_);
    const auto in_use = config_of({1, 2}).nodes;
    EXPECT_EQ(to_text(watch.look(in_use), path_), "");
    write(conf_of({1, 2, 3, 4}));
    EXPECT_EQ(watch.look(in_use).difference.added, (ids{3, 4}));
    EXPECT_THAT(to_text(watch.look(in_use), path_),
                HasSubstr("nodes 3, 4 were added in " + path_ +
                          ", but diskhbd still uses the old node list: run corosync-cfgtool -R if "
                          "that file is right"));
    const auto reloaded = config_of({1, 2, 3, 4}).nodes;
    EXPECT_EQ(to_text(watch.look(reloaded), path_), "") << "without reading the file again";
    write(conf_of({1, 2, 3, 4}, "192.0.9"));
    EXPECT_EQ(watch.look(reloaded).difference.changed, (ids{1, 2, 3, 4}));
}

TEST_F(node_list_file, reports_when_there_is_nothing_to_compare_with) {
    node_list_watch watch(path_);
    const auto in_use = config_of({1, 2}).nodes;
    EXPECT_THAT(to_text(watch.look(in_use), path_), HasSubstr("cannot be read"));
    write("totem {\n");
    EXPECT_THAT(to_text(watch.look(in_use), path_), HasSubstr(path_));
    write(conf_of({1, 2}));
    EXPECT_EQ(to_text(watch.look(in_use), path_), "");
}

}  // namespace
}  // namespace diskhb::ringd::node_list_tests
