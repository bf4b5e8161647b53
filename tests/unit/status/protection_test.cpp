// SPDX-License-Identifier: BSD-3-Clause
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "plugin/command/findings.hpp"
#include "plugin/pacemaker/findings/stonith_check.hpp"
#include "plugin/status/findings/cluster_check.hpp"
#include "plugin/text/table.hpp"

namespace diskhb::status::protection_tests {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// Five healthy nodes with a quorum disk, as n1 sees them.
class protection_test : public testing::Test {
  protected:
    protection_test() {
        picture_.cluster_name = "tide";
        picture_.local_node_id = 1;
        picture_.wants_vote = votes_.has_device = true;
        disk_.corosync.quorate = disk_.ready = true;
        for (std::uint32_t id = 1; id <= 5; ++id) {
            picture_.names[id] = fmt::format("n{}", id);
            auto& node = disk_.nodes.emplace_back();
            node.node = id;
            node.name = picture_.names[id];
            node.state = "running";
            node.vote = "yes";
            votes_.members[id] = 1;
            votes_.voters.insert(id);
            picture_.notes[id].check.emplace().corosync_conf_digest = 7;
            auto& view = picture_.views[id];
            view.corosync = watch::corosync_state::running;
            view.rings = {{1, true, 0, "dhb0", ""}};
            for (std::uint32_t other = 1; other <= 5; ++other) {
                if (other != id) {
                    view.others.push_back({other, true, true, true});
                    view.heard.push_back(other);
                }
            }
        }
    }

    void cut(std::uint32_t node_id, bool watch::node_view::* way) {
        for (auto& [id, view] : picture_.views) {
            for (auto& other : view.others) {
                other.*way = other.*way && id != node_id && other.node_id != node_id;
            }
        }
    }
    void silence(std::uint32_t node_id) {
        cut(node_id, &watch::node_view::on_ring);
        for (auto& [id, view] : picture_.views) {
            std::erase(view.heard, node_id);
        }
    }
    void set_properties(const std::string& pairs) {
        const auto found = pacemaker::check_stonith(
            "<cib><configuration><crm_config><cluster_property_set>" + pairs +
            "</cluster_property_set></crm_config></configuration></cib>");
        picture_.notes[1].check.emplace().findings =
            cli::output_of(found ? std::vector{*found} : std::vector<finding>()).findings;
    }
    void stop_watches() {
        std::erase_if(picture_.views, [](const auto& each) { return each.first != 1; });
    }

    cluster_check checked() {
        picture_.votes = votes_;
        return judge_all(picture_, true);
    }
    std::string first_line() { return headline(checked().state); }
    std::string row(std::size_t id) {
        const auto found = checked().state.rows.at(id - 1);
        return fmt::format("{} {} {} {}", found.network, found.ring, found.volume, found.vote);
    }
    std::string text() { return to_text(checked().state); }
    int nagios() { return for_nagios(checked()).first; }

