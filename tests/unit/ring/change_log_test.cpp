// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/change_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace diskhb::daemon::change_log_tests {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::IsEmpty;

class change_log_test : public testing::Test {
  protected:
    change_log_test() {
        config_.interface = "dhb0";
        config_.volume = "/dev/x";
        config_.peers = {{2, "n2", {}}, {3, "", {}}};
        now_.state = ring_state::running;
        now_.cluster_name = "tide";
        now_.peers.resize(2);
        now_.peers[0].node_id = 2;
        now_.peers[1].node_id = 3;
    }
    std::vector<std::string> look(std::chrono::nanoseconds passed = 100ms) {
        clock_ += passed;
        std::vector<std::string> texts;
        for (const auto& line : log_.observe(now_, clock_)) {
            texts.push_back(line.text);
        }
        return texts;
    }
    std::vector<std::string> look_for_ids(std::chrono::nanoseconds passed = 100ms) {
        clock_ += passed;
        std::vector<std::string> ids;
        for (const auto& line : log_.observe(now_, clock_)) {
            ids.emplace_back(line.message_id);
        }
        return ids;
    }
    std::uint64_t& count(counter which) { return now_.counters[static_cast<std::size_t>(which)]; }

    ringd::ring_config config_;
    statistics now_;
    std::chrono::nanoseconds clock_ = 100s;
    ringd::change_log log_{config_};
};

TEST_F(change_log_test, logs_each_change_of_the_ring_once) {
    now_.state = ring_state::waiting_for_volume;
    now_.ring_error = "/dev/x: No such file or directory";
    EXPECT_THAT(look(), testing::ElementsAre(
                            "ring dhb0: waiting for volume /dev/x: No such file or directory"));
    EXPECT_THAT(look(), IsEmpty());
    now_.state = ring_state::running;
    now_.ring_error.clear();
    EXPECT_THAT(look().at(0), HasSubstr("running on /dev/x (cluster tide"));
    EXPECT_THAT(look(), IsEmpty());
    now_.state = ring_state::volume_lost;
    EXPECT_THAT(look().at(0), HasSubstr("lost its volume"));
}

TEST_F(change_log_test, logs_a_new_reason_in_the_same_state) {
    now_.state = ring_state::refused;
    now_.ring_error = "of another cluster";
    look();
    now_.ring_error = "slot in use";
    EXPECT_THAT(look().at(0), HasSubstr("slot in use"));
}

TEST_F(change_log_test, logs_each_change_of_a_peer_by_its_name) {
    look();
    now_.peers[0].state = peer_state::alive;
    EXPECT_THAT(look(), testing::ElementsAre("ring dhb0: node 2 (n2) is alive"));
    now_.peers[1].state = peer_state::alive;
    EXPECT_THAT(look(), testing::ElementsAre("ring dhb0: node 3 is alive"));
    now_.peers[0].state = peer_state::silent;
    now_.peers[0].heard_ago = 1500ms;
    EXPECT_THAT(look(),
                testing::ElementsAre("ring dhb0: node 2 (n2) is silent: no beat for 1.5 s"));
    EXPECT_THAT(look(), IsEmpty());
    now_.peers[0].state = peer_state::stopped;
    EXPECT_THAT(look().at(0), HasSubstr("has stopped"));
}

TEST_F(change_log_test, logs_no_peer_changes_while_the_volume_is_lost) {
    now_.peers[0].state = peer_state::alive;
    look();
    now_.peers[0].state = peer_state::unseen;
    EXPECT_THAT(look(), IsEmpty());
    now_.peers[0].state = peer_state::alive;
    EXPECT_THAT(look(), IsEmpty());
}

TEST_F(change_log_test, logs_when_the_volume_stops_answering_and_when_it_answers_again) {
    look();
    now_.io_pending = 1200ms;
    EXPECT_THAT(look().at(0), HasSubstr("/dev/x has not responded for 1.2 s"));
    now_.io_pending = 5s;
    EXPECT_THAT(look(3800ms), IsEmpty());
    now_.io_pending = 0ms;
    EXPECT_THAT(look(0ms).at(0), HasSubstr("is responding again after 5.0 s"));
}

