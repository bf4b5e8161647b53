// SPDX-License-Identifier: BSD-3-Clause
// A change from the volume /s to /t, as node 1 sees it.
#include "plugin/quorum/commands/volume_change.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "diskhb/error.hpp"

namespace diskhb::cli::volume_change_tests {
namespace {

using testing::AllOf;
using testing::HasSubstr;
constexpr auto finish = quorumd::change_end::finish;
constexpr auto take_back = quorumd::change_end::take_back;

class volume_change : public testing::Test {
  protected:
    void here(const char* phase, const char* in_force, const std::string& to_come = "") {
        status_.node = 1;
        auto& stated = status_.volume_set.emplace();
        stated.phase = phase;
        stated.generation = 1;
        stated.digest = in_force;
        status_.volumes.clear();
        add_volume(in_force, "in force");
        if (!to_come.empty()) {
            add_volume(to_come, "new");
        }
    }
    void node_two(const char* phase, const char* digest, std::uint64_t generation,
                  const char* state = "running") {
        status_.nodes.resize(1);
        status_.nodes[0].node = 2;
        status_.nodes[0].state = state;
        status_.nodes[0].volume_set = {"same", phase, generation, digest};
    }
    template <class Call>
    static std::string outcome(const Call& call) {
        try {
            return call();
        } catch (const setup_error& error) {
            EXPECT_EQ(error.exit_code(), exit_unsafe);
            return std::string("refused: ") + error.what();
        }
    }
    std::string meant(quorumd::change_end end) const {
        return outcome([&] { return *quorumd::volumes_meant(end, status_, file_).begin(); });
    }
    std::string waits(quorumd::change_end end, const std::string& volume) const {
        return outcome([&] { return quorumd::wait_to_end(end, status_, {volume}); });
    }
    static auto refused(const char* why, const std::string& in_force) {
        return AllOf(HasSubstr("refused: "), HasSubstr(why), HasSubstr("in force: " + in_force));
    }

    control::quorum_daemon_status status_;
    quorumd::quorum_volume_keys file_{"x.toml", {"/s"}, {"/t"}, {}};

  private:
    void add_volume(const std::string& path, const char* set) {
        auto& volume = status_.volumes.emplace_back();
        volume.path = path;
        volume.set = set;
        volume.state = "ok";
    }
};

TEST_F(volume_change, in_progress_ends_either_way_even_without_the_file) {
    here("joint", "/s", "/t");
    EXPECT_EQ(meant(finish), "/t");
    EXPECT_EQ(meant(take_back), "/s");
    file_ = {{}, {}, {}, "x.toml: No such file"};
    EXPECT_EQ(meant(finish), "/t");
    EXPECT_EQ(meant(take_back), "/s");
}

TEST_F(volume_change, keeps_a_volume_that_is_in_both_sets) {
    here("joint", "/s", "/t");
    status_.volumes[0].set = "both";
    file_.new_volumes = {"/t", "/s"};
    EXPECT_EQ(quorumd::volumes_meant(finish, status_, file_), (quorumd::path_set{"/s", "/t"}));
    EXPECT_EQ(quorumd::volumes_meant(take_back, status_, file_), quorumd::path_set{"/s"});
}

TEST_F(volume_change, that_has_ended_can_only_be_ended_the_same_way_again) {
    here("stable", "/s");
    EXPECT_EQ(meant(take_back), "/s");
    EXPECT_THAT(meant(finish), refused("'new_volumes' in x.toml is /t", "/s"));
    here("stable", "/t");
    EXPECT_EQ(meant(finish), "/t");
    EXPECT_THAT(meant(take_back), refused("'volumes' in x.toml is /s", "/t"));
    file_ = {"x.toml", {"/t"}, {}, {}};
    EXPECT_EQ(meant(finish), "/t");
    file_ = {{}, {}, {}, "x.toml: No such file"};
    EXPECT_THAT(meant(finish), refused("x.toml: No such file", "/t"));
}

TEST_F(volume_change, does_not_end_with_other_volumes_than_the_file_names) {
    here("joint", "/t", "/u");
    EXPECT_THAT(meant(finish), refused("would keep /u", "/t"));
    EXPECT_THAT(meant(take_back), refused("would keep /t", "/t"));
}

TEST_F(volume_change, that_has_not_begun_cannot_be_finished) {
    here("stable", "/s", "/t");
    status_.volumes[1].state = "lost";
    EXPECT_THAT(meant(finish), refused("volume /t is lost", "/s"));
    EXPECT_EQ(meant(take_back), "/s");
}

TEST_F(volume_change, that_ends_the_other_way_meanwhile_is_refused) {
    here("leaving", "/s", "/t");
    EXPECT_THAT(waits(finish, "/t"), HasSubstr("has not yet written"));
    here("stable", "/s");
    EXPECT_THAT(waits(finish, "/t"), refused("was taken back meanwhile", "/s"));
}

TEST_F(volume_change, waits_for_live_nodes_that_follow) {
    here("stable", "/t");
    node_two("joint", "/s", 0);
    EXPECT_EQ(waits(finish, "/t"), "node 2 must stop using the other volumes");
    node_two("leaving", "/t", 1, "starting");
    EXPECT_EQ(waits(finish, "/t"), "node 2 must stop using the other volumes");
    EXPECT_EQ(quorumd::wait_to_begin(status_, file_), "node 2 must stop using the other volumes");
    node_two("stable", "/t", 1);
    EXPECT_EQ(waits(finish, "/t"), "");
}

TEST_F(volume_change, is_refused_beside_a_live_node_that_does_not_follow) {
    here("stable", "/s");
    node_two("joint", "/s", 1);
    EXPECT_THAT(waits(take_back, "/s"), refused("in progress on node 2 but not", "/s"));
    node_two("stable", "/t", 1);
    EXPECT_THAT(waits(take_back, "/s"), refused("node 2 uses other volumes", "/s"));
}

TEST_F(volume_change, ignores_nodes_that_are_down_or_state_nothing) {
    for (const char* state : {"silent", "stopped", "unknown"}) {
        node_two("stable", "/s", 0, state);
        here("joint", "/s", "/t");
        EXPECT_THAT(quorumd::next_after_begin(status_, file_), HasSubstr("volumes finish"));
        here("stable", "/t");
        EXPECT_EQ(waits(finish, "/t"), "");
    }
    node_two("not stated", "", 0);
    EXPECT_EQ(waits(finish, "/t"), "");
}

}  // namespace
}  // namespace diskhb::cli::volume_change_tests