    health::cluster_picture picture_;
    control::vote_count votes_;
    control::quorum_daemon_status& disk_ = picture_.quorum.emplace();
};

TEST_F(protection_test, blames_no_firewall_for_a_link_that_corosync_lacks) {
    for (std::uint32_t id = 1; id <= 5; ++id) {
        cut(id, &watch::node_view::on_ring);
    }
    picture_.unloaded_rings = {1};
    EXPECT_EQ(
        first_line(),
        "not protected: the running Corosync lacks link 1, a ring; run diskhb setup --apply\n");
    EXPECT_THAT(text(), Not(HasSubstr("firewall")));
}

TEST_F(protection_test, points_to_the_setup_for_a_node_that_is_heard_but_does_not_answer) {
    cut(3, &watch::node_view::on_ring);
    EXPECT_THAT(first_line(), Not(HasSubstr("another host")));
    picture_.views.erase(3);
    EXPECT_THAT(first_line(),
                HasSubstr("run diskhb setup --apply there, which finds another host"));
    EXPECT_EQ(row(3), "ok lost unknown yes");
}

TEST_F(protection_test, names_a_closed_ring_and_asks_for_a_repair_only_while_the_network_is_lost) {
    cut(2, &watch::node_view::on_ring);
    auto& note = picture_.notes[2];
    note.choice = "the ring is closed to n1: the reason";
    note.ring_stands_back = note.is_ring_closed = true;
    EXPECT_THAT(first_line(),
                StartsWith("not protected: n2: the ring is closed to n1: the reason"));
    EXPECT_THAT(first_line(), Not(HasSubstr("repair")));
    EXPECT_EQ(checked().findings.size(), 1U) << text();
    cut(2, &watch::node_view::on_network);
    EXPECT_THAT(first_line(), HasSubstr("the reason; repair the network"));
    EXPECT_THAT(text(), Not(HasSubstr("firewall")));
}

TEST_F(protection_test, lets_nodes_differ_in_peers_only_by_a_default) {
    const auto tell = [&](std::uint32_t id, const char* written, std::optional<std::string> used) {
        auto& check = picture_.notes[id].check.emplace();
        check.shared_keys = written;
        check.keys_with_defaults = std::move(used);
    };
    tell(1, "peers = false", "peers = true");
    tell(2, "peers = false", std::nullopt);  // version 0.6.0
    tell(3, "peers = true", std::nullopt);
    tell(4, "peers = false", "peers = false");
    EXPECT_TRUE(checked().findings.empty());
    tell(1, "peers = false", "peers = false");
    EXPECT_THAT(for_nagios(checked()).second, HasSubstr("CRITICAL - diskhb.toml on n3 has peers"));
}

TEST_F(protection_test, advises_the_same_keys_on_all_nodes_that_tell_them) {
    const auto tell = [&](std::uint32_t id, const char* key) {
        picture_.notes[id].check.emplace().config_lines = std::vector<std::string>{"[paths]", key};
    };
    tell(1, "services = 'stay'");
    EXPECT_TRUE(checked().findings.empty());
    tell(2, "");
    EXPECT_THAT(to_text(checked(), false),
                HasSubstr("on n2 has no paths.services, but here paths.services = \"stay\""));
    EXPECT_EQ(nagios(), 0);
}

TEST_F(protection_test, suspects_the_network_of_an_absent_node_only_while_it_is_heard) {
    votes_.members.erase(5);
    picture_.views.erase(5);
    EXPECT_THAT(first_line(), HasSubstr("repair its network, or start Corosync there"));
    silence(5);
    EXPECT_THAT(first_line(), testing::EndsWith("start Corosync there\n"));
}

TEST_F(protection_test, names_what_the_quorum_disk_waits_for) {
    disk_.corosync.members = {1, 2};
    EXPECT_THAT(first_line(), StartsWith("protected"));
    disk_.mode = "tie-breaker";
    disk_.nodes[2].vote = "no";
    EXPECT_THAT(first_line(), StartsWith("degraded: n3 has no vote of the quorum disk"));
    disk_.nodes[1].starting_for_ms = 11500;
    EXPECT_THAT(first_line(), HasSubstr("stop no other node for 12 s"));
    disk_.corosync.expected_votes = 3;
    EXPECT_THAT(first_line(), HasSubstr("expects only 3 votes"));
    disk_.succession = {{5}, {5}, false};
    EXPECT_THAT(first_line(), HasSubstr("waits for n5, which ran last"));
}

TEST_F(protection_test, takes_no_vote_by_count_for_that_of_the_disk) {
    picture_.quorum.reset();  // as in maintenance
    EXPECT_EQ(row(3), "ok ok ok unknown");
}

TEST_F(protection_test, takes_no_override_of_another_node_for_the_vote_of_the_disk) {
    disk_.nodes[2].state = "silent";
    EXPECT_EQ(row(3), "ok ok ok unknown");
    EXPECT_EQ(row(2), "ok ok ok yes");
    disk_.ready = false;
    EXPECT_EQ(row(2), "ok ok ok unknown");
}

TEST_F(protection_test, never_improves_the_level_for_a_further_fault) {
    const auto tell = [&](std::uint32_t id, const char* severity, const char* level) {
        auto& check = picture_.notes[id].check;
        auto& found = (check ? *check : check.emplace()).findings.emplace_back();
        found.severity = severity;
        found.text = level;
        found.state = level;
    };
    const std::vector<std::function<void()>> faults{
        [&] { cut(2, &watch::node_view::on_network); },
        [&] { silence(3); },
        [&] { votes_.members.erase(5); },
        [&] { votes_.voters.erase(4); },
        [&] { votes_.is_quorate = false; },
        [&] { picture_.notes[1].choice = "a lossy link", picture_.notes[1].faulty = {2}; },
        [&] { picture_.notes[4].choice = "a stall", picture_.notes[4].ring_stands_back = true; },
        [&] { picture_.notes[3].check.reset(); },
        [&] { tell(1, "error", "degraded"); },
        [&] { tell(2, "error", "not protected"); }};
    const auto healthy = std::pair(picture_, votes_);
    std::vector<protection> levels;
    for (unsigned chosen = 0; chosen < 1U << faults.size(); ++chosen) {
        std::tie(picture_, votes_) = healthy;
        protection at_best = protection::full;
        for (unsigned bit = 0; bit < faults.size(); ++bit) {
            if ((chosen >> bit & 1U) != 0) {
                faults[bit]();
                at_best = std::min(at_best, levels.at(chosen ^ 1U << bit));
            }
        }
        ASSERT_LE(levels.emplace_back(checked().state.level), at_best) << chosen << ": " << text();
        const int code = nagios();
        picture_.story = {"the story", true, {1, 2, 3, 4, 5}, {3, 5}};
        ASSERT_EQ(checked().state.level, levels.back()) << chosen << ": " << text();
        ASSERT_EQ(nagios(), code) << chosen;
        ASSERT_THAT(checked().state.reason, StartsWith("the story")) << chosen;
    }
}

TEST_F(protection_test, names_a_lost_network_before_a_faulty_one) {
    picture_.notes[1].choice = "a lossy link";
    picture_.notes[1].faulty = {3};
    cut(2, &watch::node_view::on_network);
    EXPECT_THAT(first_line(), StartsWith("degraded: n2 has lost its network"));
}

TEST_F(protection_test, lets_the_story_replace_what_it_tells) {
    cut(2, &watch::node_view::on_network);
    picture_.evidence = "n2 has no carrier";
    picture_.notes[2].relay = {"n1 relays for n2", "n2: the relay stays off on eth1"};
    picture_.notes[2].relay_actions = {"n1 relays for n2"};
    picture_.story = {"the story", true, {1, 2}};
    EXPECT_EQ(first_line(), "degraded: the story\n");
    EXPECT_THAT(text(), testing::EndsWith("yes\nalso: n2: the relay stays off on eth1\n"));
    EXPECT_EQ(row(2), "lost ok ok yes");
    EXPECT_EQ(for_nagios(checked()).second, "DISKHB WARNING - degraded: the story\n");
}

TEST_F(protection_test, gives_no_advice_for_a_node_that_the_story_has_fenced) {
    silence(5);
    cut(5, &watch::node_view::on_network);
    picture_.views.erase(5);
    picture_.story = {"the story", true, {5}, {5}};
    EXPECT_EQ(first_line(), "not protected: the story\n");
    EXPECT_THAT(text(), Not(HasSubstr("also")));
    votes_.members.erase(5);
    EXPECT_EQ(first_line(), "degraded: the story\n");
    EXPECT_THAT(text(), Not(HasSubstr("start Corosync")));
    votes_.members.erase(4);
    EXPECT_THAT(text(), HasSubstr("also: n4 is not a member"));
}

TEST_F(protection_test, names_an_absent_node_unless_the_story_explains_that) {
    picture_.views.erase(5);
    votes_.members.erase(5);
    picture_.story = {"the story", true, {5}};
    EXPECT_THAT(text(), HasSubstr("n5 is not a member"));
    picture_.story.parted = {5};
    EXPECT_THAT(text(), Not(HasSubstr("n5 is not a member")));
}

TEST_F(protection_test, tells_the_same_story_without_quorum_or_corosync) {
    picture_.story = {"the story", true, {1}};
    votes_.is_quorate = false;
    votes_.members = {{1, 1}};
    EXPECT_EQ(first_line(), "not protected: the story\n");
    EXPECT_THAT(text(),
                testing::AllOf(HasSubstr("also: n1 has no quorum"), Not(HasSubstr("start"))));
    picture_.silence = {finding::severity::error, "Corosync is not running"};
    EXPECT_EQ(text(), "not protected: the story\nalso: Corosync is not running\n");
}

TEST_F(protection_test, lets_no_story_hide_what_is_worse) {
    cut(2, &watch::node_view::on_network);
    picture_.story = {"the story", true, {2}};
    votes_.voters.erase(3);
    EXPECT_THAT(for_nagios(checked()).second,
                HasSubstr("CRITICAL - the story; also, n3 has no vote"));
    picture_.is_unfinished = true;
    EXPECT_THAT(first_line(), StartsWith("not protected: the story; also, a set-up or a removal"));
    EXPECT_THAT(text(), Not(HasSubstr("also: the story")));
}

TEST_F(protection_test, blames_no_storage_for_a_member_that_is_silent_on_the_network_too) {
    silence(4);
    cut(4, &watch::node_view::on_network);
    picture_.views.erase(4);
    EXPECT_THAT(text(), testing::AllOf(HasSubstr("n4 is not heard over the volume or the network"),
                                       Not(HasSubstr("storage"))));
}

TEST_F(protection_test, blames_no_network_for_a_member_that_stands_still) {
    cut(4, &watch::node_view::on_network);
    stop_watches();
    std::erase(picture_.views[1].heard, 4U);
    EXPECT_THAT(text(), Not(HasSubstr("repair the network"))) << "knet still has the ring's link";
    silence(4);
    EXPECT_THAT(text(), Not(HasSubstr("repair the network")));
    picture_.views[1].heard.push_back(4);
    EXPECT_THAT(text(), HasSubstr("repair the network"));
    auto& path = picture_.daemon.paths.emplace().nodes.emplace_back();
    path.node = 4;
    path.lost.emplace();
    EXPECT_THAT(text(), Not(HasSubstr("repair the network"))) << "knet has yet to find it again";
}

TEST_F(protection_test, ends_with_the_last_outage) {
    picture_.story.last_outage = "an outage";
    EXPECT_THAT(text(), testing::AllOf(StartsWith("protected: cluster tide"),
                                       testing::EndsWith("\nlast outage: an outage\n")));
}

TEST_F(protection_test, names_a_slow_volume_and_blames_no_firewall_without_evidence) {
    cut(3, &watch::node_view::on_ring);
    EXPECT_THAT(text(), testing::AllOf(Not(HasSubstr("firewall")), Not(HasSubstr("slow"))));
    health::ring_answer daemon;
    daemon.status.emplace().rings.emplace_back().write_latency_us_p99 = 400'000;
    health::cluster_picture own;
    health::add_own_sight(own, daemon, {}, {1});
    picture_.daemon = own.daemon;
    EXPECT_THAT(first_line(), HasSubstr("the volume is slow, and has lately taken up to 400 ms"));
}

TEST_F(protection_test, calls_a_healthy_cluster_protected) {
    EXPECT_THAT(first_line(), StartsWith("protected: cluster tide"));
    EXPECT_EQ(row(3), "ok ok ok yes");
    EXPECT_TRUE(checked().is_fine());
    EXPECT_EQ(nagios(), 0);
}

TEST_F(protection_test, names_the_node_without_network_with_and_without_watches) {
    cut(2, &watch::node_view::on_network);
    for (int round = 0; round < 2; ++round, stop_watches()) {
        EXPECT_THAT(first_line(), StartsWith("degraded: n2 has lost its network"));
        EXPECT_EQ(row(1), "ok ok ok yes");
        EXPECT_EQ(row(2), "lost ok ok yes");
        EXPECT_EQ(checked().state.findings.size(), 1U);
        EXPECT_FALSE(checked().is_fine());
        EXPECT_EQ(nagios(), 1);
    }
}

TEST_F(protection_test, blames_no_other_node_for_its_own_network) {
    cut(1, &watch::node_view::on_network);
    stop_watches();
    EXPECT_THAT(first_line(), StartsWith("degraded: n1 has lost its network"));
    EXPECT_EQ(row(2), "unknown ok ok yes");
}

TEST_F(protection_test, sees_a_fault_between_two_other_nodes) {
    picture_.views[2].others[1].on_network = false;
    EXPECT_THAT(first_line(), StartsWith("degraded: n2 has no network to n3"));
    EXPECT_THAT(health::ring_need(picture_, false), StartsWith("n2 and n3 depend on the ring"));
}

TEST_F(protection_test, is_not_safe_with_a_member_without_ring) {
    silence(4);
    picture_.views[4].rings[0] = {1, false, 0, "dhb0", "volume /dev/x is lost"};
    EXPECT_THAT(first_line(), StartsWith("not protected: n4: volume /dev/x is lost"));
    EXPECT_EQ(row(4), "ok lost lost yes");
    EXPECT_EQ(checked().state.findings.size(), 1U);
    stop_watches();
    EXPECT_THAT(first_line(), StartsWith("not protected: n4 is not heard over the volume"));
    EXPECT_EQ(nagios(), 2);
}

TEST_F(protection_test, blames_no_storage_for_a_daemon_that_does_not_answer) {
    silence(1);
    picture_.views[1].rings[0] = {1, false, 0, "", "diskhbd is not responding"};
    picture_.views[1].heard.clear();
    stop_watches();
    EXPECT_EQ(row(1), "ok lost unknown yes");
    EXPECT_EQ(row(2), "ok unknown unknown yes");
}

TEST_F(protection_test, is_not_safe_with_a_member_without_vote) {
    votes_.voters.erase(3);
    EXPECT_THAT(first_line(), StartsWith("degraded: n3 has no vote"));
    EXPECT_FALSE(output_of(checked()).safe);
    EXPECT_EQ(nagios(), 2);
}

TEST_F(protection_test, blames_no_storage_for_an_interface_that_is_down) {
    health::ring_answer daemon;
    auto& ring = daemon.status.emplace().rings.emplace_back();
    ring.interface = "dhb0";
    ring.link = 1;
    ring.state = "running";
    ring.interface_up = false;
    picture_.views[1].rings = health::view_of(daemon, {}, {1}).rings;
    picture_.notes[1].storage_faults = health::note_of(daemon, {}).storage_faults;
    EXPECT_THAT(first_line(), testing::EndsWith("dhb0 is down; run ip link set dhb0 up\n"));
}

TEST_F(protection_test, blames_no_storage_for_a_stopped_quorum_daemon) {
    votes_.voters.erase(3);
    EXPECT_THAT(first_line(), HasSubstr("check its storage"));
    disk_.nodes[2].state = "stopped";
    EXPECT_THAT(first_line(), HasSubstr("start diskhb-quorumd there"));
    disk_.ready = false;  // what it has read may be old
    EXPECT_THAT(first_line(), HasSubstr("check its storage"));
    picture_.quorum.reset();
    EXPECT_THAT(first_line(), HasSubstr("check its storage"));
    votes_.voters.erase(1);
    EXPECT_THAT(first_line(), HasSubstr("n1 has no vote of the quorum disk; start diskhb-quorumd"));
}

TEST_F(protection_test, forbids_a_stop_that_the_missing_vote_makes_costly) {
    votes_.needed = 5;  // last-man-standing
    EXPECT_THAT(text(), Not(HasSubstr("stop no node")));
    votes_.voters.erase(3);
    EXPECT_THAT(text(), HasSubstr("stop no node"));
    votes_.needed = 4;
    EXPECT_THAT(text(), Not(HasSubstr("stop no node")));
    votes_.members[3] = 2;  // a node's own stop costs it nothing
    votes_.needed = 5;
    EXPECT_THAT(text(), Not(HasSubstr("stop no node")));
    votes_.voters.erase(4);
    EXPECT_THAT(text(), HasSubstr("stop no node"));
    votes_.is_quorate = false;
    EXPECT_THAT(text(), Not(HasSubstr("stop no node")));
}

TEST_F(protection_test, tells_maintenance_from_a_fault) {
    silence(5);
    votes_.voters.erase(5);
    picture_.in_maintenance = {5};
    EXPECT_THAT(first_line(), StartsWith("not protected: n5 is in maintenance"));
    EXPECT_EQ(row(5), "ok lost maintenance no");
    EXPECT_EQ(nagios(), 1);
}

TEST_F(protection_test, is_not_safe_unless_each_node_was_checked) {
    picture_.notes[2].check.emplace().corosync_conf_digest = 8;
    EXPECT_THAT(for_nagios(checked()).second, HasSubstr("CRITICAL - corosync.conf on n2 differs"));
    picture_.notes[2].check.emplace().findings = {{"error", "'peer' is not a valid key", ""}};
    EXPECT_THAT(for_nagios(checked()).second, HasSubstr("CRITICAL - n2: 'peer'"));
    picture_.notes.erase(2);
    EXPECT_THAT(for_nagios(checked()).second, HasSubstr("UNKNOWN - n2 was not checked"));
    EXPECT_FALSE(checked().is_fine());
}

TEST_F(protection_test, compares_the_volumes_that_the_nodes_would_start_with) {
    for (auto& [id, note] : picture_.notes) {
        note.check.emplace().volumes = {{"link 1", fmt::format("/dev/sd{}", id), "a"}};
    }
    EXPECT_TRUE(checked().is_fine());
    picture_.notes[4].check.emplace().volumes = {{"link 1", "/dev/sd1", "b"}};
    EXPECT_THAT(first_line(), StartsWith("degraded: after a reboot, n4 would use /dev/sd1 (b)"));
}

TEST_F(protection_test, names_a_finding_of_several_nodes_once) {
    for (const std::uint32_t id : {2U, 3U, 5U}) {
        picture_.notes[id].check.emplace().findings = {
            {"advice", fmt::format("takes 225{} ms", id), ""}, {"note", "hidden", ""}};
    }
    EXPECT_THAT(to_text(checked(), false), StartsWith("advice  n2, n3, n5: takes 2252 ms\nsafe: "));
}

TEST_F(protection_test, tells_that_stonith_is_disabled_and_stays_protected) {
    for (const char* const pairs : {"", "<nvpair name='stonith-enabled' value='true'/>",
                                    "<nvpair name='stonith-enabled' value='false'/>"
                                    "<nvpair name='fencing-enabled' value='true'/>"}) {
        set_properties(pairs);
        EXPECT_THAT(text(), Not(HasSubstr("STONITH"))) << pairs;
    }
    for (const std::string name : {"stonith-enabled", "fencing-enabled"}) {
        set_properties("<nvpair name='" + name + "' value='Off'/>");
        const auto advice =
            "split brain as without diskhb; add a fence device, and set " + name + "=true\n";
        EXPECT_THAT(text(), testing::AllOf(StartsWith("protected: "), HasSubstr(advice)));
        EXPECT_THAT(to_text(checked(), false), HasSubstr(advice + "safe: "));
        EXPECT_EQ(nagios(), 0);
    }
}

TEST_F(protection_test, fits_24_lines_of_80_columns_when_all_is_broken) {
    votes_.voters.clear();
    votes_.needed = 5;
    for (std::uint32_t id = 1; id <= 5; ++id) {
        silence(id);
        picture_.views[id].rings[0] = {1, false, 0, "dhb0", std::string(150, 'x')};
    }
    for (const char* const pairs : {"", "<nvpair name='stonith-enabled' value='false'/>"}) {
        set_properties(pairs);
        const auto shown = cli::folded(text(), 80);
        EXPECT_LE(std::ranges::count(shown, '\n'), 23) << shown;
        EXPECT_THAT(shown, HasSubstr("stop no node"));
    }
}

}  // namespace
}  // namespace diskhb::status::protection_tests
