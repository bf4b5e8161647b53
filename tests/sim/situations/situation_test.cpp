// SPDX-License-Identifier: BSD-3-Clause
// The models against real controls, and the program against bad input. What the runs with diskhb
// must show is for tests/situations --simulate.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "protocol.hpp"

namespace diskhb::situations {
namespace {

using nlohmann::json;

constexpr const char* pulled_cable = R"({
    "arms": ["control"], "trace": false, "chance": 0, "nodes": 2, "cluster": "plain",
    "token_s": 3.0, "stonith": "on", "favourite": "n2", "networks": ["clients"],
    "links": ["clients"], "default_route": "clients", "tools": "clients", "shape": "plain",
    "nics": "apart", "room": 0, "gateway": "plain", "switch": "plain", "host": "static",
    "server": "host", "serves_on": "clients", "places": ["near", "far"], "rule": "none",
    "services": [{"name": "web", "start_s": 0, "stop_s": 0, "needs_network": false,
                  "is_database": false}],
    "addresses": "fixed", "change": "none", "ago": 5, "agent": "plain",
    "spare": "sound", "monitor": 2, "relay": "no", "sensor": "sound", "before": "nothing",
    "faults": [{"kind": "cable", "on": "clients", "node": 1, "at_s": 0, "seconds": 25}],
    "drops": "all", "way": "both", "late": 5, "down": 1.7, "up": 0.7})";

// `changes` may have the members of the fault too.
json line_with(const std::string& changes) {
    json line = json::parse(pulled_cable);
    const json more = json::parse("{" + changes + "}");
    for (const auto& [key, value] : more.items()) {
        (line["faults"][0].contains(key) ? line["faults"][0] : line)[key] = value;
    }
    return line;
}

json reply(const json& line, const run_lengths& lengths = {}) {
    return json::parse(reply_to(line.dump(), lengths));
}

double outage_s(const json& run) {
    double sum = run["scattered_s"].value("web@far", 0.0);
    for (const json& each : run["outages"]["web@far"]) {
        sum += each[1].get<double>() - each[0].get<double>();
    }
    return sum;
}

struct real_control {
    const char* changes;
    double outage_s;
    double parted_s;  // on n2; 0: never
    const char* fenced;
};

// Measured by tests/situations with Corosync 3.1.7 and Pacemaker 2.1.5.
constexpr std::array real_controls{
    real_control{"", 8.6, 6.55, "n1"},
    real_control{R"("seconds": 4)", 4.0, 0, ""},
    real_control{R"("kind": "silent", "nodes": 3, "token_s": 3.65)", 9.1, 7.91, "n1"},
    real_control{R"("kind": "firewall", "seconds": 15)", 9.1, 6.51, "n1"},
    real_control{R"("kind": "switch-by-port", "seconds": 12, "late": 20)", 18.0, 6.59, "n1"},
    real_control{R"("kind": "switch-late", "seconds": 5, "late": 15)", 11.6, 6.5, "n1"},
    real_control{R"("room": 1, "gateway": "each-room", "on": "uplink", "stonith": "aside")", 7.7,
                 6.56, "n1"},
    real_control{R"("kind": "pause", "seconds": 12)", 9.6, 6.51, "n1"},
    real_control{R"("kind": "loss")", 9.2, 6.61, "n1"},
    real_control{R"("networks": ["clients", "cluster"], "links": ["cluster"], "on": "cluster",
                    "stonith": "delayed", "favourite": "n1")",
                 0, 6.06, "n2"},
};

double median_of(std::vector<double> values) {
    std::ranges::sort(values);
    return values[values.size() / 2];
}

// A real run is one draw of the phases, and Pacemaker adds up to a second at random.
TEST(situation_model, mostly_does_what_real_controls_have_done) {
    constexpr unsigned chances = 101;
    for (const real_control& real : real_controls) {
        SCOPED_TRACE(real.changes);
        std::vector<double> parted;
        std::vector<double> outages;
        unsigned alike = 0;
        json line = line_with(real.changes);
        for (unsigned chance = 0; chance < chances; ++chance) {
            line["chance"] = chance;
            const json run = reply(line).at("control").at("fault");
            parted.push_back(run["parted_s"].value("n2", 0.0));
            outages.push_back(outage_s(run));
            alike += run["fenced"] == (*real.fenced == 0 ? json::array() : json{real.fenced});
            EXPECT_EQ(run["amiss"], json::array());
        }
        EXPECT_NEAR(median_of(parted), real.parted_s, 0.5);
        EXPECT_NEAR(median_of(outages), real.outage_s, 2);
        EXPECT_GE(alike, chances * 9 / 10);
    }
}

