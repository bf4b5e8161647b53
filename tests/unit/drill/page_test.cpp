// SPDX-License-Identifier: BSD-3-Clause
// Tests the pages of drill and measure.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/drill/drill_page.hpp"
#include "plugin/volume/commands/measure_page.hpp"

namespace diskhb::cli::page_tests {
namespace {

using std::chrono::milliseconds;
using testing::HasSubstr;
using testing::Not;

const std::string hostile = "<script>\"&\x1b";
const page_origin origin{hostile, hostile, {{hostile, hostile}}};

void expect_verdict(const std::string& html, const std::string& verdict) {
    EXPECT_THAT(html, HasSubstr("\"><h2>" + verdict + "</h2>"));
    for (const char* const wrong : {"<script", "\x1b", "nan", "inf"}) {
        EXPECT_THAT(html, Not(HasSubstr(wrong)));
    }
}

class drill_page_test : public testing::Test {
  protected:
    drill_page_test() {
        drill::drill_plan plan;
        plan.participants = {{1, 10}, {2, 10}};
        plan.names = {{1, hostile}, {2, "n2"}};
        record_.trace.emplace(plan, state_, at(0));
    }

    static watch::steady_time at(int ms) { return watch::steady_time(milliseconds(ms)); }

    void deliver(corosync::group_member from, int sent_ms, int delivered_ms) {
        drill::drill_data data;
        data.sent_ns = at(sent_ms).time_since_epoch().count();
        record_.trace->on_data(from, data, at(delivered_ms));
        record_.trace->on_state(state_, at(delivered_ms));
    }

    std::string lane(const std::string& title) const {
        std::ostringstream text;
        for (const auto& each : record_.trace->time_line().lanes) {
            for (const auto& span : each.title == title ? each.spans : std::vector<chart_span>()) {
                text << span.from << "-" << span.to << " " << span.text << ";";
            }
        }
        return text.str();
    }

    std::string html() const { return drill_page(record_, origin, ""); }

