// SPDX-License-Identifier: BSD-3-Clause
// `diskhb quorum check` reports each mistake with its remedy, and no mistake in a correct file.
#include "plugin/quorum/findings/quorum_check.hpp"
#include "plugin/quorum/keys/sbd_settings.hpp"
#include "plugin/quorum/lease/volume_agreement.hpp"
#include "support/config_error.hpp"
#include "support/source_path.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace diskhb::cli::quorum_check_tests {
namespace {

using severity = finding::severity;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::string file(const std::string& name) {
    std::ifstream input(source_path("ha-configs/examples/" + name));
    return {std::istreambuf_iterator<char>(input), {}};
}

using test::replaced;

// The example files as read on node1, with a suitable volume.
class quorum_check_of : public testing::Test {
  protected:
    std::string conf_text = file("corosync-quorum.conf");
    std::string toml_text = file("diskhb-quorum.toml");
    std::string sbd;
    std::vector<health::sbd_device_facts> sbd_devices;
    std::vector<std::string> ring_volumes;
    quorum_volume_facts volume{"/dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
                               "",
                               {.volume_uuid = {1},
                                .cluster_name = "tide",
                                .geometry = *format::make_geometry(4096, 4, 256 * 1024, 4 << 20)},
                               {},
                               {},
                               {},
                               {}};
    std::vector<quorum_volume_facts> more_volumes;

    quorum_check_facts input() const {
        quorumd::quorum_host host;
        host.corosync_conf = [this](const std::string& path) {
            return corosync::parse_corosync_conf(conf_text, path);
        };
        host.identity = [] { return corosync::host_identity{"node1", {}}; };
        host.resolve = [](const std::string& text, net::ip_preference) {
            return net::parse_ip_address(text);
        };
        host.sbd_watchdog = [this] { return quorumd::watchdog_of(sbd); };
        quorum_check_facts all;
        all.config = quorumd::parse_quorum_config(toml_text, "d.toml", host);
        all.conf = corosync::parse_corosync_conf(conf_text, "c.conf");
        all.volumes = more_volumes;
        all.volumes.insert(all.volumes.begin(), volume);
        all.ring_volumes = ring_volumes;
        all.sbd_devices = sbd_devices;
        return all;
    }
    std::vector<std::string> told(severity how_bad) const {
        std::vector<std::string> texts;
        for (const auto& each : check_quorum(input())) {
            if (each.how_bad == how_bad) {
                texts.push_back(each.text);
            }
        }
        return texts;
    }
    // Sets the timeouts of the device, in a cluster of `nodes` nodes with `votes` for the device.
    void configure(int nodes, int votes, int timeout_ms, int sync_ms) {
        std::string more = "nodelist {\n";
        for (int node = 3; node <= nodes; ++node) {
            const std::string id = std::to_string(node);
            more += "node {\nname: node" + id + "\nnodeid: " + id + "\nring0_addr: 192.0.2.1" + id +
                    "\n}\n";
        }
        conf_text = replaced(file("corosync-quorum.conf"), "nodelist {", more);
        conf_text = replaced(conf_text, "votes: 1", "votes: " + std::to_string(votes));
        conf_text = replaced(conf_text, "timeout: 4000", "timeout: " + std::to_string(timeout_ms));
        conf_text =
            replaced(conf_text, "sync_timeout: 15000", "sync_timeout: " + std::to_string(sync_ms));
    }
    volume::quorum_slot_report block_of(unsigned node, std::uint32_t linger_ms) const {
        volume::quorum_slot_report report;
        report.slot = static_cast<format::slot_index>(node - 1);
        report.block.node_id = node;
        report.block.state = format::quorum_state::running;
        report.block.linger_ms = linger_ms;
        return report;
    }
};

TEST_F(quorum_check_of, the_example_files_finds_nothing_wrong) {
    EXPECT_TRUE(told(severity::error).empty()) << told(severity::error).front();
    EXPECT_TRUE(told(severity::advice).empty()) << told(severity::advice).front();
    EXPECT_THAT(told(severity::note), Not(Contains(HasSubstr("after a death"))));
    EXPECT_TRUE(is_safe(check_quorum(input())));
    // These are the results for the second set of times in doc/design/timeouts.md.
    EXPECT_EQ(input().config.times.take.count(), 15612);
    EXPECT_EQ(quorumd::recovery_max(input().config.times).count(), 20779);
    EXPECT_THAT(to_text(input(), check_quorum(input())), HasSubstr("within 20779 ms"));
}

TEST_F(quorum_check_of, the_example_files_also_reads_commented_out_settings) {
    std::string all;
    std::istringstream lines(toml_text);
    for (std::string line; std::getline(lines, line);) {
        // Explanations start with "# "; a key that is commented out starts with "#" alone.
        all += (line.starts_with("#") && !line.starts_with("# ") ? line.substr(1) : line) + "\n";
    }
    toml_text = all;
    EXPECT_EQ(input().config.heuristics.mode, quorumd::heuristics_config::when::on);
    EXPECT_EQ(input().config.heuristics.commands.size(), 1U);
    EXPECT_TRUE(told(severity::error).empty()) << told(severity::error).front();
}

TEST_F(quorum_check_of, options_that_conflict_with_a_device_names_each_key) {
    for (const std::string key :
         {"two_node", "auto_tie_breaker", "last_man_standing", "allow_downscale"}) {
        conf_text =
            replaced(file("corosync-quorum.conf"), "    device {", key + ": 1\n    device {");
        EXPECT_THAT(told(severity::error), Contains(HasSubstr("quorum." + key))) << key;
    }
}

TEST_F(quorum_check_of, wrong_votes_reports_the_correct_number) {
    conf_text = replaced(conf_text, "votes: 1", "votes: 2");
    EXPECT_THAT(told(severity::advice),
                Contains(HasSubstr("needs quorum.device.votes = 1, not 2")));
}

TEST_F(quorum_check_of, a_missing_device_names_the_command) {
    conf_text = replaced(conf_text, "model: disk", "");
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("with --quorum it adds the device")));
}