TEST(situation_model, lets_only_a_partition_with_quorum_fence) {
    for (const char* const cluster : {R"("nodes": 3, "token_s": 3.65)",
                                      R"("nodes": 8, "token_s": 6.9)", R"("cluster": "qnetd")"}) {
        json line = line_with(cluster);
        line["favourite"] = "n1";
        line["stonith"] = "aside";
        EXPECT_EQ(reply(line)["control"]["fault"]["fenced"], json{"n1"}) << cluster;
    }
    const json race = line_with(R"("favourite": "n1", "stonith": "aside")");
    EXPECT_EQ(reply(race)["control"]["fault"]["fenced"], json{"n2"});
}

TEST(situation_model, has_a_service_twice_without_fencing) {
    const json run = reply(line_with(R"("stonith": "off")"))["control"]["fault"];
    EXPECT_GT(run["twice_s"].value("web", 0.0), 15);
    EXPECT_EQ(run["left_twice"], json::array());
}

TEST(situation_model, bans_a_node_whose_agent_misses_the_carrier_at_a_monitor) {
    json line = line_with(R"("agent": "watching", "seconds": 2.5)");
    const json run = reply(line)["control"]["fault"];
    EXPECT_EQ(run["stuck"], json{"web on n1"});
    EXPECT_EQ(run["places"]["web"], (json{"n1", "n2"}));
    line["monitor"] = 3;
    EXPECT_EQ(reply(line)["control"]["fault"]["stuck"], json::array());
}

TEST(situation_model, passes_over_a_spare_that_cannot_start_the_service) {
    const json run = reply(line_with(R"("spare": "broken", "nodes": 3)"))["control"]["fault"];
    EXPECT_EQ(run["stuck"], json{"web on n2"});
    EXPECT_EQ(run["places"]["web"], (json{"n1", "n2", "n3"}));
}

TEST(situation_model, serves_only_the_subnet_after_the_end_of_a_lease) {
    const json run = reply(line_with(R"("kind": "lease", "seconds": 2)"))["control"]["fault"];
    EXPECT_EQ(run["outages"]["web@near"], json::array());
    EXPECT_EQ(run["outages"]["web@far"], json::parse("[[0, 2]]"));
    EXPECT_EQ(run["between"]["clients"], json::parse("[[0, 2, 1]]"));
}

TEST(situation_model, has_no_connection_to_a_node_that_is_off) {
    const json run = reply(line_with(R"("kind": "death")"))["control"]["fault"];
    EXPECT_EQ(run["between"]["clients"], json::array());
    EXPECT_EQ(run["absences"], json::parse("[[0, 25]]"));
}

TEST(situation_model, has_the_same_runs_however_long_diskhbd_has_run) {
    for (const char* const changes :
         {"", R"("kind": "switch")", R"("relay": "yes")", R"("kind": "silent", "gateway": "mute")",
          R"("networks": ["clients", "cluster"], "links": ["cluster"], "on": "cluster")"}) {
        json line = line_with(changes);
        line["arms"] = {"diskhb"};
        const json brief = reply(line).at("diskhb").at("fault");
        const json full = reply(line, {45s, 40s}).at("diskhb").at("fault");
        EXPECT_EQ(brief, reply(line)["diskhb"]["fault"]) << changes;
        EXPECT_EQ(brief["fenced"], full["fenced"]) << changes;
        EXPECT_EQ(brief["places"], full["places"]) << changes;
        EXPECT_NEAR(outage_s(brief), outage_s(full), 0.6) << changes;
    }
}

TEST(situation_protocol, refuses_what_it_cannot_play) {
    for (const auto& [changes, words] : std::vector<std::pair<const char*, const char*>>{
             {R"("kind": "full-nic")", "kind is \"full-nic\""},
             {R"("nodes": 9)", "nodes is 9"},
             {R"("node": 3)", "node is 3"},
             {R"("nodes": 3, "cluster": "qnetd")", "even number"},
             {R"("on": "storage")", "on is \"storage\""},
             {R"("links": [])", "links is []"},
             {R"("change": "link")", "a further link needs two"},
             {R"("faults": [])", "faults is []"},
             {R"("seconds": -1)", "seconds is -1"},
             {R"("favourite": "n3")", "favourite is \"n3\""},
             {R"("arms": ["both"])", "arms is \"both\""},
             {R"("room": "one")", "must be number"}}) {
        EXPECT_TRUE(reply(line_with(changes)).value("refused", "").contains(words)) << changes;
    }
    EXPECT_TRUE(json::parse(reply_to("\xff{", {})).contains("refused"));
}

}  // namespace
}  // namespace diskhb::situations
