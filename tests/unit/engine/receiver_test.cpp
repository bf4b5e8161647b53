// SPDX-License-Identifier: BSD-3-Clause
// The receiver on a simulated volume: what it reads, when, and what it reports.
#include "engine/receiver.hpp"

#include <gmock/gmock.h>

#include "base/clock.hpp"
#include "unit/engine/receiver_fixture.hpp"

namespace diskhb::engine::receiver_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST_F(receiver_test, delivers_frames_of_all_peers_from_log_and_table) {
    meet();
    two_.clock_ns = three_.clock_ns = ring_.now_ns();
    two_.write_batch({"a", "b"});
    publish(two_, {"c"});
    publish(three_, {"d"});
    run(20 * ms);
    EXPECT_THAT(observer_.texts, testing::UnorderedElementsAre("2:a", "2:b", "2:c", "3:d"));
    EXPECT_EQ(count(counter::ring_reads), 1U);
}

class receiver_of_many_test : public receiver_test {
  protected:
    static constexpr format::slot_index slots = 40;

    static format::superblock large_superblock() {
        auto content = test::small_superblock("test", 256 * 1024);
        content.geometry = *format::make_geometry(4096, slots, 256 * 1024, 16 << 20);
        return content;
    }
    receiver_of_many_test() : receiver_test(large_superblock()) {
        std::vector<slotted_node> nodes;
        for (format::slot_index slot = 3; slot < slots; ++slot) {
            nodes.push_back({slot + 1U, slot});
            peers_.emplace_back(ring_.content(), slot, 100U + slot);
        }
        receiver_->set_peers(nodes);
        for (int beat = 0; beat < 4; ++beat) {
            for (auto& peer : peers_) {
                publish(peer);
            }
            run(25 * ms);
        }
    }
    // Each peer writes a frame of this size to its log. Returns how many arrive after each poll.
    std::vector<std::size_t> frames_per_poll(std::size_t size) {
        std::vector<std::string> sent;
        for (auto& peer : peers_) {
            const std::string text(size, static_cast<char>('A' + sent.size()));
            sent.push_back(std::to_string(sent.size() + 4) + ":" + text);
            peer.clock_ns = ring_.now_ns();
            peer.write_batch({text});
            publish(peer);
        }
        std::vector<std::size_t> counts;
        ring_.run_until(ring_.now_ns() + 50 * ms, [&](std::uint64_t now_ns) {
            const std::size_t before = observer_.texts.size();
            const std::uint64_t next_ns = receiver_->step(now_ns);
            counts.push_back(observer_.texts.size() - before);
            return next_ns;
        });
        EXPECT_TRUE(std::ranges::is_permutation(observer_.texts, sent));
        std::erase(counts, 0U);
        return counts;
    }

    std::vector<test::peer_log> peers_;
};

TEST_F(receiver_of_many_test, reads_31_short_logs_at_once) {
    EXPECT_THAT(frames_per_poll(5000), ElementsAre(31, 6));
}

