// SPDX-License-Identifier: BSD-3-Clause
// Corosync runs with other settings than those that diskhbd has read from corosync.conf.
#include "plugin/sensor/running_settings.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace diskhb::ringd::running_settings_tests {
namespace {

using namespace std::chrono_literals;

class running_settings : public testing::Test {
  protected:
    daemon_config read(const std::string& more = "") const {
        auto text = more + "totem {\ncluster_name: tide\ninterface {\nmcastport: 6000\n}\n}\n";
        text += "nodelist {\n";
        for (const int id : {1, 2}) {
            text += fmt::format(
                "node {{\nname: n{0}\nnodeid: {0}\nring0_addr: 192.0.2.{0}\n"
                "ring1_addr: 10.9.1.{0}\n}}\n",
                id);
        }
        const daemon::host_questions host{[&](const std::string& path) {
                                              return corosync::parse_corosync_conf(text + "}\n",
                                                                                   path);
                                          },
                                          [] { return corosync::host_identity{"n1", {}}; },
                                          [](const std::string& name, net::ip_preference) {
                                              return net::parse_ip_address(name);
                                          }};
        return config_in(root_, "d.toml", host);
    }
    daemon_config follow(const std::map<std::string, std::string>& values,
                         const std::string& in_file = "") const {
        return sensor::with_settings(read(in_file), root_, sensor::settings_of(values, nodes_));
    }

    const toml::table root_ = daemon::parse_toml(
        "[[ring]]\nlink = 1\nvolume = \"/dev/x\"\npeers = true\n[paths]\nrelay = true\n"
        "avoid_faulty_network = true\nservices = \"move\"\nstop_deadline_s = 77\n",
        "d.toml");
    std::vector<corosync::listed_node> nodes_{{1, "n1", 1}, {2, "n2", 1}};
};

TEST_F(running_settings, overrule_the_timers_of_the_file) {
    const auto config = follow({{"totem.token", "9000"},
                                {"runtime.config.totem.token", "30000"},
                                {"runtime.config.totem.consensus", "40000"},
                                {"runtime.config.totem.interface.0.knet_ping_timeout", "50000"}},
                               "totem {\ntoken: 1000\n}\n");
    EXPECT_EQ(config.paths.rules.token + config.paths.rules.consensus, 70s);
    EXPECT_EQ(config.paths.links[0].ping_timeout, 50s);
    EXPECT_EQ(config.peers.knet_delay, 50s);
}

TEST_F(running_settings, leave_the_keys_of_diskhb_and_the_ports) {
    const auto config = follow({{"totem.interface.0.mcastport", "7000"},
                                {"runtime.config.totem.interface.5.knet_ping_timeout", "50000"},
                                {"quorum.odd", "{"},
                                {"quorum.long", std::string(600, 'x')}});
    EXPECT_EQ(describe(config), describe(read()));
    EXPECT_EQ(config.paths.links[0].port, 6000);
    EXPECT_EQ(config.paths.tapped, 1) << "link 5 was removed";
    EXPECT_EQ(config.peers.knet_delay, read().peers.knet_delay);
}

TEST_F(running_settings, add_and_remove_a_quorum_device) {
    const auto paths =
        follow({{"quorum.device.model", "net"}, {"quorum.device.net.host", "192.0.2.9"}}).paths;
    EXPECT_EQ(paths.rules.arbiter, config::quorum_arbiter::qdevice);
    EXPECT_EQ(paths.qnetd, net::parse_ip_address("192.0.2.9"));
    EXPECT_EQ(
        follow({{"runtime.votequorum.atb_type", "2"}, {"quorum.auto_tie_breaker_node", "highest"}})
            .paths.rules.tie_winner,
        2U);
    EXPECT_EQ(follow({{"quorum.device.model", "disk"}}).paths.rules.arbiter,
              config::quorum_arbiter::disk);
    EXPECT_EQ(follow({}, "quorum {\ndevice {\nmodel: disk\n}\n}\n").paths.rules.arbiter,
              config::quorum_arbiter::none);
}

TEST_F(running_settings, change_the_votes_but_add_no_node) {
    nodes_ = {{2, "n2", 3}, {3, "n3", 1}};
    EXPECT_EQ(follow({}).paths.rules.votes, (std::map<std::uint32_t, unsigned>{{1, 1}, {2, 3}}));
}

TEST_F(running_settings, have_the_tie_breaker_with_which_votequorum_has_started) {
    EXPECT_EQ(follow({{"quorum.auto_tie_breaker", "1"}}).paths.rules.tie_winner, 0U);
    EXPECT_EQ(follow({{"runtime.votequorum.atb_type", "1"}}).paths.rules.tie_winner, 1U);
}

TEST_F(running_settings, are_those_of_the_file_without_corosync) {
    EXPECT_EQ(sensor::with_settings(read("totem {\ntoken: 7000\n}\n"), root_, "").paths.rules.token,
              7s);
}

}  // namespace
}  // namespace diskhb::ringd::running_settings_tests
