// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/keys/quorum_config.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <string>
#include <vector>

#include "plugin/quorum/keys/sbd_settings.hpp"
#include "support/config_error.hpp"

namespace diskhb::quorumd::quorum_config_tests {
namespace {

using test::replaced;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* four_nodes = R"(
totem {
    cluster_name: tide
    token: 3000
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 192.0.2.1
    }
    node {
        name: n2
        nodeid: 2
        ring0_addr: 192.0.2.2
    }
    node {
        name: n3
        nodeid: 3
        ring0_addr: 192.0.2.3
    }
    node {
        name: n4
        nodeid: 4
        ring0_addr: 192.0.2.4
    }
}
quorum {
    provider: corosync_votequorum
    device {
        model: disk
        votes: 3
        timeout: 10000
        sync_timeout: 30000
    }
}
)";
constexpr const char* smallest = "[quorum]\nvolumes = [\"/dev/q\"]\n";

quorum_host host_with(const std::string& conf, const std::string& sbd = "") {
    return {
        {[conf](const std::string& path) { return corosync::parse_corosync_conf(conf, path); },
         [] { return corosync::host_identity{"n1", {}}; },
         [](const std::string& text, net::ip_preference) { return net::parse_ip_address(text); }},
        [sbd] { return watchdog_of(sbd); }};
}

quorum_config parse(const std::string& text = smallest, const std::string& conf = four_nodes,
                    const std::string& sbd = "") {
    return parse_quorum_config(text, "d.toml", host_with(conf, sbd));
}

// Returns the error that results from parsing this configuration.
std::string error_of(const std::string& text, const std::string& conf = four_nodes) {
    return test::config_error_of([&] { parse(text, conf); });
}
std::string error_of_line(const std::string& line) { return error_of(smallest + line + "\n"); }

// Returns the first error that would keep the daemon from starting.
std::string refusal_of(const std::string& conf, const std::string& text = smallest,
                       const std::string& sbd = "") {
    const auto error = first_error(check(parse(text, conf, sbd)));
    return error.empty() ? "no error" : error;
}
std::string refusal_with(const std::string& what, const std::string& with) {
    return refusal_of(replaced(four_nodes, what, with));
}

TEST(quorum_config, fills_in_everything_from_corosync_conf) {
    const auto config = parse();
    EXPECT_EQ(config.cluster_name, "tide");
    EXPECT_EQ(config.node_id, 1U);
    EXPECT_EQ(config.nodes.size(), 4U);
    EXPECT_EQ(config.control_socket, control::quorum_socket_default);
    EXPECT_EQ(config.how, mode::last_man_standing);
    EXPECT_EQ(config.device.votes, 3U);
    EXPECT_EQ(config.times.device_timeout, milliseconds(10000));
    EXPECT_EQ(config.times.sync_timeout, milliseconds(30000));
    // The token timeout is 3000 ms plus 650 ms for each node above two, and the consensus timeout
    // is 1.2 times that.
    EXPECT_EQ(config.times.detection, milliseconds(4300 + 5160));
    EXPECT_GT(config.times.take, milliseconds(13000));
    EXPECT_FALSE(config.times.watchdog);
    EXPECT_EQ(config.heuristics.mode, heuristics_config::when::off);
    EXPECT_THAT(test::texts_of(check(config), finding::severity::error), IsEmpty());
}

TEST(quorum_config, uses_corosync_defaults_for_unset_keys) {
    const auto conf = replaced(four_nodes,
                               "        votes: 3\n        timeout: 10000\n        sync_timeout: "
                               "30000\n",
                               "");
    const auto config = parse(smallest, conf);
    EXPECT_EQ(config.device.votes, 3U);
    EXPECT_EQ(config.times.device_timeout, milliseconds(10000));
    EXPECT_EQ(config.times.sync_timeout, milliseconds(30000));
}

TEST(quorum_config, needs_a_quorum_table) {
    EXPECT_THAT(error_of("[[ring]]\nlink = 1\nvolume = \"/dev/x\"\n"),
                HasSubstr("table [quorum] is missing"));
}

TEST(quorum_config, defaults_to_the_volumes_of_the_rings) {
    EXPECT_THAT(parse("[quorum]\n[[ring]]\nlink = 1\nvolume = \"/dev/x\"\n").volumes,
                ElementsAre("/dev/x"));
}

TEST(quorum_config, refuses_an_even_number_of_volumes) {
    EXPECT_THAT(error_of("[quorum]\nvolumes = [\"/dev/a\", \"/dev/b\"]\n"),
                HasSubstr("d.toml:2:11: volumes: lists 2 volumes; there must be 1, "
                          "3 or 5"));
    EXPECT_THAT(error_of("[quorum]\nvolumes = []\n"), HasSubstr("lists 0 volumes"));
    EXPECT_THAT(error_of("[quorum]\n[[ring]]\nlink = 1\nvolume = \"/dev/x\"\n[[ring]]\nlink = "
                         "2\nvolume = \"/dev/y\"\n"),
                HasSubstr("the rings have 2 volumes"));
}