TEST_F(receiver_of_many_test, reads_as_many_long_logs_as_its_buffer_holds) {
    EXPECT_THAT(frames_per_poll(60'000), ElementsAre(5, 5, 5, 5, 5, 5, 5, 2));
}

TEST_F(receiver_test, reads_the_table_of_all_nodes_with_one_read_at_the_idle_interval) {
    run(100 * ms);
    const auto reads = count(counter::table_reads);
    const auto bytes = count(counter::bytes_read);
    run(1000 * ms);
    EXPECT_NEAR(static_cast<double>(count(counter::table_reads) - reads), 100, 1);
    // Each read covers the superblock and the blocks of nodes 1-3. One read per second also covers
    // the unused slot.
    EXPECT_EQ(count(counter::bytes_read) - bytes,
              ((count(counter::table_reads) - reads) * 4 + 1) * 4096);
    EXPECT_EQ(queue_->writes, 0U);
}

// A thread always wakes about 100 us late, which is 1 % of the interval between reads. The number
// of reads must not fall by 1 % because of that.
TEST_F(receiver_test, keeps_its_idle_rate_though_it_always_wakes_late) {
    run(100 * ms);
    const auto reads = count(counter::table_reads);
    ring_.run_until(ring_.now_ns() + 10'000 * ms, [&](std::uint64_t now_ns) {
        const std::uint64_t next_ns = receiver_->step(now_ns);
        return next_ns == never_ns || next_ns <= now_ns ? next_ns : next_ns + 100 * us;
    });
    EXPECT_NEAR(static_cast<double>(count(counter::table_reads) - reads), 1000, 1);
}

TEST_F(receiver_test, polls_hot_after_frames_and_after_we_have_sent) {
    meet();
    run(100 * ms);
    const auto idle_reads = count(counter::table_reads);
    EXPECT_TRUE(receiver_->on_sent(log::work::any));   // the caller must wake the receiver
    EXPECT_FALSE(receiver_->on_sent(log::work::any));  // one wake is enough
    run(2 * ms);
    EXPECT_GE(count(counter::table_reads) - idle_reads, 8U);
}

TEST_F(receiver_test, records_acknowledgements_for_the_next_table_block) {
    meet();
    publish(two_, {"a", "b"});
    run(20 * ms);
    std::vector<format::acknowledgement> acks(ring_.content().geometry.slots);
    board_.take(acks);
    EXPECT_EQ(acks[1], (format::acknowledgement{200, 2, 1001, 5}));
    EXPECT_EQ(acks[2], (format::acknowledgement{300, 0, 1002, 4}));
    EXPECT_EQ(acks[0], format::acknowledgement{});
}

TEST_F(receiver_test, acknowledges_a_stream_without_waiting_for_the_beat) {
    meet();
    for (int batch = 0; batch < 8; ++batch) {
        ASSERT_FALSE(board_.wanted_by_ns() && batch < 4);
        two_.clock_ns = ring_.now_ns();
        two_.write_batch({std::string(20'000, 'x')});
        publish(two_);
        run(20 * ms);
    }
    EXPECT_TRUE(board_.wanted_by_ns());
}

TEST_F(receiver_test, tracks_which_peers_are_alive) {
    EXPECT_EQ(status(0).state, peer_state::unknown);
    meet();
    EXPECT_EQ(status(0).state, peer_state::alive);
    EXPECT_EQ(status(0).node_id, 2U);
    three_.state = format::node_state::stopped;
    publish(three_);
    for (int beat = 0; beat < 12; ++beat) {
        publish(three_);
        run(100 * ms);
    }
    EXPECT_EQ(status(0).state, peer_state::silent);
    EXPECT_GT(status(0).heard_ago.count(), 1'000'000'000);
    EXPECT_EQ(status(1).state, peer_state::stopped);
}

// A silent peer may still read our frames, so what it supports must not be forgotten.
TEST_F(receiver_test, knows_the_features_of_a_peer_that_has_fallen_silent) {
    EXPECT_EQ(receiver_->features_of(2), 0U);
    two_.statement = {.program_version = 1, .features = 5};
    meet();
    EXPECT_EQ(receiver_->features_of(2), 5U);
    EXPECT_EQ(receiver_->features_of(3), 0U) << "states no version";
    EXPECT_EQ(receiver_->features_of(9), 0U) << "is no peer";
    run(1200 * ms);
    EXPECT_EQ(status(0).state, peer_state::silent);
    EXPECT_EQ(receiver_->features_of(2), 5U);
}

TEST_F(receiver_test, allows_writes_while_its_reads_show_our_superblock) {
    const auto place = ring_.volume().place();
    EXPECT_FALSE(proof_.allows(place, 1, ring_.now_ns()));
    run(100 * ms);
    EXPECT_TRUE(proof_.allows(place, 100, ring_.now_ns()));
    EXPECT_FALSE(proof_.allows(place, 101, ring_.now_ns()));
    EXPECT_FALSE(proof_.allows({}, 1, ring_.now_ns()));
    EXPECT_FALSE(proof_.allows(place, 1, ring_.now_ns() + 11 * ms));
    // Blocks written during a read count towards the next limit, as the device may have read the
    // superblock before it wrote them.
    port_->set_hanging(true);
    run(15 * ms);
    proof_.on_write(60);
    port_->set_hanging(false);
    while (!proof_.allows(place, 1, ring_.now_ns())) {
        run(10 * us);
    }
    EXPECT_TRUE(proof_.allows(place, 40, ring_.now_ns()));
    EXPECT_FALSE(proof_.allows(place, 41, ring_.now_ns()));
}

TEST_F(receiver_test, abandons_a_device_with_foreign_contents) {
    meet();
    const std::vector<std::byte> other(1 << 20, std::byte{0x77});
    for (const bool is_formatted : {true, false}) {
        auto content = ring_.content();
        content.volume_uuid[0] ^= 0xff;
        std::vector<std::byte> block(content.geometry.block_bytes);
        format::encode_superblock(block, content, 0);
        ring_.replace(is_formatted ? block : other);
        run(20 * ms);
        ASSERT_TRUE(receiver_->lost());
        EXPECT_EQ(receiver_->loss().error, errc::volume_changed);
        EXPECT_TRUE(
            receiver_->loss().detail.contains(is_formatted ? "found uuid fe02" : "no superblock"))
            << receiver_->loss().detail;
        EXPECT_FALSE(proof_.allows(ring_.volume().place(), 1, ring_.now_ns()));
        receiver_->detach();
        ring_.put_back();
        attach();
        publish(two_);
        run(20 * ms);
        EXPECT_FALSE(receiver_->lost());
        EXPECT_EQ(status(0).state, peer_state::alive);
    }
    EXPECT_EQ(count(counter::volume_changes), 2U);
    EXPECT_EQ(count(counter::read_errors), 0U);
}

TEST_F(receiver_test, waits_for_a_hanging_read_when_it_stops_and_reads_no_more) {
    meet();
    port_->set_hanging(true);
    run(20 * ms);
    ASSERT_TRUE(receiver_->busy());
    receiver_->stop();
    run(100 * ms);
    ASSERT_TRUE(receiver_->busy());
    const auto reads = count(counter::table_reads);
    port_->set_hanging(false);
    run(100 * ms);
    EXPECT_FALSE(receiver_->busy());
    EXPECT_EQ(count(counter::table_reads), reads);
    queue_.reset();
    EXPECT_EQ(port_->misuses(), 0U);
}

TEST_F(receiver_test, reports_unseen_while_a_read_hangs_or_the_volume_is_unavailable) {
    meet();
    port_->set_hanging(true);
    run(500 * ms);
    EXPECT_EQ(status(0).state, peer_state::alive);
    run(700 * ms);
    EXPECT_EQ(status(0).state, peer_state::unseen);
    EXPECT_GT(receiver_->pending_ns(ring_.now_ns()), 1000 * ms);
    port_->set_hanging(false);
    publish(two_);
    run(20 * ms);
    EXPECT_EQ(status(0).state, peer_state::alive);

    port_->set_rate(test::sim_fault::read_error, 1);
    run(20 * ms);
    ASSERT_TRUE(receiver_->lost());
    EXPECT_EQ(count(counter::read_errors), 1U);
    receiver_->detach();
    run(1100 * ms);
    EXPECT_EQ(status(0).state, peer_state::unseen);
    EXPECT_EQ(status(1).state, peer_state::unseen);
    port_->set_all_rates(0);
    attach();
    publish(two_);
    run(20 * ms);
    EXPECT_EQ(status(0).state, peer_state::alive);
}

TEST_F(receiver_test, reads_again_after_eagain_unless_it_persists) {
    meet();
    port_->set_io_error(EAGAIN);
    port_->set_rate(test::sim_fault::read_error, 0.1);
    std::vector<std::string> sent;
    for (int round = 0; round < 50; ++round) {
        two_.clock_ns = ring_.now_ns();
        two_.write_batch({"log"});
        publish(two_, {"inline"});
        sent.insert(sent.end(), {"2:log", "2:inline"});
        run(30 * ms);
    }
    EXPECT_GT(port_->count(test::sim_fault::read_error), 3 * io_retries::retries_most);
    EXPECT_FALSE(receiver_->lost());
    EXPECT_EQ(observer_.texts, sent);
    port_->set_rate(test::sim_fault::read_error, 1);
    run(50 * ms);
    EXPECT_EQ(receiver_->loss().error.value(), EAGAIN);
}

TEST_F(receiver_test, excludes_failed_reads_from_the_volume_latency) {
    meet();
    port_->set_latency({5 * ms, 5 * ms});
    port_->set_rate(test::sim_fault::read_error, 1);
    run(20 * ms);
    ASSERT_TRUE(receiver_->lost());
    EXPECT_LT(receiver_->read_latency().most_ns(), 1 * ms);
}

TEST_F(receiver_test, drops_what_became_visible_after_a_long_stall_of_its_writer) {
    meet();
    two_.clock_ns = ring_.now_ns();
    two_.publish({"stalled"});
    two_.skip_sequences(1);
    run(10'000 * ms);
    two_.store(ring_.volume().bytes());
    run(20 * ms);
    EXPECT_THAT(observer_.texts, IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 1U);
    // In 10 s without a block, a clock can stop for 400 ms unnoticed, because clock rates may
    // differ. That is more than the TTL, so the first frame after the gap is dropped.
    publish(two_, {"first"});
    run(20 * ms);
    EXPECT_THAT(observer_.texts, IsEmpty());
    publish(two_, {"fresh"});
    run(20 * ms);
    EXPECT_THAT(observer_.texts, ElementsAre("2:fresh"));
}

TEST_F(receiver_test, delivers_nothing_that_came_while_we_were_frozen_longer_than_the_ttl) {
    meet();
    publish(two_, {"old"});
    ring_.clock().advance_to(ring_.now_ns() + 300 * ms);
    run(20 * ms);
    EXPECT_THAT(observer_.texts, IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 1U);
}

// Node 2 died while our clock was stopped, like that of a paused virtual machine. Its last block
// looks young by our clock and by its own. The block of node 3 in the same read shows the pause.
TEST_F(receiver_test, discards_a_whole_read_if_one_block_reveals_our_clock_standstill) {
    meet();
    publish(two_, {"a minute old"});
    three_.clock_ns = ring_.now_ns() + 60'000 * ms;
    three_.publish({"of any age"});
    three_.store(ring_.volume().bytes());
    three_.skip_sequences(1);
    run(10 * ms);
    EXPECT_THAT(observer_.texts, IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 2U);
    EXPECT_GT(watch_.floor_ns(), 0U);
    // New frames from live nodes are delivered again.
    for (int beat = 0; beat < 3; ++beat) {
        three_.clock_ns = ring_.now_ns() + 60'000 * ms;
        three_.publish({"new"});
        three_.store(ring_.volume().bytes());
        three_.skip_sequences(1);
        run(20 * ms);
    }
    EXPECT_THAT(observer_.texts, ElementsAre("3:new", "3:new"));
}

TEST_F(receiver_test, honours_a_clock_standstill_detected_on_another_volume) {
    meet();
    publish(two_, {"old"});
    watch_.on_testimony(5, ring_.now_ns() + ms);
    run(10 * ms);
    EXPECT_THAT(observer_.texts, IsEmpty());
}

TEST_F(receiver_test, delivers_nothing_from_before_a_volume_outage) {
    meet();
    port_->set_rate(test::sim_fault::read_error, 1);
    run(20 * ms);
    receiver_->detach();
    publish(two_, {"of any age"});
    port_->set_all_rates(0);
    attach();
    meet();
    publish(two_, {"new"});
    run(20 * ms);
    EXPECT_THAT(observer_.texts, ElementsAre("2:new"));
}

TEST_F(receiver_test, finds_its_slot_free_or_taken) {
    run(5 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::free);  // the slot was never written
    receiver_->joined_as(77);
    test::peer_log thief(ring_.content(), 0, 666);
    publish(thief);
    run(20 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::free);  // may be a block from before we joined
    publish(thief);
    run(20 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::taken);
    receiver_->joined_as(0);
    EXPECT_EQ(receiver_->slot(), slot_state::watching);
    run(980 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::watching);
    run(50 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::free);
}

TEST_F(receiver_test, restarts_the_slot_watch_after_a_volume_outage) {
    test::peer_log other(ring_.content(), 0, 666);
    publish(other);
    run(500 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::watching);
    while (receiver_->busy()) {
        ring_.clock().advance_to(ring_.volume().next_event_ns());
        receiver_->step(ring_.now_ns());
    }
    receiver_->detach();
    run(5000 * ms);
    attach();
    run(900 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::watching);
}

// A receiver that reads a replica. Our incarnation is 77, and we encoded beat 5 at the start.
class copy_receiver_test : public receiver_test {
  protected:
    copy_receiver_test() {
        beats_.begin(77);
        beats_.on_encoded(5, ring_.now_ns());
        auto options = options_with_ttl(2000 * ms);
        options.source = log::block_source::copy;
        options.read_deadline_ns = 50 * ms;
        options.beats = &beats_;
        receiver_ = std::make_unique<receiver>(options, board_, counts_, observer_);
        receiver_->joined_as(77);
        for (auto* peer : {&two_, &three_}) {
            peer->acknowledged = {77, 0, 0, 5};
        }
        attach();
    }
    void send(std::uint64_t end_sequence) {
        receiver_->on_announced(end_sequence, ring_.now_ns(), slot_set().set(1));
    }
    log::beat_log beats_;
};

TEST_F(copy_receiver_test, examines_only_the_slots_of_its_peers) {
    run(100 * ms);
    const auto reads = count(counter::table_reads);
    const auto bytes = count(counter::bytes_read);
    run(1000 * ms);
    EXPECT_EQ(count(counter::bytes_read) - bytes,
              (count(counter::table_reads) - reads) * 2 * 4096);  // table blocks of nodes 2 and 3
    test::peer_log thief(ring_.content(), 0, 666);
    for (int beat = 0; beat < 3; ++beat) {
        publish(thief);
        run(20 * ms);
    }
    EXPECT_EQ(receiver_->slot(), slot_state::watching);
}

TEST_F(copy_receiver_test, requests_immediate_acknowledgement_only_for_frames) {
    meet();
    EXPECT_FALSE(board_.wanted_by_ns());
    publish(two_, {"a"});
    run(20 * ms);
    EXPECT_THAT(observer_.texts, ElementsAre("2:a"));
    ASSERT_TRUE(board_.wanted_by_ns());
    std::vector<format::acknowledgement> acks(ring_.content().geometry.slots);
    board_.take(acks);
    EXPECT_EQ(acks[1], (format::acknowledgement{200, 1, 1001, two_.beat}));
    publish(two_);
    run(20 * ms);
    EXPECT_FALSE(board_.wanted_by_ns());
}

TEST_F(copy_receiver_test, counts_the_backlog_only_of_other_peers_that_still_read) {
    meet();
    two_.acknowledged = {77, 9, 0, 6};
    three_.acknowledged = {77, 4, 0, 6};
    publish(two_);
    publish(three_);
    run(20 * ms);
    EXPECT_EQ(receiver_->unread_beside(2, 10, ring_.now_ns()), 6U);
    EXPECT_EQ(receiver_->unread_beside(3, 10, ring_.now_ns()), 1U);
    for (int beat = 0; beat < 6; ++beat) {
        publish(three_);  // it writes, but reads nothing new
        run(100 * ms);
    }
    EXPECT_EQ(receiver_->unread_beside(2, 10, ring_.now_ns()), std::nullopt);
}

TEST_F(copy_receiver_test, reports_which_peers_hear_us_and_their_lag) {
    meet();
    EXPECT_TRUE(status(0).hears_us);
    EXPECT_EQ(status(0).state, peer_state::alive);
    send(1);
    run(30 * ms);
    two_.acknowledged = {77, 1, 0, 6};
    publish(two_);
    run(20 * ms);
    EXPECT_NEAR(static_cast<double>(status(0).lag_most.count()), 35e6, 6e6);
    EXPECT_EQ(status(0).deadline_breaches, 0U);
    send(2);
    run(60 * ms);
    EXPECT_EQ(status(0).state, peer_state::late);
    EXPECT_EQ(status(0).deadline_breaches, 1U);
    EXPECT_EQ(status(1).state, peer_state::alive);  // the write was not for this peer
    two_.acknowledged = {77, 2, 0, 7};
    publish(two_);
    send(3);
    run(20 * ms);
    two_.acknowledged = {77, 3, 0, 8};
    publish(two_);
    run(20 * ms);
    EXPECT_EQ(status(0).state, peer_state::alive);
    // The peer is alive but keeps acknowledging the same beat, so our writes no longer reach it.
    for (int beat = 0; beat < 12; ++beat) {
        publish(two_);
        run(100 * ms);
    }
    EXPECT_EQ(status(0).state, peer_state::alive);
    EXPECT_TRUE(status(0).acknowledges_us);
    EXPECT_FALSE(status(0).hears_us);
}

}  // namespace
}  // namespace diskhb::engine::receiver_tests