TEST_F(quorum_check_of, a_missing_provider_names_it) {
    conf_text = replaced(conf_text, "provider: corosync_votequorum", "");
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("quorum.provider")));
}

TEST_F(quorum_check_of, sbd_requires_a_sync_phase_shorter_than_its_watchdog_timeout) {
    sbd = "SBD_WATCHDOG_TIMEOUT=5\n";
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("SBD_WATCHDOG_TIMEOUT = 5000 ms")));
    sbd = "SBD_WATCHDOG_TIMEOUT=15\n";
    EXPECT_TRUE(told(severity::error).empty());
}

TEST_F(quorum_check_of, an_sbd_device_is_safe_only_if_its_timeout_is_known_and_long_enough) {
    sbd_devices = {{"/dev/x", std::chrono::seconds(15), ""}};
    EXPECT_TRUE(is_safe(check_quorum(input())));
    sbd_devices.push_back({"/dev/y", std::nullopt, "/dev/y: has no SBD header"});
    EXPECT_THAT(told(severity::unknown), Contains(HasSubstr("/dev/y: has no SBD header")));
    EXPECT_FALSE(is_safe(check_quorum(input())));
    sbd_devices.back() = {"/dev/y", std::chrono::seconds(5), ""};
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("sbd -d /dev/y -1 15 -4 30 create")));
}

TEST_F(quorum_check_of, times_gives_errors_if_inconsistent_and_advice_if_slow) {
    toml_text = replaced(file("diskhb-quorum.toml"), "#score = 0", "drop_ms = 600");
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("drop = 600 ms is less than")));
    toml_text = replaced(file("diskhb-quorum.toml"), "#score = 0", "take_ms = 7000");
    EXPECT_TRUE(told(severity::error).empty());
    EXPECT_THAT(told(severity::advice), Contains(HasSubstr("take = 7000 ms is too short")));
    toml_text = file("diskhb-quorum.toml");
    conf_text = replaced(conf_text, "sync_timeout: 15000", "sync_timeout: 6000");
    EXPECT_TRUE(told(severity::error).empty());
    EXPECT_THAT(told(severity::advice),
                Contains(HasSubstr("may lack the device's vote for up to")));
}