TEST(quorum_config, refuses_a_volume_named_twice_and_a_relative_path) {
    EXPECT_THAT(error_of("[quorum]\nvolumes = [\"/dev/a\", \"/dev/b\", \"/dev/a\"]\n"),
                HasSubstr("lists /dev/a twice"));
    EXPECT_THAT(error_of("[quorum]\nvolumes = [\"q\"]\n"), HasSubstr("must be an absolute path"));
}

TEST(quorum_config, reads_the_target_volumes_of_a_change) {
    const auto with = [](const std::string& new_volumes) {
        return std::string(smallest) + "new_volumes = " + new_volumes + "\n";
    };
    EXPECT_TRUE(parse(smallest).new_volumes.empty());
    EXPECT_THAT(parse(with("[\"/dev/q\", \"/dev/r\", \"/dev/s\"]")).new_volumes,
                ElementsAre("/dev/q", "/dev/r", "/dev/s"));
    EXPECT_THAT(error_of(with("[\"/dev/r\", \"/dev/s\"]")),
                HasSubstr("d.toml:3:15: new_volumes: lists 2 volumes"));
    EXPECT_THAT(error_of(with("[\"/dev/r\", \"/dev/s\", \"/dev/r\"]")), HasSubstr("twice"));
    EXPECT_THAT(error_of(with("\"/dev/r\"")), HasSubstr("must be a list"));
    // Without `volumes`, the quorum volumes are those of the rings, which may have changed by the
    // next start.
    EXPECT_THAT(error_of("[quorum]\nnew_volumes = [\"/dev/r\"]\n[[ring]]\nlink = 1\nvolume = "
                         "\"/dev/x\"\n"),
                HasSubstr("requires 'volumes'"));
}

TEST(quorum_config, refuses_volumes_that_are_replicated_between_sites) {
    const std::string two_sites =
        "[[ring]]\nlink = 1\nsend_volume = \"/dev/send\"\ncopy_target = \"/dev/far\"\n"
        "[[ring.receive]]\nnodes = [2]\nvolume = \"/dev/copy\"\n";
    for (const std::string path : {"/dev/send", "/dev/far", "/dev/copy", "/dev/../dev/copy"}) {
        EXPECT_THAT(error_of("[quorum]\nvolumes = [\"" + path + "\"]\n" + two_sites),
                    HasSubstr("is a ring's send volume, or a copy of one"))
            << path;
    }
    EXPECT_THAT(error_of("[quorum]\n" + two_sites), HasSubstr("the rings have 0 volumes"));
}

TEST(quorum_config, sees_the_volumes_of_a_ring_that_diskhbd_would_refuse) {
    const std::string ring = "[[ring]]\ninterface = 5\ncopy_target = 5\nsend_volume = \"/dev/q\"\n";
    EXPECT_THAT(error_of("[quorum]\nvolumes = [\"/dev/q\"]\n" + ring),
                HasSubstr("is a ring's send volume"));
    EXPECT_EQ(error_of("[quorum]\nvolumes = [\"/dev/r\"]\n" + ring), "no error");
    EXPECT_EQ(error_of("[quorum]\nvolumes = [\"/dev/r\"]\n[ring]\n"), "no error");
}

TEST(quorum_config, reads_a_tie_breaker_of_each_kind) {
    EXPECT_EQ(parse(std::string(smallest) + "tie_breaker = \"highest\"\n").ties.by,
              tie_breaker::rule::highest);
    const auto list = parse(std::string(smallest) + "tie_breaker = [3, 1]\n").ties;
    EXPECT_EQ(list.by, tie_breaker::rule::list);
    EXPECT_THAT(list.list, ElementsAre(3, 1));
    EXPECT_THAT(error_of_line("tie_breaker = \"first\""), HasSubstr("\"lowest\", \"highest\""));
    EXPECT_THAT(error_of_line("tie_breaker = [9]"), HasSubstr("has no node with id 9"));
    EXPECT_THAT(error_of_line("tie_breaker = [1, 1]"), HasSubstr("lists node 1 twice"));
    EXPECT_THAT(error_of_line("tie_breaker = [\"n1\"]"),
                HasSubstr("must contain only whole numbers"));
}

