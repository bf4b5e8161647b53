// SPDX-License-Identifier: BSD-3-Clause
// The figures in doc/design/timeouts.md must match the values that the code computes.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cmath>
#include <fstream>
#include <map>
#include <regex>
#include <sstream>
#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/quorum/findings/quorum_check.hpp"
#include "plugin/quorum/lease/timing.hpp"
#include "support/source_path.hpp"

namespace diskhb::quorumd::timeouts_doc_tests {
namespace {

std::string page(const std::string& name) {
    std::ifstream file(source_path("diskhb/doc/design/" + name));
    return {std::istreambuf_iterator<char>(file), {}};
}

// The token timeout in force, which grows with the number of nodes. token_ms 0: the default.
milliseconds token_of(unsigned nodes, int token_ms = 0) {
    std::string conf = "totem {\ncluster_name: x\n";
    conf += token_ms == 0 ? "" : fmt::format("token: {}\n", token_ms);
    conf += "}\nnodelist {\n";
    for (unsigned node = 1; node <= nodes; ++node) {
        conf +=
            fmt::format("node {{\nnodeid: {0}\nname: n{0}\nring0_addr: 192.0.2.{0}\n}}\n", node);
    }
    return milliseconds(corosync::parse_corosync_conf(conf + "}\n", "x").totem.token_ms);
}
// The token timeout plus the consensus timeout, which is 1.2 times as long.
milliseconds detection_of(unsigned nodes, int token_ms = 0) {
    return token_of(nodes, token_ms) * 22 / 10;
}

// Returns the number that follows `prefix` in a file of ha-configs.
long configured(const std::string& name, const std::string& prefix) {
    std::ifstream file(source_path(
        (name.ends_with(".service") ? "ha-configs/units/" : "ha-configs/examples/") + name));
    const std::regex setting(" *" + prefix + "(\\d+)");
    for (std::string line; std::getline(file, line);) {
        std::smatch parts;
        if (std::regex_match(line, parts, setting)) {
            return std::stol(parts[1]);
        }
    }
    ADD_FAILURE() << name << ": " << prefix;
    return 0;
}

timings defaults() {
    timings times;
    times.detection = detection_of(2);
    return complete(times);
}
timings example(const std::string& name = "corosync-quorum.conf", int token_ms = 0) {
    timings times;
    times.device_timeout = milliseconds(configured(name, "timeout: "));
    times.sync_timeout = milliseconds(configured(name, "sync_timeout: "));
    times.detection = detection_of(2, token_ms);
    return complete(times);
}

std::string in_seconds(milliseconds time) {
    return fmt::format("{:.1f} s", static_cast<double>(time.count()) / 1000);
}

std::string on_one_line(const std::string& text) {
    std::istringstream words(text);
    std::string line = " ";
    for (std::string word; words >> word;) {
        line += word + " ";
    }
    return line;
}

// Expects a figure, a formula or cells of a table, however the lines are broken.
void expect_figures(const std::string& figures, const std::string& name = "timeouts.md") {
    std::string wanted = on_one_line(figures);
    wanted.pop_back();
    EXPECT_TRUE(on_one_line(page(name)).contains(wanted)) << figures;
}

TEST(timeouts_doc, has_a_row_for_every_time_with_its_default) {
    const timings times = defaults();
    const std::map<std::string, milliseconds> rows = {{"interval", times.interval},
                                                      {"drop", times.drop},
                                                      {"take", times.take},
                                                      {"settle", times.settle},
                                                      {"margin", times.margin},
                                                      {"timeout", times.device_timeout},
                                                      {"sync_timeout", times.sync_timeout},
                                                      {"answer", times.answer},
                                                      {"detection", times.detection}};
    for (const auto& [name, value] : rows) {
        expect_figures(fmt::format("| {} | {} ms | ", name, value.count()));
    }
}

TEST(timeouts_doc, compares_two_sets_of_times_as_the_code_computes_them) {
    const auto row = [](const auto& compute) {
        expect_figures(fmt::format("| {} ms | {} ms |", compute(defaults()).count(),
                                   compute(example()).count()));
    };
    row(linger);
    row([](const timings& times) { return times.take; });
    row(brief_take);
    row([](const timings& times) { return times.answer; });
    row(recovery_max);
    expect_figures(fmt::format("timeout {}, sync_timeout {}", example().device_timeout.count(),
                               example().sync_timeout.count()));
    EXPECT_EQ(first_error(check(defaults())), "");
}

TEST(timeouts_doc, has_examples_without_a_warning_in_which_a_death_does_not_cost_take) {
    const std::string sbd = "corosync-beside-sbd.conf";
    timings beside_sbd = example(sbd, static_cast<int>(configured(sbd, "token: ")));
    beside_sbd.watchdog =
        std::chrono::seconds(configured("beside-sbd.default", "SBD_WATCHDOG_TIMEOUT="));
    for (const timings& times : {example(), beside_sbd}) {
        EXPECT_TRUE(check(times).empty());
        EXPECT_LE(times.device_timeout, device_timeout_max(times));
    }
}

TEST(timeouts_doc, lists_the_timeouts_that_suit_each_cluster) {
    for (const int token_ms : {3000, 5000}) {
        for (const unsigned nodes : {2U, 3U, 5U, 16U}) {
            const auto with = [&](int timeout_ms) {
                timings times;
                times.device_timeout = milliseconds(timeout_ms);
                times.detection = detection_of(nodes, token_ms);
                return complete(times);
            };
            expect_figures(fmt::format(
                "| {} | {} | {} | {} | {} | {} |", nodes, token_ms,
                device_timeout_max(with(4000)).count(), sync_timeout_min(with(4000)).count(),
                sync_timeout_min(with(5000)).count(), sync_timeout_ample(with(5000)).count()));
        }
    }
}

TEST(timeouts_doc, names_the_relations_with_the_constants_of_the_code) {
    expect_figures(
        fmt::format("{} ms <= interval <= {} ms", interval_min.count(), interval_max.count()));
    expect_figures(fmt::format("drop >= {} x interval", intervals_in_drop_min));
    expect_figures(fmt::format("take >= (drop + timeout + detection) x {}/{} + margin",
                               clock_ratio_numerator, clock_ratio_denominator));
    expect_figures(fmt::format("answer + {} ms <= sync_timeout", answer_reserve_min.count()));
}

// Returns the times at the beginning of the lines of each timeline, in tenths of a second.
std::map<std::string, std::vector<long>> time_lines() {
    std::map<std::string, std::vector<long>> found;
    std::istringstream text(page("timeouts.md"));
    std::string heading;
    const std::regex event("^ +(\\d+)\\.(\\d)  .*");
    for (std::string line; std::getline(text, line);) {
        std::smatch parts;
        if (line.starts_with("### ")) {
            heading = line.substr(4);
        } else if (std::regex_match(line, parts, event)) {
            found[heading].push_back(std::stol(parts[1]) * 10 + std::stol(parts[2]));
        }
    }
    return found;
}

std::vector<long> tenths(const std::vector<milliseconds>& times) {
    std::vector<long> rounded;
    for (const auto each : times) {
        rounded.push_back(std::lround(static_cast<double>(each.count()) / 100));
    }
    return rounded;
}

// Returns the value of a key in the example systemd unit, where it is given in seconds.
milliseconds unit_time(const std::string& key) {
    return std::chrono::seconds(configured("diskhb-quorumd.service", key + "="));
}

TEST(timeouts_doc, draws_time_lines_with_the_times_of_the_code) {
    const timings times = example();
    const milliseconds zero(0);
    // Silence counts from the read of the node's last block.
    const milliseconds silent = times.interval + times.take;
    const milliseconds taken_over = times.interval + times.drop / 2;
    const milliseconds decision = times.margin + 2 * times.interval;
    const milliseconds agreed = 2 * times.settle + decision + times.interval;
    const milliseconds timeout = times.device_timeout;
    const milliseconds thaw(30000);
    const std::map<std::string, std::vector<milliseconds>> expected = {
        {"A node dies in a full membership",
         {zero, taken_over, times.interval + brief_take(times), times.detection,
          times.detection + agreed}},
        {"A node dies in any other membership",
         {zero, times.detection, silent, recovery_max(times), times.detection + times.answer,
          times.detection + times.sync_timeout}},
        {"Corosync hangs",
         {zero, timeout, times.detection, times.detection + agreed, recovery_max(times) - agreed,
          recovery_max(times)}},
        {"The daemon is killed", {zero, taken_over, timeout, silent}},
        {"The daemon starts", {zero, times.drop, times.drop + 4 * times.interval, times.take}},
        {"The daemon is frozen",
         {zero, times.drop, timeout, silent, zero, timeout, times.detection,
          timeout + cli::unit_restart + times.drop, timeout + times.take,
          times.detection + times.sync_timeout}},
        {"A disk hangs", {times.drop, silent}},
        {"A whole node is frozen",
         {zero, times.detection, times.detection + agreed, thaw, thaw + token_of(2),
          thaw + detection_of(2)}},
        {"The volume is lost", {zero, times.drop}},
        {"The cluster splits in two halves",
         {zero, detection_of(4), detection_of(4) + times.settle, detection_of(4) + agreed}},
        {"A clean stop",
         {zero, times.interval + decision, times.settle + decision + times.interval}}};
    const auto found = time_lines();
    ASSERT_EQ(found.size(), expected.size());
    for (const auto& [heading, list] : expected) {
        ASSERT_EQ(found.count(heading), 1U) << heading;
        EXPECT_EQ(found.at(heading), tenths(list)) << heading;
    }
    expect_figures(in_seconds(timeout / 2));
    expect_figures(in_seconds(times.interval + agreed));
}

// Whether the example systemd unit contains this line.
bool unit_says(const std::string& wanted) {
    std::ifstream file(source_path("ha-configs/units/diskhb-quorumd.service"));
    for (std::string line; std::getline(file, line);) {
        if (line == wanted) {
            return true;
        }
    }
    return false;
}

// A daemon that hangs while the ring changes is restarted before another partition can vote.
TEST(timeouts_doc, lets_systemd_kill_a_hung_daemon_before_take_expires) {
    const auto watchdog = unit_time("WatchdogSec");
    const auto restart = unit_time("RestartSec");
    EXPECT_EQ(watchdog + restart, cli::unit_restart);
    // After another signal, systemd would wait for up to TimeoutAbortSec before it restarts the
    // daemon.
    EXPECT_TRUE(unit_says("WatchdogSignal=SIGKILL"));
    expect_figures(fmt::format("({} + {} + {} s)", watchdog.count() / 1000, restart.count() / 1000,
                               defaults().drop.count() / 1000));
    EXPECT_LT(watchdog + restart + defaults().drop, defaults().take);
    EXPECT_LT(watchdog + restart + example().drop, example().take);
}

// How long the last remaining node may be without quorum after its daemon was killed: from the time
// when votequorum drops the vote of the killed daemon until the restarted daemon has a vote.
TEST(timeouts_doc, states_how_long_a_killed_daemon_costs_the_last_node_its_quorum) {
    const timings times = example();
    expect_figures(in_seconds(unit_time("RestartSec") + times.take + times.margin +
                              2 * times.interval - times.device_timeout / 2));
}

TEST(quorum_doc, states_the_recovery_time_of_the_example) {
    expect_figures(in_seconds(recovery_max(example())), "quorum.md");
}

TEST(quorum_doc, has_the_votes_of_both_modes_for_every_number_of_nodes) {
    for (const unsigned nodes : {2U, 3U, 4U, 5U, 6U, 8U, 16U}) {
        std::string row = fmt::format("| {} |", nodes);
        for (const mode which : {mode::last_man_standing, mode::tie_breaker}) {
            const unsigned votes = device_votes(which, nodes);
            row += votes == 0 ? std::string(" - | - | - |")
                              : fmt::format(" {} | {} | {} |", votes, nodes + votes,
                                            (nodes + votes) / 2 + 1);
        }
        expect_figures(row, "quorum.md");
    }
}

}  // namespace
}  // namespace diskhb::quorumd::timeouts_doc_tests