TEST_F(change_log_test, does_not_log_a_volume_as_answering_after_failed_io) {
    look();
    now_.io_pending = 1200ms;
    look();
    now_.io_pending = 0ms;
    now_.state = ring_state::volume_lost;
    now_.ring_error = "/dev/x: reading failed: Input/output error";
    EXPECT_THAT(look(4s),
                testing::ElementsAre(HasSubstr("lost its volume /dev/x; retrying: reading failed"),
                                     HasSubstr("did not respond for 5.2 s and then failed")));
    // Now only one of several requests fails, so the ring keeps running.
    now_.state = ring_state::running;
    now_.ring_error.clear();
    look();
    now_.io_pending = 1200ms;
    look();
    now_.io_pending = 0ms;
    ++count(counter::write_errors);
    EXPECT_THAT(look().at(0), HasSubstr("and then failed"));
}

TEST_F(change_log_test, blames_no_peer_while_its_own_io_hangs) {
    config_.engine.read_deadline = 100ms;
    now_.peers[0].state = peer_state::alive;
    now_.peers[0].hears_us = true;
    look();
    now_.io_pending = 60ms;
    now_.peers[0].state = peer_state::late;
    now_.peers[0].hears_us = false;
    EXPECT_THAT(look(), IsEmpty());
    now_.io_pending = 1500ms;
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("volume /dev/x has not responded")));
    now_.io_pending = 0ms;
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("is responding again")));
    EXPECT_THAT(look(500ms), IsEmpty());
    // The peer has had time to catch up but is still late.
    EXPECT_THAT(look(600ms), testing::ElementsAre(HasSubstr("is late"),
                                                  HasSubstr("no longer reads this node's writes")));
}

TEST_F(change_log_test, blames_no_peer_while_its_own_writes_fail) {
    now_.peers[0].state = peer_state::alive;
    now_.peers[0].hears_us = true;
    look();
    now_.state = ring_state::volume_lost;
    now_.ring_error = "/dev/x: writing failed: Read-only file system";
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("Read-only")));
    now_.peers[0].hears_us = false;
    EXPECT_THAT(look(5s), IsEmpty());
    now_.state = ring_state::running;
    now_.ring_error.clear();
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("running")));
    now_.peers[0].hears_us = true;
    EXPECT_THAT(look(5s), IsEmpty());
}

TEST_F(change_log_test, logs_the_cause_before_the_losses) {
    look();
    count(counter::write_errors) = 1;  // counted before the state changes
    EXPECT_THAT(look(), IsEmpty());
    EXPECT_THAT(look(500ms), IsEmpty());  // a busy machine
    now_.state = ring_state::volume_lost;
    now_.ring_error = "/dev/x: writing failed: Read-only file system";
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("Read-only"), HasSubstr("write_errors +1")));
}

TEST_F(change_log_test, logs_failed_io_that_goes_on_while_the_ring_runs) {
    look();
    ++count(counter::read_errors);
    EXPECT_THAT(look(), IsEmpty());
    ++count(counter::read_errors);
    EXPECT_THAT(look(1s), testing::ElementsAre("ring dhb0: read_errors +2"));
}

TEST_F(change_log_test, logs_that_the_machine_was_restored) {
    look();
    count(counter::machine_restores) = 1;
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("restored to an earlier state")));
    EXPECT_THAT(look(), IsEmpty());
}

TEST_F(change_log_test, summarises_losses_instead_of_logging_each) {
    look();
    count(counter::lost_lapped) = 3;
    EXPECT_THAT(look(), testing::ElementsAre("ring dhb0: lost_lapped +3"));
    for (int round = 0; round < 50; ++round) {
        count(counter::lost_lapped) += 1;
        count(counter::read_errors) += 1;
        EXPECT_THAT(look(), IsEmpty());
    }
    EXPECT_THAT(look(10s), testing::ElementsAre("ring dhb0: lost_lapped +50, read_errors +50"));
    EXPECT_THAT(look(10s), IsEmpty());
}

TEST_F(change_log_test, does_not_log_blocks_torn_by_a_concurrent_write) {
    look();
    count(counter::rejected_torn) = 100;
    count(counter::rejected_empty_block) = 100;
    count(counter::dropped_not_joined) = 100;
    EXPECT_THAT(look(20s), IsEmpty());
}

TEST_F(change_log_test, summarises_a_ring_for_systemd) {
    now_.peers[0].state = peer_state::alive;
    EXPECT_EQ(ringd::summary(config_, now_), "dhb0 running, 1 of 2 peers alive");
    now_.io_pending = 32s;
    EXPECT_EQ(ringd::summary(config_, now_), "dhb0 is getting no response from its volume");
}