TEST(quorum_config, names_the_line_of_a_wrong_value) {
    EXPECT_THAT(error_of_line("mode = \"both\""), HasSubstr("d.toml:3:8: mode = 'both'"));
    EXPECT_THAT(error_of_line("score = -1"),
                HasSubstr("out of range: it must be between 0 and 1000000"));
    EXPECT_THAT(error_of_line("interval_ms = \"fast\""), HasSubstr("must be a whole number"));
    EXPECT_THAT(error_of_line("speed = 9"), HasSubstr("'speed' is not a valid key in [quorum]"));
    EXPECT_THAT(error_of_line("socket = \"q.sock\""), HasSubstr("must be an absolute path"));
}

TEST(quorum_config, refuses_only_the_node_ids_that_corosync_refuses) {
    const auto conf = replaced(four_nodes, "nodeid: 4", "nodeid: 1084779009");
    EXPECT_THAT(error_of(smallest, conf), HasSubstr("Knet requires nodeid to be less than 65536"));
    EXPECT_EQ(error_of(smallest, replaced(conf, "cluster_name:", "transport: udpu\ncluster_name:")),
              error_of(smallest, four_nodes));
}

TEST(quorum_config, refuses_another_provider_or_model) {
    EXPECT_THAT(refusal_with("    provider: corosync_votequorum\n", ""),
                HasSubstr("quorum.provider is ''"));
    EXPECT_THAT(refusal_with("model: disk", "model: net"),
                HasSubstr("quorum.device.model is 'net': set it to disk"));
}

TEST(quorum_config, refuses_corosync_options_that_conflict_with_a_device) {
    EXPECT_THAT(refusal_with("    device {", "    two_node: 1\n    device {"),
                HasSubstr("quorum.two_node is set"));
    EXPECT_THAT(refusal_with("    device {", "    auto_tie_breaker: 1\n    device {"),
                HasSubstr("quorum.auto_tie_breaker is set"));
    EXPECT_EQ(refusal_with("    device {", "    two_node: 0\n    device {"), "no error");
}

TEST(quorum_config, refuses_nodes_without_exactly_one_vote) {
    EXPECT_THAT(refusal_with("nodeid: 2\n", "nodeid: 2\n        quorum_votes: 3\n"),
                HasSubstr("quorum_votes for node 2 is not 1"));
}

TEST(quorum_config, starts_with_votes_that_do_not_fit_the_mode_and_suggests_valid_ones) {
    const auto warning = [](const std::string& conf, const std::string& text) {
        EXPECT_EQ(refusal_of(conf, text), "no error");
        return check(parse(text, conf, "")).at(0).text;
    };
    EXPECT_THAT(
        warning(replaced(four_nodes, "votes: 3", "votes: 1"), smallest),
        HasSubstr("mode last-man-standing with 4 nodes needs quorum.device.votes = 3, not 1"));
    EXPECT_THAT(warning(four_nodes, std::string(smallest) + "mode = \"tie-breaker\"\n"),
                HasSubstr("needs quorum.device.votes = 1, not 3"));
}

// The mode is part of the set that each block states. A node that took it from the votes would
// exit beside one of version 0.7.0 with the same files.
TEST(quorum_config, takes_no_missing_mode_from_the_votes_but_reports_the_misfit) {
    const auto config = parse(smallest, replaced(four_nodes, "votes: 3", "votes: 1"), "");
    EXPECT_EQ(config.how, mode::last_man_standing);
    const finding misfit = check(config).at(0);
    EXPECT_EQ(misfit.level(), protection::degraded);
    EXPECT_THAT(misfit.text, HasSubstr("with --quorum=tie-breaker to keep the one vote"));
}

TEST(quorum_config, refuses_expected_votes_that_make_a_minority_quorate) {
    EXPECT_THAT(
        refusal_with("    device {", "    expected_votes: 3\n    device {"),
        HasSubstr("quorum.expected_votes is 3, but 4 nodes and a device with 3 votes make 7"));
    EXPECT_EQ(refusal_with("    device {", "    expected_votes: 5\n    device {"), "no error");
}

TEST(quorum_config, raises_a_take_that_is_too_short_with_a_warning) {
    const auto config = parse(std::string(smallest) + "take_ms = 5000\n");
    EXPECT_EQ(config.times.take, parse().times.take);
    EXPECT_THAT(test::texts_of(check(config), finding::severity::error), IsEmpty());
    EXPECT_THAT(test::texts_of(check(config), finding::severity::advice),
                ElementsAre(HasSubstr("d.toml: [quorum] take = 5000 ms is too short")));
}

TEST(quorum_config, refuses_inconsistent_times) {
    EXPECT_THAT(refusal_of(four_nodes, std::string(smallest) + "drop_ms = 600\n"),
                HasSubstr("drop = 600 ms is less than 4 intervals"));
}

