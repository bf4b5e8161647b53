// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd saves replays alike, and a bad file is refused.
#include "replay.hpp"

#include <random>

#include "../paths/path_world.hpp"
#include "base/content_of.hpp"
#include "plugin/paths/replay/path_recorder.hpp"
#include "plugin/paths/replay/path_step.hpp"
#include "plugin/traffic/relay/relay_recorder.hpp"
#include "saving_test.hpp"
#include "support/source_path.hpp"

namespace diskhb::replay::replay_tests {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

std::string refusal_of(std::string_view bytes) try {
    return "accepted: " + verdict_of(replay_file(bytes));
} catch (const bad_file& problem) {
    return problem.what();
}

// With a checksum that fits.
std::string edited(std::string file, const std::string& from, const std::string& to) {
    file.replace(file.find(from), from.size(), to);
    return paths::step_tape::framed(file.substr(file.find('\n') + 1));
}

// Node 3 of three is recorded.
class recorded_node : public saving_test {
  protected:
    void begin(config::service_rule services) {
        recorder_.emplace(log(), folder());
        for (unsigned id = 1; id <= 3; ++id) {
            world_.rules(id).services = services;
            world_.ports[id] = notes::port_state::gateway_answers;
        }
        world_.sense = [this](unsigned id, paths::path_input& input) {
            input.network.report.emplace();
            if (id == 3) {
                recorder_->step(policy_, world_.rules(id), input, world_.now());
            }
        };
    }
    // Time stands still while a file is written.
    void run(std::chrono::milliseconds duration) {
        for (auto left = duration; left > 0ms; left -= 100ms) {
            world_.run(100ms);
            if (recorder_->is_saving()) {
                std::this_thread::sleep_for(200ms);
            }
        }
    }
    void set_cable(bool is_in) {
        world_.network.set_all_of(3, 3, is_in);
        world_.ports[3] =
            is_in ? notes::port_state::gateway_answers : notes::port_state::no_carrier;
    }
    std::string saved_close() {
        begin(config::service_rule::close);
        run(3s);
        set_cable(false);
        run(30s);
        return content_of(files("close").at(0));
    }
    void restart() {
        paths::path_policy fresh;
        fresh.resume(policy_.remembered(), {}, world_.now());
        policy_ = fresh;
        recorder_.emplace(log(), folder());
    }