    watch::interconnect_state state_{
        watch::corosync_state::running, watch::carrier::network, true, 1, {1, 2},
        {{2, true, true, true}}};
    drill_record record_;
};

TEST(html_text, escapes_markup_and_keeps_utf8) {
    EXPECT_EQ(html_text("<nœud>&\"'\xff"), "&#60;nœud&#62;&#38;&#34;&#39;?");
}

TEST_F(drill_page_test, shows_states_only_while_corosync_responds) {
    state_.others[0].on_network = false;
    record_.trace->on_state(state_, at(1000));
    state_.is_quorate = false;
    record_.trace->on_state(state_, at(2000));
    state_.corosync = watch::corosync_state::silent;
    record_.trace->on_state(state_, at(3000));
    record_.trace->on_state(state_, at(4000));
    EXPECT_EQ(lane("Network to n2"), "0-1 up;1-3 down;3-4 not known;");
    EXPECT_EQ(lane("Ring to n2"), "0-3 up;3-4 not known;");
    EXPECT_THAT(lane("Quorum"), HasSubstr("2-3 lost"));
}

TEST_F(drill_page_test, shows_gaps_and_a_stream_that_stops) {
    for (const int ms : {10, 20, 1520, 1530}) {
        deliver({2, 10}, 0, ms);
    }
    deliver({2, 99}, 0, 3000);  // not a participant
    EXPECT_EQ(lane("Messages from n2"),
              "0.01-0.02 arriving;0.02-1.52 gap of 1500 ms;1.52-1.53 arriving;1.53-3 missing;");
    EXPECT_THAT(html(), HasSubstr("No latency was measured"));  // n2 has another clock
}

TEST_F(drill_page_test, draws_no_curve_where_nothing_was_sent) {
    deliver({1, 10}, 10, 11);
    deliver({1, 10}, 20, 22);
    deliver({1, 10}, 30, 90);
    deliver({1, 10}, 2010, 2011);
    const auto chart = record_.trace->latencies();
    EXPECT_NEAR(chart.curves[0].points.at(0).us, 60'000, 1);
    EXPECT_NEAR(chart.curves[1].points.at(0).us, 2000, 1);
    EXPECT_THAT(html_of(chart), HasSubstr("h0M"));
}

TEST_F(drill_page_test, shows_only_a_cut_that_happened) {
    record_.trace->on_state(state_, at(4000));
    EXPECT_THAT(html(), Not(HasSubstr("class=\"band\"")));
    record_.trace->on_cut(true, at(1000));
    EXPECT_THAT(html(), HasSubstr("The end of the cut was not recorded"));
    record_.trace->on_cut(false, at(3000));
    EXPECT_THAT(html(), HasSubstr(R"(class="band" x="25.00%" width="50.00%")"));
}

TEST_F(drill_page_test, has_no_empty_figure_and_no_sound_network_if_the_cut_spares_pings) {
    auto plan = record_.trace->plan();
    plan.spares_pings = true;
    record_.trace.emplace(plan, state_, at(0));
    for (const auto& [is_cut, ms] : {std::pair(true, 1000), std::pair(false, 3000)}) {
        record_.trace->on_cut(is_cut, at(ms));
        record_.trace->on_state(state_, at(ms));
    }
    record_.trace->on_state(state_, at(4000));
    auto& result = record_.output.result.emplace();
    result.nodes.emplace_back();
    result.packets_copied = 4711;
    EXPECT_EQ(lane("Network to n2"), "0-1 up;1-3 cut;3-4 up;");
    EXPECT_EQ(lane("Ring to n2"), "0-4 up;");
    EXPECT_THAT(html(), HasSubstr(">4711<"));
    EXPECT_THAT(html(), Not(HasSubstr("detected after")));
    EXPECT_THAT(html(), Not(HasSubstr(">-<")));
}

TEST_F(drill_page_test, names_each_outcome_and_escapes_all_text) {
    record_.facts.conf.totem.cluster_name = hostile;
    record_.facts.setup = {{finding::severity::advice, hostile}};
    record_.trace->on_event(hostile, at(0));
    auto& output = record_.output;
    output.checks = {{hostile, false, "no", hostile}};
    expect_verdict(html(), "Checked only");
    output.refused = true;
    expect_verdict(html(), "Refused");
    output.refused = false;
    output.result.emplace().failures = {hostile};
    expect_verdict(html(), "Failed");
    EXPECT_THAT(html(), Not(HasSubstr("Messages lost")));  // no node has counted them
    output.result->passed = true;
    output.result->nodes.emplace_back().name = hostile;
    expect_verdict(html(), "Passed");
    output.skipped = hostile;
    expect_verdict(html(), "Skipped");
    record_.problem = hostile;
    expect_verdict(html(), "Not completed");
    expect_verdict(drill_page({}, origin, hostile), "Not completed");
}

TEST(measure_page, names_each_outcome_and_what_was_not_measured) {
    measure_record record;
    const auto html = [&] { return measure_page(record, origin, ""); };
    expect_verdict(measure_page(record, origin, hostile), "Not completed");
    record.output.volume = hostile;
    record.output.write_assumed = true;
    record.times.read = summarise_times({1000});
    record.times.duration = milliseconds(500);
    record.planned = std::chrono::seconds(10);
    expect_verdict(html(), "Timers not checked");
    EXPECT_THAT(html(), HasSubstr("interrupted after 0.5 of 10 s"));
    EXPECT_THAT(html(), HasSubstr("Writes were not measured"));
    EXPECT_THAT(html(), Not(HasSubstr("<td>write")));
    record.output.corosync_conf = hostile;
    expect_verdict(html(), "Timers are safe");
    record.output.warnings = {{"unsafe", hostile, hostile, hostile, hostile}};
    expect_verdict(html(), "Unsafe settings");
}

TEST(measure_page, has_a_distribution_from_the_fastest_request_to_the_slowest) {
    std::vector<std::uint64_t> times_ns(1000, 5000);
    times_ns[7] = 1000;
    times_ns[8] = 9000;
    const auto points = summarise_times(times_ns).distribution;
    EXPECT_EQ(points.front().us, 1);
    EXPECT_EQ(points.back().us, 9);
    EXPECT_DOUBLE_EQ(points.back().share, 0.999);
}

}  // namespace
}  // namespace diskhb::cli::page_tests