TEST_F(quorum_check_of, timeouts_with_which_a_death_costs_the_majority_its_quorum_is_an_error) {
    configure(3, 2, 10000, 15000);
    EXPECT_THAT(told(severity::error),
                testing::ElementsAre(HasSubstr(
                    "when one node dies, all others lose quorum for a while; lower "
                    "quorum.device.timeout to 5700 ms, or raise sync_timeout to 26000 ms")));
    configure(3, 2, 5700, 15000);
    EXPECT_THAT(told(severity::error), IsEmpty());
    EXPECT_THAT(told(severity::note), Not(Contains(HasSubstr("after a death"))));
    configure(3, 2, 10000, 26000);
    EXPECT_THAT(told(severity::error), IsEmpty());
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("after a death, the cluster waits")));
}

TEST_F(quorum_check_of, a_sync_timeout_that_a_death_in_the_sync_phase_outlasts_is_a_note) {
    const auto note = HasSubstr("while the membership changes");
    configure(3, 2, 5000, 22000);
    EXPECT_THAT(told(severity::note),
                Contains(testing::AllOf(note, HasSubstr("raise it to 23000 ms"))));
    configure(3, 2, 5000, 23000);
    EXPECT_THAT(told(severity::note), Not(Contains(note)));
    configure(2, 1, 4000, 15000);
    EXPECT_THAT(told(severity::note), Not(Contains(note)));
}

TEST_F(quorum_check_of, a_slow_death_is_a_note_if_no_majority_depends_on_the_device) {
    configure(2, 1, 10000, 15000);
    EXPECT_THAT(told(severity::error), IsEmpty());
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("quorum.device.timeout to 4400 ms")));
    configure(4, 1, 10000, 15000);
    toml_text = "[quorum]\nvolumes = [\"/dev/q\"]\nmode = \"tie-breaker\"\n";
    EXPECT_THAT(told(severity::error), IsEmpty());
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("after a death, the cluster waits")));
}

TEST_F(quorum_check_of, a_token_too_short_for_any_device_timeout_asks_for_a_longer_one) {
    conf_text = replaced(conf_text, "totem {", "totem {\n    token: 1000");
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("to avoid that, raise totem.token")));
}

TEST_F(quorum_check_of, a_take_shorter_than_the_systemd_watchdog_needs_gives_advice) {
    conf_text = replaced(conf_text, "timeout: 4000", "timeout: 2000");
    conf_text = replaced(conf_text, "totem {", "totem {\n    token: 1000");
    EXPECT_TRUE(told(severity::error).empty());
    EXPECT_THAT(told(severity::advice), Contains(HasSubstr("WatchdogSec")));
}

TEST_F(quorum_check_of, wait_for_all_explains_both_settings) {
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("wait_for_all is not set")));
    conf_text = replaced(conf_text, "    device {", "wait_for_all: 1\n    device {");
    EXPECT_THAT(told(severity::advice),
                Contains(HasSubstr("the last surviving node stays without quorum")));
}

TEST_F(quorum_check_of, an_unusable_volume_reports_the_reason) {
    volume.error = "/dev/x: belongs to cluster other";
    EXPECT_THAT(told(severity::error), Contains(volume.error));
    volume.error.clear();
    volume.device.refusal = "is a DRBD device";
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("is a DRBD device")));
}

TEST_F(quorum_check_of, a_volume_without_a_slot_for_a_node_names_the_node) {
    conf_text = replaced(conf_text, "nodeid: 2", "nodeid: 9");
    volume.owners = format::slot_map(4);
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("has no slot for node 9")));
    more_volumes = {volume, volume};
    volume.owners.note(3, {9, format::slot_content::reserved});
    more_volumes[0].owners.note(2, {9, format::slot_content::reserved});
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("node 9 has slot 2 here, but slot 3")));
}

TEST_F(quorum_check_of, a_replica_that_another_node_does_not_write_to_is_an_error) {
    volume.device.identity = {{7, 8}};
    auto block = block_of(2, 9000);
    block.block.device = {7, 9};
    volume.slots = {block};
    EXPECT_THAT(told(severity::error), Contains(HasSubstr("node 2 writes to a different device")));
    volume.slots[0].block.device = {7, 8};
    EXPECT_TRUE(told(severity::error).empty());
    volume.slots[0].block.device = {6, 9};
    EXPECT_TRUE(told(severity::error).empty());
    volume.slots[0].block.device = {7, 9};
    volume.slots[0].block.state = format::quorum_state::stopped;
    EXPECT_TRUE(told(severity::error).empty());
}