  private:
    paths_sim::path_world world_{3};
    paths::path_policy policy_;
    std::optional<paths::path_recorder> recorder_;
};

TEST_F(recorded_node, writes_nothing_on_a_calm_day) {
    begin(config::service_rule::close);
    run(1h);
    EXPECT_FALSE(std::filesystem::exists(folder()));
    EXPECT_THAT(lines_with(""), IsEmpty());
}

TEST_F(recorded_node, saves_the_minute_before_a_close) {
    begin(config::service_rule::close);
    run(10min);
    set_cable(false);
    run(2min);
    ASSERT_THAT(files("close"), SizeIs(1));
    const auto result = replay_file(content_of(files("close")[0]));
    EXPECT_EQ(result.differing_steps, 0U) << verdict_of(result);
    EXPECT_THAT(result.notes, IsEmpty());
    EXPECT_GE(result.length, 60s);
    EXPECT_LE(result.length, 71s);
    EXPECT_THAT(result.reasons, Contains(HasSubstr("gate=closed case=unproven")));
    restart();
    run(10s);
    EXPECT_THAT(files("close"), SizeIs(1));
}

// The second mark lasts twice as long, which only the state at the file's begin tells.
TEST_F(recorded_node, replays_what_depends_on_earlier_minutes) {
    begin(config::service_rule::close);
    run(20s);
    for (const auto sound : {180s, 70s, 0s}) {
        set_cable(false);
        run(20s);
        set_cable(true);
        run(sound);
    }
    ASSERT_THAT(files("close"), SizeIs(3));
    const std::string last = content_of(files("close").back());
    const auto result = replay_file(last);
    EXPECT_EQ(result.differing_steps, 0U) << verdict_of(result);
    EXPECT_THAT(result.reasons, Contains(HasSubstr("cut_off=true")));

    const auto forgetful = replay_file(edited(last, "\"term_\"", "\"former_\""));
    EXPECT_THAT(forgetful.notes,
                ElementsAre("the file lacks state.blame_.term_, which has its default",
                            "this release lacks state.blame_.former_"));
    EXPECT_THAT(verdict_of(forgetful),
                HasSubstr("at 0.0 s, decision.blamed.is_cut_off was 1, and is now 0"));
    EXPECT_THAT(refusal_of(forgetful.renewed), HasSubstr("accepted: alike"));
}

TEST_F(recorded_node, logs_each_change_of_a_reason_once) {
    begin(config::service_rule::close);
    run(10s);
    log().set_level(spdlog::level::debug);
    run(10min);
    EXPECT_THAT(lines_with("paths: "), SizeIs(4));
    set_cable(false);
    run(10min);
    EXPECT_THAT(lines_with("gate=closed case=unproven"), SizeIs(2));
    EXPECT_LT(lines_with("paths: ").size(), 30U);
}

TEST_F(recorded_node, has_a_file_that_is_refused_if_cut_off_or_damaged_anywhere) {
    const std::string file = saved_close();
    for (std::size_t at = 0; at < file.size(); ++at) {
        ASSERT_THAT(refusal_of(file.substr(0, at)), HasSubstr("cut off")) << at;
        std::string damaged = file;
        damaged[at] ^= 0x10;
        ASSERT_THAT(refusal_of(damaged), HasSubstr(at < 40 ? "file" : "damaged")) << at;
    }
    EXPECT_THAT(refusal_of(file + "\n"), HasSubstr("damaged"));
    EXPECT_THAT(refusal_of("totem {\n"), HasSubstr("no file of saved decisions"));
    EXPECT_THAT(refusal_of("diskhb decisions 2 and more\n"), HasSubstr("has version 2"));
    EXPECT_THAT(refusal_of(edited(file, "path_policy", "new_policy")),
                HasSubstr("no policy \"new_policy\""));
    EXPECT_THAT(refusal_of(edited(file, R"("had_network_":"")", R"("had_network_":{"a":""})")),
                HasSubstr("state.had_network_ has another type"));
}

using recorded_relay = saving_test;

TEST_F(recorded_relay, is_saved_when_it_starts) {
    paths::decision_store store(log(), folder());
    traffic::relay_policy policy;
    traffic::relay_recorder recorder;
    const std::string interface = "eth0";
    for (auto now = 0ms; now < 10min; now += 100ms) {
        const bool is_cut = now >= 5min;
        if (now > 5min + 200ms) {
            recorder.take_offer(2, traffic::relay_offer::gateway, now);
        }
        recorder.step(policy, is_cut ? sensor::port_verdict::silent : sensor::port_verdict::works,
                      {2, 3}, now, {1, interface, store, log()});
    }
    finish(store, 0s);
    ASSERT_THAT(files("relay"), SizeIs(1));
    const auto result = replay_file(content_of(files("relay")[0]));
    EXPECT_EQ(result.differing_steps, 0U) << verdict_of(result);
    EXPECT_THAT(result.title, HasSubstr("node 1 starts the relay for eth0"));
    EXPECT_THAT(result.reasons,
                ElementsAre(HasSubstr("nic_not_lost"), HasSubstr("no_fitting_offer"),
                            HasSubstr("best_offer neighbour=2")));
}

// Returns the tape's file after 75 s. In a storm, all entries of all views change in each step.
std::string file_of_32_nodes(bool is_storm, std::size_t bytes_most) {
    std::minstd_rand random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
    config::path_rules rules{1, 22s, {{1, 1}}};
    paths::path_input input{true, true, {17}, {}};
    for (std::uint32_t id = 2; id <= 32; ++id) {
        rules.votes[id] = 1;
        input.peers.push_back(
            {.node_id = id, .silent_for = {}, .view = notes::path_view(), .up = 1});
        for (std::uint32_t other = 1; other < 32; ++other) {
            input.peers.back().view->entries.push_back({other < id ? other : other + 1, true});
        }
    }
    paths::path_policy policy;
    paths::step_tape tape(bytes_most);
    for (std::chrono::nanoseconds now = 0s; now < 75s; now += 100ms) {
        for (paths::peer_sight& peer : input.peers) {
            peer.silent_for = std::chrono::nanoseconds(random() % 100'000'000);
            for (notes::path_entry& entry : peer.view->entries) {
                if (is_storm) {
                    entry.loss_percent = static_cast<std::uint8_t>(random());
                    entry.faulty = static_cast<notes::link_set>(random());
                }
            }
        }
        tape.begin_step(policy, now);
        tape.end_step(rules, input, now, policy.step(rules, input, now));
    }
    return tape.file<paths::path_policy, paths::path_step>("32 nodes");
}

std::chrono::nanoseconds length_of(std::string_view bytes) {
    decision_file file(bytes);
    const auto first = file.take_step().at("now").get<std::int64_t>();
    return 74'900ms - std::chrono::nanoseconds(first);
}

TEST(tape_of_32_nodes, keeps_a_minute_even_in_a_storm) {
    const std::string calm = file_of_32_nodes(false, paths::path_recorder::bytes_most);
    EXPECT_LT(calm.size(), 400U << 10);
    EXPECT_GE(length_of(calm), 60s);
    EXPECT_GE(length_of(file_of_32_nodes(true, paths::path_recorder::bytes_most)), 60s);
}

TEST(tape_of_32_nodes, drops_its_oldest_steps_rather_than_grow) {
    const std::string file = file_of_32_nodes(true, 512U << 10);
    EXPECT_LT(file.size(), (512U + 32U) << 10);
    EXPECT_THAT(refusal_of(file), HasSubstr("accepted: alike"));
}

class stored_file : public testing::TestWithParam<std::string> {};

TEST_P(stored_file, replays_alike) {
    const auto result = replay_file(
        content_of(source_path("tests/sim/replay/stored/" + GetParam() + ".decisions")));
    EXPECT_EQ(result.differing_steps, 0U)
        << verdict_of(result) << testing::PrintToString(result.notes);
}

std::vector<std::string> stored_names() {
    std::vector<std::string> names;
    for (const auto& each :
         std::filesystem::directory_iterator(source_path("tests/sim/replay/stored"))) {
        names.push_back(each.path().stem());
    }
    std::ranges::sort(names);
    return names;
}

// A test's name has only letters, digits and underscores.
std::string test_name(const testing::TestParamInfo<std::string>& file) {
    std::string name = file.param;
    std::ranges::replace_if(name, [](unsigned char each) { return std::isalnum(each) == 0; }, '_');
    return name;
}

INSTANTIATE_TEST_SUITE_P(, stored_file, testing::ValuesIn(stored_names()), test_name);

}  // namespace diskhb::replay::replay_tests
