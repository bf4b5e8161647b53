// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/settings_check.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "plugin/command/daemon_status.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/diskhbd/node_list.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"

namespace diskhb::config::settings_check_tests {
namespace {

using config::program;
using testing::AllOf;
using testing::HasSubstr;
using testing::MatchesRegex;

constexpr const char* conf_text =
    "totem {\ncluster_name: tide\n}\nnodelist {\n"
    "node {\nname: n1\nnodeid: 1\nring0_addr: 192.0.2.1\nring1_addr: 10.9.1.1\n}\n"
    "node {\nname: n2\nnodeid: 2\nring0_addr: 192.0.2.2\nring1_addr: 10.9.1.2\n}\n}\n";
constexpr const char* route =
    "[[route]]\nprefixes = ['10.1.0.0/16', '10.2.0.0/16']\ngateway = '192.0.2.9'\ncarriers = [2]\n";

quorumd::quorum_host host() {
    quorumd::quorum_host made;
    made.corosync_conf = [](const auto& at) {
        return corosync::parse_corosync_conf(conf_text, at);
    };
    made.identity = [] { return corosync::host_identity{"n1", {}}; };
    made.resolve = [](const auto& text, auto) { return net::parse_ip_address(text); };
    made.sbd_watchdog = [] { return std::nullopt; };
    return made;
}

// `keys` continue the ring.
std::string file(const std::string& keys) {
    return "[[ring]]\nlink = 1\nvolume = '/dev/x'\n" + keys + "\n";
}

ringd::daemon_config diskhbd(const std::string& text) {
    return ringd::parse_config(text, "d.toml", host());
}

quorumd::quorum_config quorum_daemon(const std::string& text) {
    return quorumd::parse_quorum_config(text, "d.toml", host());
}

settings settings_of(const std::string& text) {
    return quorumd::settings_in(daemon::parse_toml(text, "d.toml"));
}

// The status takes the way through JSON.
std::string said(const std::string& text, program reader, const auto& running) {
    control::daemon_status status;
    daemon::identify(status, running, {});
    status = cli::read_status<control::daemon_status>(control::as_json(status));
    std::string lines;
    for (const auto& each : status::compare_with_daemon(settings_of(text), reader, status)) {
        EXPECT_EQ(each.level(), protection::full);
        lines += each.line() + "\n";
    }
    return lines;
}

std::string between(const std::string& theirs, const std::string& own) {
    return status::compare_with_node("n2", {theirs}, {own}).value_or(finding()).line();
}

TEST(settings_check, names_what_a_reload_applies_and_what_needs_a_restart) {
    const auto running = diskhbd(file("peers = true"));
    const auto edited = file("peers = true\nmtu = 9000\n[paths]\nservices = 'stay'\nrelay = true");
    const std::string restart =
        "diskhb.toml has paths.relay = true and ring[link=1].mtu = 9000, but diskhbd runs with "
        "paths.relay = false and ring[link=1].mtu = 16000; put the file back, or run diskhb check "
        "--ring-idle && systemctl restart diskhbd\n";
    EXPECT_EQ(said(edited, program::diskhbd, running),
              "diskhb.toml has paths.services = \"stay\", but diskhbd runs with "
              "no paths.services; run systemctl reload diskhbd\n" +
                  restart);
    EXPECT_EQ(said(edited, program::diskhbd, ringd::take_nodes(running, diskhbd(edited)).config),
              restart);
    EXPECT_EQ(said(edited, program::diskhbd, diskhbd(edited)), "");
}

TEST(settings_check, agrees_with_diskhbd_about_what_a_reload_applies) {
    const auto running = diskhbd(file("peers = true\n[paths]\nmax_on_ring_s = 60"));
    for (const std::string keys :
         {"", "ttl_ms = 700.5", "io = 'posix'", "peer_port = 6000", "max_iops = 100", route,
          "peer_addresses = { 1 = ['10.5.0.1'], 2 = ['10.5.0.2'] }", "[paths]\nservices = 'close'",
          "[paths]\navoid_faulty_network = true", "[process]\nrealtime = true"}) {
        const auto edited = file("peers = true\n" + keys);
        EXPECT_NE(said(edited, program::diskhbd, running), "") << keys;
        const auto change = ringd::take_nodes(running, diskhbd(edited));
        EXPECT_EQ(said(edited, program::diskhbd, change.config).empty(),
                  change.needs_restart.empty())
            << keys;
    }
}

TEST(settings_check, blames_only_the_daemon_that_reads_a_key) {
    const auto sites = [](const char* rate, const char* quorum) {
        return fmt::format(
            "[[ring]]\nlink = 1\nsend_volume = '/dev/x'\nshared_with = [1]\ncopy = 'builtin'\n"
            "copy_target = '/dev/y'\n{}\nreceive = [{{ nodes = [2], volume = '/dev/z' }}]\n"
            "[quorum]\nvolumes = ['/dev/q']\n{}\n",
            rate, quorum);
    };
    const auto before = sites("", "");
    const auto edited =
        sites("copy_rate_mib_s = 0.5", "tie_breaker = [2, 1]\n[seal]\nrequired = true");
    EXPECT_EQ(said(edited, program::diskhbd, diskhbd(before)), "");
    EXPECT_THAT(said(edited, program::copyd, diskhbd(before)),
                MatchesRegex(".* has [^ ]*copy_rate_mib_s = 0.5, but diskhb-copyd runs with no .*"
                             "restart diskhb-copyd\n"));
    EXPECT_THAT(said(edited, program::quorumd, quorum_daemon(before)),
                HasSubstr("has quorum.tie_breaker = [2, 1], but diskhb-quorumd runs with "
                          "quorum.tie_breaker = \"lowest\"; "));
    EXPECT_EQ(said(edited, program::quorumd, quorum_daemon(edited)), "");
}

TEST(settings_check, takes_a_default_that_is_written_out_for_no_change) {
    const auto plain = file(std::string(route) + "[quorum]");
    const auto written = file(
        "interface = 'dhb0'\nio = 'auto'\nmax_iops = 20000\nmtu = 16000\n"
        "queue_length = 4000\n" +
        std::string(route) +
        "name = 'route-1'\ndown_after = 3\nup_after = 5\nprobe_interval_ms = 500\n"
        "[paths]\nrelay = false\n"
        "[process]\nrealtime = 'auto'\nlog_level = 'debug'\n[control]\nrequest_port = 5420\n"
        "[quorum]\nscore = 0\ntie_breaker = 'lowest'\ninterval_ms = 500\ndrop_ms = 3000\n"
        "settle_ms = 1000\nmargin_ms = 500\nheuristics.mode = 'off'");
    EXPECT_EQ(settings_of(written), settings_of(plain));
    EXPECT_EQ(describe(diskhbd(written)), describe(diskhbd(plain)));
    EXPECT_EQ(describe(quorum_daemon(written)), describe(quorum_daemon(plain)));
}

TEST(seal_default, holds_for_a_quorum_disk_only_on_the_volumes_of_the_rings) {
    auto sealed = host();
    sealed.was_sealed = [](unsigned link) { return link == 1; };
    const auto requires_seal = [&](const std::string& keys) {
        return quorumd::parse_quorum_config(file(keys), "d.toml", sealed).key.requires_seal();
    };
    EXPECT_TRUE(requires_seal("[quorum]"));
    EXPECT_FALSE(requires_seal("[quorum]\nvolumes = ['/dev/q']"));
    EXPECT_FALSE(requires_seal("[quorum]\n[seal]\nrequired = false"));
    EXPECT_FALSE(quorum_daemon(file("[quorum]")).key.requires_seal());
}

TEST(settings_check, is_silent_about_what_it_cannot_know_or_what_other_checks_tell) {
    EXPECT_TRUE(
        status::compare_with_daemon(settings_of(file("mtu = 9000")), program::diskhbd, {}).empty());
    EXPECT_EQ(said(file("[[ring]]\nlink = 2\nvolume = '/dev/y'\ninterface = 'dhb1'"),
                   program::diskhbd, diskhbd(file(""))),
              "");
    const auto odd = file(route +
                          std::string(R"(name = "ä].x")"
                                      "\n") +
                          R"([quorum.heuristics.commands])"
                          "\n"
                          R"("a\tb" = "/bin/true \u200b")");
    EXPECT_EQ(said(odd, program::quorumd, quorum_daemon(odd)), "");
}

TEST(settings_check, compares_between_nodes_what_must_agree) {
    for (const std::string keys :
         {"max_iops = 100", "peer_addresses = { 1 = ['10.5.0.1'] }", route,
          "[paths]\nservices = 'auto'", "[paths]\nmax_on_ring_s = 60",
          "[paths]\navoid_faulty_network = true", "[control]\nrequest_port = 0",
          "[quorum]\ntie_breaker = 'highest'", "[quorum]\ndrop_ms = 9000",
          "[quorum.heuristics]\nmode = 'on'"}) {
        EXPECT_THAT(between(file(keys), file("")), HasSubstr("diskhb.toml on n2 has ")) << keys;
        EXPECT_NE(between(file(""), file(keys)), "") << keys;
        EXPECT_EQ(between(file(keys), file(keys)), "") << keys;
    }
    EXPECT_THAT(between(file("[paths]\nservices = 'stay'"), file("max_iops = 100")),
                AllOf(HasSubstr("has paths.services = \"stay\" and ring[link=1].max_iops = 20000,"),
                      HasSubstr("here no paths.services and ring[link=1].max_iops = 100;")));
}

TEST(settings_check, ignores_the_keys_without_effect) {
    const auto idle = file("[paths]\nstop_deadline_s = 120\ncut_off_after_s = 3");
    EXPECT_EQ(between(idle, file("")), "");
    EXPECT_EQ(said(idle, program::diskhbd, diskhbd(file(""))), "");
    EXPECT_EQ(said(file(""), program::diskhbd, diskhbd(idle)), "");
}

TEST(settings_check, lets_nodes_differ_in_the_rest_and_in_keys_of_later_versions) {
    for (const char* const keys :
         {"io = 'posix'", "interface = 'ring'", "[quorum]\nscore = 5", "[process]\nrealtime = true",
          "[paths]\nlater_key = 1", "[paths]\nservices_later = 1", "[later_table]", "no toml"}) {
        EXPECT_EQ(between(file(keys), file("")), "") << keys;
    }
    EXPECT_EQ(between(file("[[route]]\nprefixes = ['10.2.0.0/16', '10.1.0.0/16']\ncarriers = [2]\n"
                           "gateway = '192.0.2.9'\ninterface = 'eno1'"),
                      file(route)),
              "");
}

}  // namespace
}  // namespace diskhb::config::settings_check_tests