TEST_F(quorum_check_of, two_volumes_with_one_uuid_gives_an_error) {
    more_volumes = {volume, volume};
    more_volumes[0].path = "/dev/b";
    more_volumes[1].content.volume_uuid = {2};
    const auto errors = told(severity::error);
    ASSERT_EQ(errors.size(), 1U);
    EXPECT_THAT(errors[0], HasSubstr("and /dev/b are the same volume"));
}

TEST_F(quorum_check_of, a_node_with_different_volumes_is_an_error) {
    auto block = block_of(2, 9000);
    block.block.volumes.phase = format::volume_set_phase::stable;
    block.block.volumes.count = 1;
    block.block.volumes.digest = 7;
    volume.slots = {block};
    EXPECT_THAT(told(severity::error),
                Contains(HasSubstr("node 2 uses different volumes or a different mode")));
    volume.slots[0].block.state = format::quorum_state::stopped;
    EXPECT_TRUE(told(severity::error).empty());
    volume.slots[0] = block;
    const std::vector<format::uuid> ours{volume.content.volume_uuid};
    volume.slots[0].block.volumes.digest =
        quorumd::volume_digest(quorumd::mode::last_man_standing, ours);
    EXPECT_TRUE(told(severity::error).empty());
}

TEST_F(quorum_check_of, a_path_whose_failover_outlasts_a_vote_gives_advice) {
    volume.paths.resize(2);
    volume.paths[0].longest_ms = volume.paths[1].longest_ms = 2000;
    volume.paths[0].transport = "FC";
    EXPECT_THAT(told(severity::advice), testing::Not(Contains(HasSubstr("a lost path"))));
    volume.paths[0].longest_ms = 13000;
    EXPECT_THAT(told(severity::advice),
                Contains(HasSubstr("can block its I/O for up to 13 s (FC")));
}

TEST_F(quorum_check_of, an_unreadable_block_reports_unknown) {
    volume::quorum_slot_report torn;
    torn.slot = 1;
    torn.error = errc::torn;
    volume.slots = {torn};
    EXPECT_THAT(told(severity::unknown),
                Contains(HasSubstr("node 2's block cannot be read (torn)")));
    EXPECT_FALSE(is_safe(check_quorum(input())));
    volume.slots[0].error = errc::empty_block;
    EXPECT_THAT(told(severity::unknown), testing::IsEmpty());
    volume.slots[0].error = errc::torn;
    volume.slots[0].slot = 3;  // belongs to no node of the cluster
    EXPECT_THAT(told(severity::unknown), testing::IsEmpty());
}

TEST_F(quorum_check_of, a_node_with_different_times_gives_advice) {
    volume.slots = {block_of(1, 13600), block_of(2, 19600)};
    const auto advice = told(severity::advice);
    ASSERT_EQ(advice.size(), 1U);
    EXPECT_THAT(advice[0], HasSubstr("node 2's vote may outlive its block by 19600"));
}

TEST_F(quorum_check_of, a_single_volume_notes_what_depends_on_it) {
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("only one volume")));
    ring_volumes = {volume.path};
    EXPECT_THAT(told(severity::note), Contains(HasSubstr("also carries a ring")));
}

TEST_F(quorum_check_of, mistakes_lists_errors_first_and_reports_them_in_json) {
    conf_text = replaced(conf_text, "    device {", "two_node: 1\nwait_for_all: 1\n    device {");
    const auto diagnostics = check_quorum(input());
    EXPECT_TRUE(std::is_sorted(
        diagnostics.begin(), diagnostics.end(),
        [](const auto& left, const auto& right) { return left.how_bad < right.how_bad; }));
    const auto output = output_of(input(), diagnostics);
    EXPECT_FALSE(output.safe);
    ASSERT_FALSE(output.findings.empty());
    EXPECT_EQ(output.findings[0].severity, "error");
    EXPECT_EQ(output.timings.take_ms, 15612);
    const auto text = to_text(input(), diagnostics);
    EXPECT_THAT(text, HasSubstr("error   "));
    EXPECT_THAT(text, HasSubstr("errors to fix: 1\n"));
}

}  // namespace
}  // namespace diskhb::cli::quorum_check_tests