TEST_F(change_log_test, logs_when_a_peer_becomes_late_and_when_it_recovers) {
    config_.engine.read_deadline = 40ms;
    look();
    now_.peers[0].state = peer_state::alive;
    EXPECT_THAT(look(), testing::ElementsAre("ring dhb0: node 2 (n2) is alive"));
    now_.peers[0].state = peer_state::late;
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr(
                            "node 2 (n2) is late: it reads this node's writes more than 40 ms")));
    EXPECT_THAT(look(), IsEmpty());
    now_.peers[0].state = peer_state::alive;
    EXPECT_THAT(look(), IsEmpty());
    EXPECT_THAT(look(1s),
                testing::ElementsAre("ring dhb0: node 2 (n2) is meeting the read deadline again"));
    EXPECT_THAT(look(1s), IsEmpty());
}

TEST_F(change_log_test, logs_a_lag_around_the_deadline_once) {
    config_.engine.read_deadline = 40ms;
    now_.peers[0].state = peer_state::alive;
    look();
    now_.peers[0].state = peer_state::late;
    EXPECT_THAT(look(), testing::SizeIs(1));
    for (int crossing = 0; crossing < 50; ++crossing) {
        now_.peers[0].state = peer_state::alive;
        EXPECT_THAT(look(), IsEmpty());
        EXPECT_THAT(look(800ms), IsEmpty());
        now_.peers[0].state = peer_state::late;
        EXPECT_THAT(look(), IsEmpty());
    }
    now_.peers[0].state = peer_state::silent;
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("is silent")));
}

TEST_F(change_log_test, logs_when_a_live_peer_stops_reading_us) {
    look();
    now_.peers[0].state = peer_state::alive;
    EXPECT_THAT(look(), testing::SizeIs(1));
    now_.peers[0].hears_us = true;
    EXPECT_THAT(look(),
                testing::ElementsAre("ring dhb0: node 2 (n2) is reading this node's writes"));
    now_.peers[0].hears_us = false;
    EXPECT_THAT(look(), testing::ElementsAre(
                            HasSubstr("is alive, but no longer reads this node's writes")));
    EXPECT_THAT(look(), IsEmpty());
    now_.peers[0].state = peer_state::silent;
    EXPECT_THAT(look(), testing::SizeIs(1));
}

TEST_F(change_log_test, logs_each_change_of_a_receive_volume) {
    look();
    receive_area_status area;
    area.volume = "/dev/copy";
    area.nodes = {3, 4};
    area.error = "/dev/copy: No such file or directory";
    now_.receive_areas.push_back(area);
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("receive volume /dev/copy (nodes 3, 4): "
                                                       "waiting_for_volume: /dev/copy: No such")));
    EXPECT_THAT(look(), IsEmpty());
    // The engine also reports a receive volume's error as the ring's error. The log must not
    // contain the error twice.
    now_.ring_error = area.error;
    EXPECT_THAT(look(), IsEmpty());
    now_.ring_error.clear();
    now_.receive_areas[0].state = ring_state::running;
    now_.receive_areas[0].error.clear();
    EXPECT_THAT(look(), testing::ElementsAre(HasSubstr("(nodes 3, 4): running")));
}

TEST_F(change_log_test, gives_each_state_of_the_ring_its_message_id) {
    for (const auto& [state, id] :
         {std::pair(ring_state::waiting_for_volume, daemon::message_id::ring_waiting),
          std::pair(ring_state::running, daemon::message_id::ring_running),
          std::pair(ring_state::volume_lost, daemon::message_id::volume_lost),
          std::pair(ring_state::refused, daemon::message_id::volume_refused)}) {
        now_.state = state;
        EXPECT_THAT(look_for_ids(), testing::ElementsAre(id));
    }
    now_.state = ring_state::running;
    look();
    now_.io_pending = 2s;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::volume_silent));
    now_.io_pending = 0ms;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::volume_answers));
    count(counter::lost_gap) = 1;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::frames_lost));
    now_.receive_areas.emplace_back();
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::receive_volume));
}

TEST_F(change_log_test, gives_each_state_of_a_peer_its_message_id) {
    look();
    auto& peer = now_.peers[0];
    peer.state = peer_state::alive;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::peer_alive));
    peer.hears_us = true;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::peer_reads));
    peer.state = peer_state::late;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::peer_late));
    peer.state = peer_state::alive;
    EXPECT_THAT(look_for_ids(), IsEmpty());
    EXPECT_THAT(look_for_ids(1s), testing::ElementsAre(daemon::message_id::peer_in_time));
    peer.hears_us = false;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::peer_does_not_read));
    peer.state = peer_state::silent;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::peer_silent));
    peer.state = peer_state::stopped;
    EXPECT_THAT(look_for_ids(), testing::ElementsAre(daemon::message_id::peer_stopped));
}

}  // namespace
}  // namespace diskhb::daemon::change_log_tests
