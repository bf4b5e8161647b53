// SPDX-License-Identifier: BSD-3-Clause
// The table [paths], and what `diskhb setup` writes for it.
#include "plugin/config/path_config.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/diskhbd/node_list.hpp"
#include "plugin/setup/setup_plan.hpp"
#include "support/config_error.hpp"

namespace diskhb::ringd::path_config_tests {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class path_config_test : public testing::Test {
  protected:
    static constexpr const char* avoid = "[paths]\navoid_faulty_network = true\n";

    // Link 0 is the network.
    std::string conf_text(bool has_ring) const {
        auto text = fmt::format("totem {{\ncluster_name: tide\n{}", totem);
        if (!network.empty()) {
            text += fmt::format("interface {{\nlinknumber: 0\n{}}}\n", network);
        }
        text += "}\nnodelist {\n";
        for (unsigned id = 1; id <= nodes; ++id) {
            text += fmt::format("node {{\nname: n{0}\nnodeid: {0}\nring0_addr: 192.0.2.{0}\n", id);
            text += has_ring ? fmt::format("ring1_addr: 10.9.1.{}\n}}\n", id) : "}\n";
        }
        return text + "}\n";
    }
    static daemon_config read(const std::string& toml, const std::string& conf) {
        daemon::host_questions host;
        host.corosync_conf = [&](const auto& path) {
            return corosync::parse_corosync_conf(conf, path);
        };
        host.identity = [] { return corosync::host_identity{"n1", {}}; };
        host.resolve = [](const auto& text, auto) { return net::parse_ip_address(text); };
        return parse_config(toml, "d.toml", host);
    }
    daemon_config with(const std::string& keys) const {
        return read("[[ring]]\nlink = 1\nvolume = '/dev/x'\n" + keys, conf_text(true));
    }
    std::string refusal_of(const std::string& keys) const {
        return test::config_error_of([&] { with(keys); });
    }

    plan::plan_facts before_setup() const {
        plan::plan_facts input;
        input.conf_text = conf_text(false);
        input.conf = corosync::parse_corosync_conf(input.conf_text, "/etc/corosync/corosync.conf");
        input.wish.volumes = {"/dev/x"};
        return input;
    }
    static daemon_config after_setup(const plan::plan_facts& input) {
        const auto plan = setup::plan_for(input);
        return read(plan.new_config, plan.new_conf);
    }

