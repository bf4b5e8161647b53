// SPDX-License-Identifier: BSD-3-Clause
// On Proxmox VE, neither the check nor the plan lets token + consensus outlast the watchdog.
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "../setup/plan_fixture.hpp"
#include "plugin/corosync/conf/timer_advice.hpp"
#include "plugin/status/findings/setup_check.hpp"

namespace diskhb::cli::watchdog_check_tests {
namespace {

using testing::HasSubstr;
using testing::Not;

plan::plan_facts proxmox(const std::string& totem) {
    auto input = plain_cluster(3, "config_version: 1\n" + totem);
    input.wish.with_quorum = false;
    input.master = input.conf;
    return input;
}

setup_check_facts running(unsigned token_ms) {
    const auto before = proxmox(fmt::format("token: {}\n", token_ms));
    setup_check_facts input;
    input.conf = after(before, setup::plan_for(before)).conf;
    input.has_master = true;
    input.status.emplace().paths.emplace().services.emplace().has_ha_guests = true;
    return input;
}

std::string about_watchdog(const setup_check_facts& input) {
    std::string text;
    for (const auto& each : check_node(input).findings) {
        if (each.text.contains("watchdog")) {
            text += each.severity + ": " + each.text;
        }
    }
    return text;
}

TEST(watchdog_check, is_an_error_with_ha_guests_above_45_s) {
    EXPECT_EQ(about_watchdog(running(19800)), "");
    auto input = running(19900);
    EXPECT_THAT(about_watchdog(input), testing::StartsWith("error: token + consensus is 45.2 s"));
    input.status.emplace();
    EXPECT_THAT(about_watchdog(input), testing::StartsWith("note: "));
    input.has_master = false;
    EXPECT_EQ(about_watchdog(input), "");
}

TEST(watchdog_check, counts_the_timers_in_force_until_corosync_has_reloaded) {
    auto input = running(3000);
    input.in_force = {.crypto = {}, .ports = {}, .token_ms = 32650, .consensus_ms = 39180};
    EXPECT_THAT(about_watchdog(input), HasSubstr("error: token + consensus is 71.8 s"));
    EXPECT_THAT(findings_text(check_setup(input)),
                HasSubstr("gives a token of 3650 ms, but Corosync runs with 32650 ms"));
}

TEST(watchdog_check, bounds_the_advice_for_any_volume) {
    for (const unsigned nodes : {2U, 3U, 16U, 30U}) {
        const auto totem = plain_cluster(nodes).conf.totem;
        for (std::uint64_t us = 1000; us < 100'000'000; us *= 2) {
            const auto free = corosync::advise_timers({us, us}, nodes);
            const auto bound = corosync::within_watchdog(free, nodes, totem);
            const auto written = plain_cluster(nodes, fmt::format("token: {}\n", bound.token_ms));
            EXPECT_EQ(corosync::stop_ms_of(written.conf.totem), bound.node_death_ms);
            EXPECT_LE(bound.node_death_ms, 45'000U);
            EXPECT_EQ(bound.token_ms == free.token_ms, free.node_death_ms <= 45'000);
        }
    }
}

TEST(watchdog_check, advises_a_faster_volume_instead_of_a_longer_token) {
    auto input = running(3000);
    input.ring_links = {1};
    input.status.emplace().rings.resize(1);
    auto& ring =
        input.status.value().rings.front();  // NOLINT(bugprone-unchecked-optional-access): just set
    ring.link = 1;
    ring.write_latency_us_p50 = ring.read_latency_us_p50 = 300'000;
    EXPECT_THAT(about_watchdog(input), HasSubstr("use a faster volume"));
    EXPECT_THAT(findings_text(check_setup(input)), Not(HasSubstr("token: ")));
    input.has_master = false;
    EXPECT_THAT(findings_text(check_setup(input)), HasSubstr("token: "));
}

TEST(watchdog_check, stops_a_set_up_that_would_raise_the_token_that_far) {
    auto input = proxmox("");
    input.volumes.is_slow = true;
    input.volumes.measured = {100'000, 1'000'000};
    EXPECT_THAT(setup::plan_for(input).obstacles.at(0).what(), Not(HasSubstr("watchdog")));
    input.volumes.measured = {100'000, 6'000'000};
    EXPECT_THAT(setup::plan_for(input).obstacles.at(0).what(), HasSubstr("watchdog"));
    input.master.reset();
    EXPECT_THAT(setup::plan_for(input).obstacles.at(0).what(), Not(HasSubstr("watchdog")));

    const auto plan = setup::plan_for(proxmox("token: 32000\n"));
    EXPECT_TRUE(plan.obstacles.empty()) << "a repair must work";
    EXPECT_THAT(plan.notes, testing::Contains(HasSubstr("watchdog")));
}

}  // namespace
}  // namespace diskhb::cli::watchdog_check_tests
