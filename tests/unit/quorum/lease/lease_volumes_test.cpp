// SPDX-License-Identifier: BSD-3-Clause
// How a lease reacts to nodes that use other quorum volumes: it writes nothing, or withdraws its
// vote.
#include <gtest/gtest.h>

#include <array>
#include <optional>
#include <utility>

#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd::lease_volumes_tests {
namespace {

using format::quorum_block;
using format::quorum_state;
using format::uuid;
using format::volume_set;
using format::vote_state;
using reason = volume_objection::reason;

constexpr std::uint64_t ms = 1'000'000;
constexpr slot_index slots = 2;
constexpr uuid our_volume{1}, their_volume{2};
constexpr membership_id ring{1, 10};

volume_set on(const uuid& volume) {
    volume_set stated;
    stated.phase = format::volume_set_phase::stable;
    stated.mode = 1;
    stated.count = 1;
    stated.uuids[0] = volume;
    stated.digest = volume_digest(mode::last_man_standing, std::array<uuid, 1>{volume});
    return stated;
}

// Node 1 with one in-memory volume, to which node 2 may write blocks as well.
class lease_volumes : public testing::Test {
  protected:
    lease_volumes() {
        lease_options options;
        options.node_id = options.slot + 1U;
        options.slots = slots;
        options.incarnation = 1000;
        options.times = times_;
        options.how = mode::last_man_standing;
        lease_.emplace(options);
        slot_set members;
        members.set(0);
        members.set(1);
        step(ring_has_changed{ring, members, false});
    }

    void write_as_node_2(const volume_set& volumes, quorum_state state = quorum_state::running) {
        auto& block = blocks_[1].emplace(blocks_[1].value_or(quorum_block{}));
        ++block.sequence;
        block.node_id = 2;
        block.incarnation = 7;
        block.state = state;
        block.linger_ms = 13000;
        block.volumes = volumes;
        block.joined = lease_->block().joined;
    }
    void count_devices(std::initializer_list<slot_index> with_device) {
        slot_set set;
        for (const slot_index slot : with_device) {
            set.set(slot);
        }
        step(devices_were_counted{ring, set});
    }
    // Every 5 ms, all I/O completes, and votequorum accepts the vote that the lease has decided on.
    // If `node_2` is set, node 2 writes a block with this volume set every 500 ms.
    void run(milliseconds duration, const std::optional<volume_set>& node_2 = std::nullopt) {
        for (int passed = 0; passed < duration.count(); passed += 5) {
            now_ns_ += 5 * ms;
            if (node_2 && passed % 500 == 0) {
                write_as_node_2(*node_2);
            }
            if (std::exchange(is_writing_, false)) {
                blocks_[0] = lease_->block();
                ++blocks_written_;
                step(volume_was_written{0, true});
            } else if (std::exchange(is_reading_, false)) {
                step(volume_was_read{0, now_ns_ - 5 * ms, table(), our_volume});
            } else {
                step(time_has_passed{});
            }
            if (lease_->vote().vote != vote_state::undecided) {
                step(poll_was_accepted{lease_->vote().generation});
            }
        }
    }
    bool votes() const { return lease_->vote().vote == vote_state::yes; }

    std::optional<lease> lease_;
    unsigned blocks_written_ = 0;
    bool must_end_ = false;

  private:
    void step(const lease_input& input) {
        const lease_actions& actions = lease_->step(input, now_ns_);
        is_writing_ = is_writing_ || !actions.writes.empty();
        is_reading_ = is_reading_ || !actions.reads.empty();
        must_end_ = must_end_ || actions.must_end;
    }
    std::span<const sighting> table() {
        for (slot_index slot = 0; slot < slots; ++slot) {
            const auto& block = blocks_[slot];
            table_[slot] = block ? sighting{sighting::kind::intact,
                                            {block->incarnation, block->sequence},
                                            &*block}
                                 : sighting{};
        }
        return table_;
    }

    timings times_ = complete(timings{});
    std::array<std::optional<quorum_block>, slots> blocks_;
    std::uint64_t now_ns_ = 1000 * ms;
    bool is_writing_ = false, is_reading_ = false;
    std::array<sighting, slots> table_;
};

TEST_F(lease_volumes, advertises_the_volumes_that_its_votes_depend_on) {
    count_devices({0});
    run(milliseconds(20000));
    EXPECT_TRUE(votes());
    EXPECT_EQ(lease_->block().volumes, on(our_volume));
    EXPECT_EQ(lease_->block().statement.digest, on(our_volume).digest);
}

TEST_F(lease_volumes, writes_nothing_while_a_live_node_has_different_volumes) {
    run(milliseconds(20000), on(their_volume));
    EXPECT_TRUE(must_end_);
    EXPECT_EQ(blocks_written_, 0U);
    EXPECT_FALSE(votes());
}

TEST_F(lease_volumes, withdraws_its_vote_when_a_node_with_different_volumes_appears) {
    count_devices({0});
    run(milliseconds(20000));
    ASSERT_TRUE(votes());
    run(milliseconds(500), on(their_volume));
    EXPECT_FALSE(votes());
    EXPECT_EQ(lease_->volumes().objection(), (volume_objection{reason::other_volumes, 1}));
    run(milliseconds(60000));
    EXPECT_FALSE(votes());
    EXPECT_FALSE(must_end_);
    // Node 2 stops, so node 1 may vote again.
    write_as_node_2(on(their_volume), quorum_state::stopped);
    run(milliseconds(20000));
    EXPECT_TRUE(votes());
}

// The nodes have no volume in common, so node 1 never sees a block of node 2.
TEST_F(lease_volumes, does_not_vote_while_another_quorum_device_is_unseen) {
    count_devices({0, 1});
    run(milliseconds(20000));
    EXPECT_FALSE(votes());
    EXPECT_TRUE(must_end_);
}

TEST_F(lease_volumes, does_not_vote_before_the_devices_were_counted) {
    run(milliseconds(60000));
    EXPECT_FALSE(votes());
    EXPECT_FALSE(must_end_);
    count_devices({0});
    run(milliseconds(10000));
    EXPECT_TRUE(votes());
}

TEST_F(lease_volumes, votes_if_peers_advertise_the_same_volumes_or_none) {
    count_devices({0, 1});
    run(milliseconds(20000), volume_set{});
    EXPECT_TRUE(votes());
    run(milliseconds(20000), on(our_volume));
    EXPECT_TRUE(votes());
}

}  // namespace
}  // namespace diskhb::quorumd::lease_volumes_tests
