// SPDX-License-Identifier: BSD-3-Clause
// The rules of diskhb/doc/design/reporting.md, "The verdict", and the lines that the resource
// agents read.
#include "plugin/health/verdict.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <random>

#include "diskhb/error.hpp"
#include "plugin/quorum/commands/quorum_status_text.hpp"
#include "plugin/status/findings/cluster_check.hpp"
#include "plugin/status/findings/setup_check.hpp"

namespace diskhb::cli::verdict_tests {
namespace {

struct peer_view {
    bool on_network = true;
    bool heard = true;
    bool late = false;
    const char* state() const { return late ? "late" : heard ? "alive" : "silent"; }
};

corosync::link_state enabled_link(bool connected) {
    corosync::link_state link;
    link.enabled = true;
    link.connected = connected;
    return link;
}

// What node 1 sees. Its ring is link 1, and `peers` are nodes 2, 3 and so on. For each peer that is
// heard on the ring, Corosync reports link 1 as connected.
struct view {
    std::string ring_state = "running";
    bool interface_up = true;
    double io_pending_ms = 0;
    std::vector<peer_view> peers;

    control::ring_daemon_status status() const {
        control::ring_status ring;
        ring.interface = "dhb0";
        ring.link = 1;
        ring.volume = "/dev/x";
        ring.state = ring_state;
        ring.qdisc = "pfifo";
        ring.interface_up = interface_up;
        ring.io_pending_ms = io_pending_ms;
        ring.write_latency_us_p50 = 210;
        ring.read_latency_us_p50 = 100;
        for (std::size_t at = 0; at < peers.size(); ++at) {
            control::ring_peer_status peer;
            peer.node = static_cast<std::uint32_t>(at + 2);
            peer.name = fmt::format("n{}", at + 2);
            peer.state = peers[at].state();
            ring.peers.push_back(peer);
        }
        control::ring_daemon_status status;
        status.rings = {ring};
        return status;
    }
    corosync::link_report links() const {
        corosync::link_report report;
        report.local_node_id = 1;
        for (std::size_t at = 0; at < peers.size(); ++at) {
            corosync::node_links node;
            node.node_id = static_cast<std::uint32_t>(at + 2);
            node.links[0] = enabled_link(peers[at].on_network);
            node.links[1] = enabled_link(peers[at].heard);
            node.reachable = peers[at].on_network || peers[at].heard;
            report.others.push_back(node);
        }
        return report;
    }
    node_report judged() const { return judge(health::own_picture(status(), links(), "")); }
};

constexpr peer_view well{true, true};
constexpr peer_view cut{false, true};
constexpr peer_view silent{true, false};
constexpr peer_view gone{false, false};
constexpr peer_view late{true, true, true};

TEST(verdict, is_ok_when_all_peers_are_reachable_on_network_and_ring) {
    const auto report = view{.peers = {well, well}}.judged();
    EXPECT_EQ(report.how, verdict::ok);
    EXPECT_TRUE(report.spare);
    EXPECT_FALSE(report.on_ring);
    EXPECT_FALSE(report.is_degraded());
    EXPECT_STREQ(report.health(), "green");
    EXPECT_EQ(report.reason, "");
}

TEST(verdict, is_network_lost_on_the_node_that_lost_it_and_ok_on_the_others) {
    EXPECT_EQ((view{.peers = {cut, cut}}.judged().how), verdict::network_lost);
    const auto other = view{.peers = {well, cut}}.judged();
    EXPECT_EQ(other.how, verdict::ok);
    EXPECT_TRUE(other.on_ring);
    EXPECT_TRUE(other.is_degraded());
    EXPECT_EQ(other.reason, "reachable only over the volume: n3");
}

TEST(verdict, overlooks_only_what_a_drill_explains) {
    const auto drilled = [](const view& seen, std::uint32_t node_id) {
        return to_attributes(
            judge(without_drill(health::own_picture(seen.status(), seen.links(), ""), node_id)));
    };
    const auto healthy = to_attributes(view{.peers = {well, well}}.judged());
    EXPECT_EQ(drilled({.peers = {cut, cut}}, 0), healthy);
    EXPECT_EQ(drilled({.peers = {cut, cut}}, 1), healthy);
    EXPECT_EQ(drilled({.peers = {well, cut}}, 3), healthy);
    for (const auto& fault :
         {view{.peers = {cut, well}}, view{.peers = {well, gone}}, view{.peers = {silent, well}},
          view{.peers = {late, well}}, view{.ring_state = "volume_lost", .peers = {gone, gone}}}) {
        EXPECT_EQ(drilled(fault, 3), to_attributes(fault.judged()));
    }
}

TEST(verdict, is_network_lost_on_both_of_two_nodes) {
    EXPECT_EQ((view{.peers = {cut}}.judged().how), verdict::network_lost);
}

TEST(verdict, is_network_lost_in_a_minority_and_in_both_equal_halves) {
    EXPECT_EQ((view{.peers = {well, cut, cut, cut}}.judged().how), verdict::network_lost);
    EXPECT_EQ((view{.peers = {well, well, cut, cut}}.judged().how), verdict::ok);
    EXPECT_EQ((view{.peers = {well, cut, cut}}.judged().how), verdict::network_lost);
}

TEST(verdict, does_not_judge_the_network_by_nodes_that_may_be_dead) {
    EXPECT_EQ((view{.peers = {gone, gone}}.judged().how), verdict::ok);
    EXPECT_EQ((view{.peers = {well, gone}}.judged().how), verdict::ok);
    EXPECT_FALSE((view{.peers = {well, gone}}.judged().is_degraded()));
}

TEST(verdict, is_storage_lost_when_the_ring_is_down_and_a_peer_is_on_the_network) {
    EXPECT_EQ((view{.ring_state = "volume_lost", .peers = {silent, gone}}.judged().how),
              verdict::storage_lost);
    EXPECT_EQ((view{.interface_up = false, .peers = {silent}}.judged().how), verdict::storage_lost);
}

TEST(verdict, treats_a_hung_volume_as_lost_after_two_seconds) {
    EXPECT_EQ((view{.io_pending_ms = 1999, .peers = {well}}.judged().how), verdict::ok);
    const auto report = view{.io_pending_ms = 2000, .peers = {well}}.judged();
    EXPECT_EQ(report.how, verdict::storage_lost);
    EXPECT_EQ(report.reason,
              "this node has no spare link: volume /dev/x has not responded for 2.0 s");
}

TEST(verdict, is_isolated_when_neither_path_reaches_a_peer) {
    const auto report = view{.ring_state = "volume_lost", .peers = {gone, gone}}.judged();
    EXPECT_EQ(report.how, verdict::isolated);
    EXPECT_STREQ(report.health(), "red");
    EXPECT_FALSE(report.network);
    EXPECT_FALSE(report.storage);
}

TEST(verdict, is_not_red_on_a_last_node_that_is_quorate) {
    auto report = view{.ring_state = "volume_lost", .peers = {gone, gone}}.judged();
    report.may_be_quorate = true;
    EXPECT_EQ(report.how, verdict::isolated);
    EXPECT_STREQ(report.health(), "yellow");
}

TEST(verdict, reports_no_spare_path_when_a_peer_is_silent_on_the_ring) {
    const auto report = view{.peers = {well, silent}}.judged();
    EXPECT_EQ(report.how, verdict::ok);
    EXPECT_FALSE(report.spare);
    EXPECT_EQ(report.peers_heard, 1U);
    EXPECT_EQ(report.reason, "the ring does not reach n3");
}

TEST(verdict, blames_no_other_node_for_its_own_volume) {
    const view waiting{.io_pending_ms = 1500, .peers = {well, well}};
    auto status = waiting.status();
    for (auto& peer : status.rings[0].peers) {
        peer.state = "unseen";
    }
    const auto report = judge(health::own_picture(status, waiting.links(), ""));
    EXPECT_EQ(
        report.reason,
        "the volume is not responding on this node, so it is unknown whether n2, n3 can be heard");
    EXPECT_TRUE(report.is_degraded());
    EXPECT_EQ((view{.peers = {gone}}.judged().reason),
              "no other node is reachable: the state of the network is unknown");
}

TEST(verdict, knows_by_a_working_ring_that_a_node_is_not_heard) {
    const view seen{.peers = {well, silent}};
    auto status = seen.status();
    auto& lost = status.rings.emplace_back(status.rings[0]);
    lost.interface = "dhb1";
    lost.state = "waiting";
    for (auto& peer : lost.peers) {
        peer.state = "unseen";
    }
    const auto picture = health::own_picture(status, seen.links(), "");
    EXPECT_EQ(picture.unseen.size(), 0U);
    EXPECT_EQ(picture.own_view().heard.size(), 1U);
}

control::node_path_status given_up(std::uint32_t node_id) {
    return {node_id, fmt::format("n{}", node_id), "none", true, {}, "partial", "a gap", 1};
}
control::node_path_status avoided(std::uint32_t node_id) {
    return {node_id, fmt::format("n{}", node_id), "ring", false, {0}, "loss", "it loses 9 %", 1};
}

node_report judged_with(const view& seen, const std::vector<control::node_path_status>& paths,
                        bool is_quorate) {
    auto status = seen.status();
    status.paths = {true, paths, {}};
    return judge(health::own_picture(status, seen.links(), ""), {.may_be_quorate = is_quorate});
}

// `lost`: what diskhbd has proven of nodes 2, 3 and so on.
health::cluster_picture facts_with(const view& seen,
                                   const std::vector<control::loss_status>& lost) {
    auto status = seen.status();
    status.paths.emplace();
    for (const auto& each : lost) {
        auto& path = status.paths->nodes.emplace_back();
        path.node = static_cast<std::uint32_t>(status.paths->nodes.size() + 1);
        path.lost = each;
    }
    return health::own_picture(status, seen.links(), "");
}

TEST(verdict, is_healthy_whatever_is_left_of_a_node_that_stops_dies_or_starts) {
    for (unsigned left = 0; left < 8; ++left) {
        auto facts = facts_with({.peers = {well}}, {{}});
        facts.own_view().others[0].on_network = (left & 1U) != 0;
        facts.own_view().others[0].on_ring = (left & 2U) != 0;
        facts.own_view().heard.resize(left / 4);
        const auto report = judge(facts);
        EXPECT_EQ(report.how, verdict::ok) << left;
        EXPECT_FALSE(report.is_degraded()) << left;
        EXPECT_EQ(report.peers_heard, left / 4);
        EXPECT_EQ(report.reason,
                  left == 7 ? "" : "not counted, as they may be stopped, dead or starting: n2");
    }
}

TEST(verdict, reports_a_proven_loss_also_beside_a_stopped_node) {
    const control::loss_status network{true, {}};
    const control::loss_status ring{false, {1}};
    EXPECT_EQ(judge(facts_with({.peers = {cut, cut}}, {network, {}})).reason,
              "the network is lost; reachable only over the volume: n2");
    EXPECT_FALSE(judge(facts_with({.peers = {silent, cut}}, {ring, {}})).spare);
    EXPECT_FALSE(judge(facts_with({.peers = {cut, silent}}, {ring, network})).is_degraded());
    EXPECT_FALSE(judge(facts_with({.peers = {well}}, {{true, {1}}})).is_degraded());
}

TEST(verdict, takes_no_node_that_has_just_died_for_a_late_one) {
    const view seen{.peers = {late}};
    auto status = seen.status();
    status.paths = facts_with(seen, {{}}).daemon.paths;
    status.rings[0].read_deadline_ms = 500;
    const auto late_with = [&](double heard_ago_ms, double lag_ms) {
        status.rings[0].peers[0].heard_ago_ms = heard_ago_ms;
        status.rings[0].peers[0].lag_us_recent_most = 1000 * lag_ms;
        return judge(health::own_picture(status, seen.links(), "")).peers_late;
    };
    EXPECT_EQ(late_with(600, 100), 0U);
    EXPECT_EQ(late_with(100, 100), 1U);
    EXPECT_EQ(late_with(600, 700), 1U);
}

TEST(verdict, gives_its_ring_time_only_at_a_boot) {
    const view starting{.ring_state = "watching_slot", .peers = {silent}};
    EXPECT_FALSE(judge(facts_with(starting, {{}})).is_degraded());
    EXPECT_EQ(starting.judged().how, verdict::storage_lost);
    EXPECT_EQ(judge(facts_with({.ring_state = "volume_lost", .peers = {silent}}, {{}})).how,
              verdict::storage_lost);
}

TEST(verdict, is_never_ok_on_a_node_that_the_ring_has_given_up) {
    const auto alone = judged_with({.peers = {cut, gone}}, {given_up(2)}, false);
    EXPECT_EQ(alone.how, verdict::isolated);
    EXPECT_EQ(alone.reason,
              "no other node is reachable over the network or over the volume; the ring stands "
              "back from n2: a gap");
    EXPECT_TRUE(alone.storage);
    EXPECT_FALSE(alone.network);
    EXPECT_FALSE(alone.on_ring) << "although knet has not noticed yet";
    EXPECT_EQ(judged_with({.peers = {gone, gone}}, {given_up(2), given_up(3)}, false).how,
              verdict::isolated);
    // Two of five. Of the other three, two have no ring, and so seem dead.
    const auto minority = judged_with({.peers = {well, cut, gone, gone}}, {given_up(3)}, false);
    EXPECT_EQ(minority.how, verdict::network_lost);
    EXPECT_EQ(minority.reason, "the network is lost; the ring stands back from n3: a gap");
}

TEST(verdict, is_not_ok_while_the_volume_of_a_node_that_is_being_given_up_stalls) {
    const view seen{.io_pending_ms = 1500, .peers = {gone}};
    auto status = seen.status();
    status.rings[0].peers[0].state = "unseen";
    status.paths = {false, {given_up(2)}, {}};
    EXPECT_EQ(judge(health::own_picture(status, seen.links(), "")).how, verdict::network_lost);
}

TEST(verdict, is_ok_on_the_side_that_goes_on_without_a_node) {
    const auto report = judged_with({.peers = {cut, well}}, {given_up(2)}, true);
    EXPECT_EQ(report.how, verdict::ok);
    EXPECT_EQ(report.reason, "the ring stands back from n2: a gap");
    EXPECT_EQ(judged_with({.peers = {gone}}, {given_up(2)}, true).how, verdict::ok);
    EXPECT_EQ(judged_with({.peers = {gone, gone}}, {}, false).how, verdict::ok);
}

TEST(verdict, is_degraded_while_the_ring_is_closed_although_the_network_works) {
    auto closed = given_up(2);
    closed.cause = "closed";
    const auto report = judged_with({.peers = {well}}, {closed}, true);
    EXPECT_TRUE(report.is_degraded());
    EXPECT_EQ(report.reason, "the ring is closed to n2: a gap");
}

TEST(verdict, counts_an_avoided_network_as_down_and_names_its_fault) {
    const auto faulty = judged_with({.peers = {well, well}}, {avoided(2), avoided(3)}, true);
    EXPECT_EQ(faulty.how, verdict::network_lost);
    EXPECT_EQ(
        faulty.reason,
        "the network is lost; reachable only over the volume: n2, n3; the ring makes up for link 0 "
        "to n2: it loses 9 % (and 1 more in diskhb status -v)");
    const auto other = judged_with({.peers = {well, well}}, {avoided(3)}, true);
    EXPECT_EQ(other.how, verdict::ok);
    EXPECT_TRUE(other.on_ring);
    EXPECT_TRUE(other.is_degraded());
}

TEST(verdict, has_the_network_while_another_link_than_the_avoided_one_is_up) {
    const view seen{.peers = {well}};
    auto status = seen.status();
    status.paths = {true, {avoided(2)}, {}};
    auto links = seen.links();
    links.others[0].links[2] = enabled_link(true);
    const auto facts = health::own_picture(status, links, "");
    const auto output = output_of(judge(facts), facts);
    EXPECT_EQ(output.verdict, "ok");
    EXPECT_EQ(output.reason, "the ring makes up for link 0 to n2: it loses 9 %");
    EXPECT_EQ(output.peers.at(0).cause, "loss");
}

TEST(verdict, counts_a_late_node_as_heard_and_is_degraded) {
    const auto report = view{.peers = {well, late}}.judged();
    EXPECT_EQ(report.how, verdict::ok);
    EXPECT_TRUE(report.spare);
    EXPECT_EQ(report.peers_heard, 2U);
    EXPECT_EQ(report.peers_late, 1U);
    EXPECT_TRUE(report.is_degraded());
    EXPECT_EQ(report.reason,
              "nodes that read this node's writes later than read_deadline_ms allows: n3");
    // A late peer counts as heard, so without the network the verdict is network-lost and not
    // isolated.
    EXPECT_EQ((view{.peers = {peer_view{false, true, true}}}.judged().how), verdict::network_lost);
}

TEST(verdict, treats_a_node_as_late_if_it_is_late_on_all_rings) {
    for (const bool is_first : {true, false}) {
        auto status = view{.peers = {is_first ? late : well}}.status();
        auto second = view{.peers = {is_first ? well : late}}.status().rings[0];
        second.interface = "dhb1";
        second.link = 2;
        status.rings.push_back(second);
        EXPECT_EQ(judge(health::own_picture(status, view{.peers = {well}}.links(), "")).peers_late,
                  0U);
        EXPECT_EQ(judge(health::own_picture(status, view{.peers = {well}}.links(),
                                            is_first ? "dhb0" : "dhb1"))
                      .peers_late,
                  1U);
    }
}

TEST(verdict, judges_only_the_network_without_the_daemon) {
    const view present{.peers = {well}};
    health::cluster_picture facts;
    health::add_own_sight(facts, {std::nullopt, "diskhbd is not responding"}, present.links(), {1});
    const auto report = judge(facts);
    EXPECT_EQ(report.how, verdict::storage_lost);
    EXPECT_EQ(report.reason, "this node has no spare link: diskhbd is not responding");
}

TEST(verdict, does_not_mistake_another_ring_for_the_network) {
    auto status = view{.peers = {cut}}.status();
    auto second = status.rings[0];
    second.interface = "dhb1";
    second.link = 2;
    status.rings.push_back(second);
    auto links = view{.peers = {cut}}.links();
    links.others[0].links[2] = enabled_link(true);
    EXPECT_EQ(judge(health::own_picture(status, links, "dhb0")).how, verdict::network_lost);
    EXPECT_EQ(judge(health::own_picture(status, links, "")).how, verdict::network_lost);
}

TEST(verdict, refuses_an_unknown_ring) {
    const view present{.peers = {well}};
    try {
        (void)health::own_picture(present.status(), present.links(), "dhb9");
        FAIL();
    } catch (const setup_error& error) {
        EXPECT_EQ(error.exit_code(), exit_usage);
        EXPECT_STREQ(error.what(), "diskhbd has no ring dhb9; the rings are: dhb0");
    }
}

TEST(verdict, rounds_latencies_up_to_a_few_steps) {
    EXPECT_EQ(rounded_up(0), 0U);
    EXPECT_EQ(rounded_up(-1), 0U);
    EXPECT_EQ(rounded_up(0.3), 1U);
    EXPECT_EQ(rounded_up(310), 500U);
    EXPECT_EQ(rounded_up(500), 500U);
    EXPECT_EQ(rounded_up(501), 1000U);
    EXPECT_EQ(rounded_up(1e300), 10'000'000'000U);
}

TEST(verdict, gives_the_agent_a_line_for_each_attribute) {
    const auto report = view{.peers = {cut, cut}}.judged();
    EXPECT_EQ(to_attributes(report),
              "verdict=network-lost\nstorage=1\nnetwork=0\non-ring=1\nspare=1\npeers=2\nlate=0\n"
              "latency-us=500\nhealth=yellow\ndegraded=1\n"
              "reason=the network is lost; reachable only over the volume: n2, n3\n");
}

control::quorum_daemon_status quorum_status() {
    control::quorum_daemon_status status;
    status.state = "running";
    status.ready = true;
    status.vote.state = "yes";
    status.grant = control::quorum_grant();
    status.grant->holder = 2;
    status.corosync.registered = true;
    status.timings.drop_ms = 3000;
    status.volumes.resize(1);
    status.volumes[0].path = "/dev/q";
    status.volumes[0].state = "ok";
    status.nodes.resize(2);
    status.nodes[0].state = "running";
    status.nodes[1].state = "silent";
    return status;
}

TEST(quorum_attributes, match_the_status) {
    EXPECT_EQ(quorum_attributes(quorum_status()),
              "state=running\nvote=yes\nready=1\nholder=2\nvolumes=1\nnodes=1\ndegraded=0\n"
              "reason=\n");
}

TEST(quorum_attributes, name_a_volume_that_is_lost_or_silent) {
    auto status = quorum_status();
    status.volumes[0].state = "lost";
    status.volumes[0].error = "I/O error";
    EXPECT_TRUE(
        quorum_attributes(status).contains("degraded=1\nreason=volume /dev/q is lost: I/O error"));
    status = quorum_status();
    status.volumes[0].io_pending_ms = 3001;
    EXPECT_TRUE(quorum_attributes(status).contains("volumes=0\n"));
    EXPECT_TRUE(quorum_attributes(status).contains("volume /dev/q is silent"));
}

TEST(quorum_attributes, are_set_when_no_daemon_answers) {
    EXPECT_EQ(quorum_attributes_without_daemon("nobody"),
              "state=unreachable\nvote=no\nready=0\nholder=0\nvolumes=0\nnodes=0\ndegraded=1\n"
              "reason=nobody\n");
}

corosync::corosync_conf good_conf() {
    return corosync::parse_corosync_conf(
        "totem {\n version: 2\n cluster_name: tide\n transport: knet\n crypto_cipher: aes256\n"
        " crypto_hash: sha256\n token: 5000\n token_retransmits_before_loss_const: 10\n join: 300\n"
        " interface {\n linknumber: 0\n knet_link_priority: 10\n knet_ping_interval: 400\n"
        " knet_ping_timeout: 1200\n }\n interface {\n linknumber: 1\n knet_link_priority: 1\n"
        " knet_ping_interval: 1000\n knet_ping_timeout: 4000\n }\n}\n"
        "nodelist {\n node {\n name: n1\n nodeid: 1\n ring0_addr: 192.0.2.1\n ring1_addr: "
        "10.9.1.1\n }\n node {\n name: n2\n nodeid: 2\n ring0_addr: 192.0.2.2\n ring1_addr: "
        "10.9.1.2\n }\n}\nquorum {\n provider: corosync_votequorum\n}\n",
        "corosync.conf");
}

setup_check_facts good_setup() {
    const view present{.peers = {well}};
    setup_check_facts input;
    input.conf = good_conf();
    input.ring_links = {1};
    input.status = present.status();
    input.links = present.links();
    return input;
}

std::string first_error(const setup_check_facts& input) {
    const auto diagnostics = check_setup(input);
    return is_safe(diagnostics) ? std::string() : diagnostics.front().line();
}

std::string setup_check_text(const std::vector<finding>& found) { return findings_text(found, ""); }

status::cluster_check judged_whole(const setup_check_facts& input) {
    auto picture = picture_of(input);
    picture.notes[1].check = check_node(input);
    return status::judge_all(picture, false);
}

TEST(one_judgement, misses_no_link_of_a_second_ring) {
    auto input = good_setup();
    auto& rings = input.status->rings;
    rings.push_back(rings.front());
    rings.back().link = 2;
    rings.back().interface = "dhb1";
    const auto config = parse_host_config(
        "ring = [{link = 1, volume = '/a'}, {link = 2, volume = '/b', interface = 'dhb1'}]", "t");
    rings.front().volume = "/a";
    rings.back().volume = "/b";
    for (auto& node : input.conf.nodes) {
        node.ring_address[2] = "10.9.2.1";
    }
    const auto reason_with = [&](bool is_loaded, bool is_connected) {
        auto& links = input.links->others.front().links;
        links[1].enabled = true;
        links[2].enabled = is_loaded;
        links[2].connected = is_connected;
        input.gaps =
            health::compare(health::layout_in(config),
                            health::state_of(config, input.conf, {},
                                             health::running_in(input.status, input.links)));
        const auto state = judged_whole(input).state;
        return state.level == protection::full ? "" : state.reason;
    };
    EXPECT_EQ(reason_with(true, true), "");
    EXPECT_TRUE(reason_with(true, false).contains("over the ring dhb1"));
    EXPECT_TRUE(reason_with(false, false).contains("Corosync lacks link 2"));
}

TEST(one_judgement, status_check_nagios_and_verdict_agree_on_generated_facts) {
    std::set<protection> seen;
    for (unsigned seed = 0; seed < 5000; ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 dice(seed);
        const auto rarely = [&] { return dice() % 14 == 0; };
        view present{rarely() ? "volume_lost" : "running", !rarely(), rarely() ? 3000.0 : 0.0, {}};
        for (auto peers = 1 + dice() % 4; peers > 0; --peers) {
            present.peers.push_back({!rarely(), !rarely(), rarely()});
        }
        auto input = good_setup();
        input.status = present.status();
        input.links = present.links();
        bool is_one_down = false;
        for (auto& other : input.links->others) {
            other.links[1].connected ^= rarely();
            is_one_down |= !other.links[0].connected && !other.links[1].connected;
        }
        input.refusals.resize(rarely() ? 1 : 0, "a daemon would not start");
        input.gaps.all.resize(rarely() ? 1 : 0, {health::gap_kind::ring_moved, 1});
        input.unseen.resize(rarely() ? 1 : 0, "/dev/x");
        const bool would_return =
            input.refusals.empty() && input.unseen.empty() && input.gaps.all.empty();

        const auto now = status::judge_cluster(picture_of(input));
        const auto check = judged_whole(input);
        const auto level = check.state.level;
        const auto report = judge(health::own_picture(*input.status, *input.links, ""));
        // A node that is down is no fault of this one.
        ASSERT_EQ(now.level == protection::full, !report.is_degraded() && !is_one_down)
            << now.reason;
        ASSERT_TRUE(report.storage || level == protection::none);
        ASSERT_EQ(level == protection::full, now.level == protection::full && would_return);
        ASSERT_LE(level, now.level);
        ASSERT_EQ(output_of(check).safe, level == protection::full);
        const int code = status::for_nagios(check).first;
        ASSERT_EQ(code == 0, level == protection::full);
        ASSERT_EQ(code == 3, level == protection::unknown);
        ASSERT_TRUE(code == 2 || level != protection::none);
        seen.insert(level);
    }
    EXPECT_EQ(seen.size(), named_levels.size());
}

TEST(one_judgement, blames_the_storage_by_the_state_of_the_ring_not_by_its_words) {
    const auto reason_with = [](const char* state, const char* error) {
        auto input = good_setup();
        input.status->rings[0].state = state;
        input.status->rings[0].error = error;
        return status::judge_cluster(picture_of(input)).reason;
    };
    EXPECT_TRUE(reason_with("refused", "Copy the key.").ends_with("is refused: Copy the key."));
    EXPECT_TRUE(reason_with("refused", "copy the key").ends_with("is refused: copy the key"));
    EXPECT_TRUE(reason_with("volume_lost", "Gone.").ends_with(": Gone; check its storage"));
}

TEST(one_judgement, blames_no_storage_of_a_node_that_is_too_old_to_say) {
    auto input = good_setup();
    input.status->rings[0].state = "refused";
    input.status->rings[0].error = "Copy the key.";
    auto picture = picture_of(input);
    picture.notes.at(1) = {};
    EXPECT_TRUE(status::judge_cluster(picture).reason.ends_with("is refused: Copy the key."));
}

TEST(one_judgement, a_volume_behind_the_network_protects_nothing) {
    auto input = good_setup();
    input.users.volumes = {{"/dev/x", {{"iSCSI", "192.0.2.9", answer::yes}}}};
    EXPECT_EQ(judged_whole(input).state.level, protection::none);
}

TEST(one_judgement, names_the_master_on_proxmox) {
    auto input = good_setup();
    input.has_master = true;
    input.refusals = {"/etc/corosync/corosync.conf: quorum.two_node is set"};
    EXPECT_EQ(judged_whole(input).state.reason, "/etc/pve/corosync.conf: quorum.two_node is set");
}

TEST(setup_check, finds_nothing_unsafe_in_a_good_cluster) {
    EXPECT_EQ(first_error(good_setup()), "");
    EXPECT_TRUE(setup_check_text(check_setup(good_setup())).contains("safe"));
}

TEST(setup_check, gives_advice_if_a_rule_for_the_paths_cannot_work) {
    auto input = good_setup();
    const auto has = [&](finding::severity how_bad, const char* words) {
        return std::ranges::any_of(check_setup(input), [&](const finding& each) {
            return each.how_bad == how_bad && each.text.contains(words);
        });
    };
    EXPECT_FALSE(has(finding::severity::note, "avoid_faulty_network")) << "an old diskhbd";
    input.status->paths.emplace();
    EXPECT_TRUE(has(finding::severity::note, "avoid_faulty_network"));
    input.status->paths = {true, {avoided(2)}, {"link 2 is never avoided"}};
    for (const char* const words :
         {"link 2 is never avoided", "it loses 9 %", "never comes back"}) {
        EXPECT_TRUE(has(finding::severity::advice, words)) << words;
    }
    EXPECT_EQ(first_error(input), "");
    input.status->paths->failures = {"node 2 acknowledges nothing"};
    EXPECT_TRUE(has(finding::severity::error, "acknowledges nothing"));
}

TEST(setup_check, does_not_blame_the_firewall_for_a_ring_that_stands_back) {
    auto input = good_setup();
    input.status->paths = {true, {given_up(2)}, {}};
    input.links = view{.peers = {gone}}.links();
    EXPECT_EQ(first_error(input), "the ring stands back from n2: a gap; repair the network");
    EXPECT_FALSE(setup_check_text(check_setup(input)).contains("firewall"));
}

TEST(setup_check, reports_what_a_flooded_corosync_can_stall) {
    auto input = good_setup();
    input.paths.push_back({"/dev/loop0", 1, {}, true});
    input.status->rings.at(0).realtime = false;
    const auto text = setup_check_text(check_setup(input));
    EXPECT_EQ(first_error(input), "");
    EXPECT_TRUE(text.contains("loop device /dev/loop0"));
    EXPECT_TRUE(text.contains("this ring does not"));
    for (const double ttl_ms : {500, 2000}) {
        input.status->rings.at(0).ttl_ms = ttl_ms;
        EXPECT_EQ(setup_check_text(check_setup(input)).contains("ttl_ms = 2000"), ttl_ms < 2000);
    }
    input.conf.totem.token_ms = 3000;
    EXPECT_TRUE(first_error(input).contains("set totem.token to 5000"));
    input.conf.items.push_back({"system.sched_rr", "no"});
    EXPECT_FALSE(setup_check_text(check_setup(input)).contains("floods"));
}

TEST(setup_check, reports_unsafe_settings) {
    auto input = good_setup();
    input.conf.links[1].priority = 20;
    EXPECT_TRUE(first_error(input).contains("uses the ring even while link 0"));

    input = good_setup();
    input.conf.totem.link_mode = "active";
    EXPECT_TRUE(first_error(input).contains("must be passive"));

    input = good_setup();
    input.read_only = {"/dev/sdx: read-only (the block device is set to read-only)"};
    EXPECT_TRUE(first_error(input).contains("/dev/sdx: read-only"));
    EXPECT_TRUE(first_error(input).contains("map it read-write"));

    input = good_setup();
    input.status->node_list = control::node_list_status();
    input.status->node_list->text = "node 4 was added: reload diskhbd";
    EXPECT_TRUE(first_error(input).contains("node 4 was added"));

    input = good_setup();
    input.gaps.all = {{health::gap_kind::unit_off, 0, "diskhbd"}};
    EXPECT_TRUE(first_error(input).contains("systemctl enable diskhbd"));

    input = good_setup();
    input.status->rings[0].qdisc = "noqueue";
    EXPECT_TRUE(first_error(input).contains("noqueue"));

    input = good_setup();
    input.status = (view{.peers = {silent}}).status();
    EXPECT_TRUE(first_error(input).contains("not heard over the volume"));

    input = good_setup();
    input.links->others[0].links[1].connected = false;
    EXPECT_TRUE(first_error(input).contains("no connection over the ring"));

    input = good_setup();
    input.conf.items.push_back({"quorum.device.model", "disk", 1});
    input.gaps.all = {{health::gap_kind::unit_off, 0, "diskhb-quorumd"}};
    EXPECT_TRUE(first_error(input).contains("systemctl enable diskhb-quorumd"));

    // Without diskhb-qdevice-shim, `pcs cluster start` does not start Pacemaker. Beside crmsh,
    // pcs may be unused.
    input.gaps = {};
    input.has_pcs = true;
    EXPECT_TRUE(first_error(input).contains("diskhb-qdevice-shim"));
    input.has_crmsh = true;
    EXPECT_EQ(first_error(input), "");
    EXPECT_TRUE(setup_check_text(check_setup(input)).contains("diskhb-qdevice-shim"));
}

TEST(setup_check, compares_the_path_failover_time_with_the_link_timeout) {
    // Link 1 of good_conf() tolerates 3 s of silence: its ping timeout of 4 s less its ping
    // interval of 1 s.
    const auto says = [](std::vector<volume::path_silence> paths) {
        auto input = good_setup();
        input.paths = {{"/dev/x", 1, std::move(paths)}};
        const auto diagnostics = check_setup(input);
        return fmt::format("{}: {}", name_of(diagnostics.front().how_bad),
                           diagnostics.front().text);
    };
    EXPECT_EQ(says({}).find("note: /dev/x: path timeouts were not checked"), 0U) << says({});
    volume::path_silence path;
    path.transport = "iSCSI";
    path.made_of = "5 + 5 + 3";
    path.longest_ms = 13000;
    EXPECT_EQ(says({path, path})
                  .find("advice: /dev/x: a lost path can block its I/O for up to 13 s (iSCSI: 5 + "
                        "5 + 3); link 1 tolerates a stall of only 3.0 s"),
              0U)
        << says({path, path});
    path.longest_ms = 3000;
    EXPECT_EQ(says({path, path}).find("note: /dev/x: a lost path"), 0U) << says({path, path});
    path.is_known = false;
    EXPECT_EQ(says({path, path}).find("advice: "), 0U) << says({path, path});
}

TEST(setup_check, names_the_login_at_boot_only_for_iscsi) {
    const auto names_it = [](const char* transport) {
        auto input = good_setup();
        input.paths = {{"/dev/x", 1, {volume::path_silence{}}}};
        input.paths[0].paths[0].transport = transport;
        return std::ranges::any_of(check_setup(input), [](const finding& each) {
            return each.text.contains("node.startup");
        });
    };
    EXPECT_TRUE(names_it("iSCSI"));
    EXPECT_FALSE(names_it("FC"));
}

TEST(setup_check, lists_network_dependencies_besides_corosync) {
    const status::network_target path{"iSCSI", "192.0.2.9", answer::yes};
    auto input = good_setup();
    input.users.volumes = {{"/dev/x", {path, path}}};
    EXPECT_TRUE(first_error(input).contains(
        "/dev/x (iSCSI to 192.0.2.9) is reached only over Corosync's network"));
    input.users.volumes[0].paths[1].on_cluster_network = answer::unknown;
    EXPECT_FALSE(is_safe(check_setup(input)));
    input.users.volumes[0].paths[1].on_cluster_network = answer::no;
    EXPECT_TRUE(is_safe(check_setup(input)));

    input.users.dlm_lockspaces = {"clvmd", "gfs"};
    EXPECT_TRUE(first_error(input).contains("lockspaces (clvmd, gfs)"));
    input.users.dlm_uses_sctp = true;
    EXPECT_EQ(first_error(input), "");

    input.users.drbd_devices = {"drbd0"};
    input.users.has_remote_nodes = true;
    EXPECT_EQ(first_error(input), "");
    const auto text = setup_check_text(check_setup(input));
    EXPECT_TRUE(text.contains("DRBD (drbd0)"));
    EXPECT_TRUE(text.contains("Pacemaker Remote"));
}

TEST(setup_check, does_not_treat_unknown_as_safe) {
    auto input = good_setup();
    input.unseen = {"/dev/x: Permission denied"};
    auto diagnostics = check_setup(input);
    EXPECT_EQ(diagnostics.front().how_bad, finding::severity::unknown);
    EXPECT_FALSE(output_of(diagnostics).safe);
    EXPECT_EQ(output_of(diagnostics).unknown, 1U);
    EXPECT_FALSE(setup_check_text(diagnostics).contains("safe:"));

    input = good_setup();
    input.status->rings[0].peers[0].state = "unseen";
    EXPECT_TRUE(first_error(input).contains("cannot check whether n2 is heard over the volume"));
    input = good_setup();
    input.status->rings[0].write_latency_us_p50 = 0;
    EXPECT_TRUE(first_error(input).contains("the latency of its volume is not known yet"));

    const view alone{.peers = {gone}};
    input = good_setup();
    input.status = alone.status();
    input.links = alone.links();
    EXPECT_TRUE(first_error(input).contains("n2 is not a member, and may be down"));
}

}  // namespace
}  // namespace diskhb::cli::verdict_tests