    unsigned nodes = 3;
    std::string totem = "token: 5000\n";
    std::string network = "knet_ping_interval: 400\nknet_ping_timeout: 1200\n";
};

TEST_F(path_config_test, has_only_the_key_services_without_corosync) {
    const std::string hosts =
        "[cluster]\nname = 'c'\nnodes = [{id = 1, name = 'n1', address = '192.0.2.1'}, "
        "{id = 2, name = 'n2', address = '192.0.2.2'}]\n";
    EXPECT_FALSE(with("").paths.has_host_list());
    EXPECT_EQ(with(hosts).paths.host_services, config::service_rule::unset);
    EXPECT_EQ(with(hosts + "[paths]\nservices = 'stay'").paths.host_services,
              config::service_rule::stay);
    EXPECT_FALSE(with(hosts + "[paths]\nservices = 'move'").paths.rules.may_close());
    EXPECT_FALSE(with(hosts).paths.avoids_faulty_network);
    EXPECT_EQ(with(hosts + "[paths]\nservices = 'auto'").paths.host_services,
              config::service_rule::unset);
    for (const char* const key : {"relay = true", "max_on_ring_s = 60", "services = 'close'"}) {
        EXPECT_THAT(refusal_of(hosts + "[paths]\n" + key), HasSubstr("needs Corosync"));
    }
}

TEST_F(path_config_test, avoids_a_faulty_network_unless_the_file_says_no) {
    for (const char* const keys : {"", "[paths]"}) {
        EXPECT_EQ(with(keys).paths.tapped, 1) << keys;
        EXPECT_EQ(with(keys).peers.paths.size(), 2U) << keys;
    }
    const auto config = with("[paths]\navoid_faulty_network = false");
    EXPECT_EQ(config.paths.tapped, 0);
    EXPECT_THAT(config.peers.paths, IsEmpty()) << "nothing is probed";
    EXPECT_EQ(describe(config.paths), "");
}

TEST_F(path_config_test, probes_and_may_avoid_the_network_but_not_the_ring) {
    const auto config = with(avoid);
    EXPECT_EQ(config.paths.tapped, 1);
    EXPECT_THAT(config.paths.problems, IsEmpty());
    EXPECT_EQ(config.peers.paths.size(), 2U);
    EXPECT_EQ(config.peers.ring, "") << "the key does not turn on peers";
    EXPECT_EQ(with(std::string("peers = true\n") + avoid).peers.paths, config.peers.paths);
}

TEST_F(path_config_test, reads_the_keys_of_the_standby_as_a_close) {
    using enum config::service_rule;
    const std::map<std::string, config::service_rule> cases{
        {"", unset},
        {"services = 'auto'", close},
        {"services = 'move'", move},
        {"services = 'stay'\ncut_off_after_s = 3600\nstop_deadline_s = 1", stay},
        {"max_on_ring_s = 10", close},
        {"services = 'stay'\nmax_on_ring_s = 86400", close},
        {"services = 'move'\nmax_on_ring_s = 60", move}};
    for (const auto& [keys, rule] : cases) {
        const auto paths = with("[paths]\n" + keys).paths;
        EXPECT_EQ(paths.rules.services, rule) << keys;
        EXPECT_THAT(paths.problems, IsEmpty()) << keys;
    }
}

TEST_F(path_config_test, refuses_bad_values_with_their_place) {
    for (const std::string line :
         {"avoid_faulty_network = 1", "avoid_faulty_network = 'true'", "max_on_ring_s = 9",
          "max_on_ring_s = 0", "max_on_ring_s = -60", "max_on_ring_s = 86401",
          "max_on_ring_s = 10.5", "max_on_ring_s = '60s'", "max_on_ring = 60"}) {
        EXPECT_THAT(
            refusal_of("[paths]\n" + line),
            testing::AllOf(HasSubstr("d.toml:5"), HasSubstr(line.substr(0, line.find(' ')))));
    }
    EXPECT_THAT(refusal_of("[[paths]]\nmax_on_ring_s = 60"), HasSubstr("paths"));
    EXPECT_THAT(refusal_of("avoid_faulty_network = true"), HasSubstr("avoid_faulty_network"));
}

TEST_F(path_config_test, copies_nothing_if_knet_would_believe_a_copied_probe) {
    totem += "block_unlisted_ips: no\n";
    EXPECT_EQ(with(avoid).paths.tapped, 1) << "in clear text, no probe is copied";
    totem += "crypto_cipher: aes256\ncrypto_hash: sha256\n";
    EXPECT_EQ(with(avoid).paths.tapped, 0);
    EXPECT_THAT(with(avoid).paths.problems, ElementsAre(HasSubstr("remove block_unlisted_ips")));
}

TEST_F(path_config_test, avoids_no_link_over_sctp) {
    network += "knet_transport: sctp\n";
    EXPECT_EQ(with(avoid).paths.tapped, 0);
    EXPECT_THAT(with(avoid).paths.problems, ElementsAre(HasSubstr("knet_transport is sctp")));
    EXPECT_THAT(with("").paths.problems, IsEmpty()) << "nobody has asked for it";
}

TEST_F(path_config_test, keeps_the_probes_off_the_ports_of_corosync_also_without_peers) {
    network += "mcastport: 5404\n";
    EXPECT_EQ(refusal_of(""), "no error");
    EXPECT_THAT(refusal_of(avoid), HasSubstr("may use UDP port 5404; set peer_port"));
    EXPECT_EQ(with(std::string("peer_port = 6000\n") + avoid).peers.port, 6000);
    EXPECT_EQ(with(std::string("peers = false\npeer_port = 6000\n") + avoid).peers.port, 6000);
    EXPECT_THAT(refusal_of("peer_port = 6000\n[paths]\navoid_faulty_network = false"),
                HasSubstr("has no effect"));
}

TEST_F(path_config_test, applies_both_keys_in_a_reload_but_not_the_port) {
    const auto off = with("[paths]\navoid_faulty_network = false");
    const auto on = with(std::string(avoid) + "services = 'close'");
    for (const auto* const fresh : {&on, &off}) {
        const auto change = take_nodes(fresh == &on ? off : on, *fresh);
        EXPECT_EQ(change.needs_restart, "");
        EXPECT_EQ(change.config.paths.tapped, fresh->paths.tapped);
        EXPECT_EQ(change.config.paths.rules.services, fresh->paths.rules.services);
        EXPECT_EQ(change.config.peers.paths, fresh->peers.paths);
    }
    EXPECT_THAT(take_nodes(off, with(std::string("peer_port = 6000\n") + avoid)).needs_restart,
                HasSubstr("UDP port 6000"));
}

TEST_F(path_config_test, is_in_effect_after_setup_with_any_volume_and_number_of_nodes) {
    network = "";
    for (const char* const given : {"", "token: 1000\n", "token: 30000\n"}) {
        totem = given;
        for (nodes = 2; nodes <= 16; ++nodes) {
            for (const corosync::ring_times volume :
                 {corosync::ring_times{}, {50'000, 500'000}, {400'000, 3'000'000}}) {
                auto input = before_setup();
                input.volumes.measured = volume;
                const auto paths = after_setup(input).paths;
                EXPECT_EQ(paths.tapped, 1) << nodes << " nodes, " << given;
                EXPECT_THAT(paths.problems, IsEmpty());
                EXPECT_GE(paths.links[0].ping_timeout.count(), input.conf.links[0].ping_timeout_ms);
            }
        }
    }
}

TEST_F(path_config_test, gets_a_free_port_from_setup_also_without_peers) {
    network += "mcastport: 5404\n";
    auto input = before_setup();
    input.wish.without_peers = true;
    EXPECT_EQ(after_setup(input).peers.port, 5403);
    EXPECT_THAT(setup::plan_for(input).price, testing::Contains(HasSubstr("5403")));
}

TEST_F(path_config_test, is_added_by_a_first_setup_to_a_file_that_does_not_decide_it) {
    auto input = before_setup();
    input.config = cli::parse_host_config("[[ring]]\nlink = 1\nvolume = '/dev/x'\n", "d.toml");
    EXPECT_TRUE(after_setup(input).paths.avoids_faulty_network);
    input.config = cli::parse_host_config(
        input.config.text.value_or("") + "[paths]\navoid_faulty_network = false\n", "d.toml");
    EXPECT_EQ(setup::plan_for(input).new_config, input.config.text);
}

TEST_F(path_config_test, is_edited_in_a_file_that_begins_with_a_byte_order_mark) {
    auto input = before_setup();
    input.config = cli::parse_host_config(
        "\xef\xbb\xbf[paths]\nstop_deadline_s = 9\n[[ring]]\nlink = 1\nvolume = '/dev/x'\n",
        "d.toml");
    EXPECT_THAT(setup::plan_for(input).new_config, testing::Not(HasSubstr("stop_deadline_s")));
}

}  // namespace
}  // namespace diskhb::ringd::path_config_tests