TEST(quorum_config, refuses_a_sync_timeout_that_sbd_would_distrust) {
    EXPECT_THAT(refusal_of(four_nodes, smallest, "SBD_WATCHDOG_TIMEOUT=\"15\"\n"),
                HasSubstr("SBD_WATCHDOG_TIMEOUT = 15000 ms"));
    EXPECT_EQ(refusal_of(four_nodes, smallest, "SBD_WATCHDOG_TIMEOUT=40\n"), "no error");
    for (const char* const good : {"1min", "35 s", "35S", "35.0", "40 ", "35000 msec", "1h"}) {
        const auto line = "SBD_WATCHDOG_TIMEOUT=" + std::string(good) + "\r\n";
        EXPECT_EQ(refusal_of(four_nodes, smallest, line), "no error") << good;
    }
    EXPECT_THAT(refusal_of(four_nodes, smallest, "SBD_WATCHDOG_TIMEOUT=15000ms\n"),
                HasSubstr("SBD_WATCHDOG_TIMEOUT = 15000 ms"));
    EXPECT_THAT(refusal_of(four_nodes, smallest, "SBD_WATCHDOG_TIMEOUT=\"\"\n"),
                HasSubstr("SBD_WATCHDOG_TIMEOUT = 5000 ms"));
    // The default of SBD_WATCHDOG_TIMEOUT is 5 s.
    EXPECT_THAT(refusal_of(four_nodes, smallest, "SBD_PACEMAKER=yes\n"), HasSubstr("5000 ms"));
}

// The header that `sbd -1 15 -4 30 create` writes.
TEST(quorum_config, reads_the_watchdog_timeout_on_an_sbd_device) {
    std::vector<std::byte> sector(512);
    const std::string_view header("SBD_SBD_\2\377\0\0\0\0\2\0\0\0\0\17\0\0\0\2\0\0\0\1", 28);
    std::memcpy(sector.data(), header.data(), header.size());
    EXPECT_EQ(watchdog_in_header(sector), std::chrono::seconds(15));
    EXPECT_EQ(watchdog_in_header(std::span(sector).first(19)), std::nullopt);
    sector[0] = std::byte{0};
    EXPECT_EQ(watchdog_in_header(sector), std::nullopt);
    // The timeout on a device is in force, not the one in the file.
    const std::string settings = "SBD_WATCHDOG_TIMEOUT=5\nSBD_DEVICE=\"/dev/x; /dev/y\"\n";
    EXPECT_EQ(watchdog_of(settings), std::nullopt);
    EXPECT_THAT(sbd_devices(settings), testing::ElementsAre("/dev/x", "/dev/y"));
    EXPECT_THAT(sbd_devices("\t SBD_DEVICE = /dev/x\n# SBD_DEVICE=/dev/old\n"
                            "SBD_OPTS=\"-W -d /dev/y -d/dev/z -d\"\n"),
                testing::ElementsAre("/dev/x", "/dev/y", "/dev/z"));
}

TEST(quorum_config, reads_heuristics_without_a_shell) {
    const auto config = parse(std::string(smallest) +
                              "[quorum.heuristics]\nmode = \"on\"\ninterval_ms = 4000\n"
                              "[quorum.heuristics.commands]\n"
                              "gateway = '/bin/ping -c 1 \"a b\" $HOME'\n");
    const auto& heuristics = config.heuristics;
    EXPECT_EQ(heuristics.mode, heuristics_config::when::on);
    EXPECT_EQ(heuristics.interval, milliseconds(4000));
    EXPECT_EQ(heuristics.timeout, milliseconds(5000));
    EXPECT_EQ(heuristics.sync_timeout, milliseconds(15000));
    ASSERT_EQ(heuristics.commands.size(), 1U);
    EXPECT_EQ(heuristics.commands[0].name, "gateway");
    EXPECT_THAT(heuristics.commands[0].words, ElementsAre("/bin/ping", "-c", "1", "a b", "$HOME"));
}

TEST(quorum_config, refuses_heuristics_that_could_not_run) {
    EXPECT_THAT(error_of_line("[quorum.heuristics]\nmode = \"on\""),
                HasSubstr("there is no command"));
    EXPECT_THAT(error_of_line("[quorum.heuristics]\nmode = \"maybe\""),
                HasSubstr("\"off\", \"sync\" or \"on\""));
    EXPECT_THAT(error_of_line("[quorum.heuristics]\ntimeout_ms = 0"), HasSubstr("must not be 0"));
    EXPECT_THAT(error_of_line("[quorum.heuristics.commands]\nx = \"ping\""),
                HasSubstr("must begin with the absolute path"));
}

TEST(quorum_config, describes_what_the_daemon_would_do) {
    const auto text = describe(parse());
    EXPECT_THAT(text, HasSubstr("4 nodes, 3 device votes, quorum is 4 of 7"));
    EXPECT_THAT(text, HasSubstr("then the lowest node id"));
    EXPECT_THAT(text, HasSubstr("take "));
}

}  // namespace
}  // namespace diskhb::quorumd::quorum_config_tests
