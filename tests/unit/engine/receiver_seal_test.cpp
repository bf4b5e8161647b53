// SPDX-License-Identifier: BSD-3-Clause
// What a receiver makes of replays in its own slot, and what it tells its observer of unproven
// peers.
#include "support/sealed_volume.hpp"
#include "unit/engine/receiver_fixture.hpp"

namespace diskhb::engine {
namespace {

class sealed_receiver : public receiver_test {
  protected:
    static constexpr std::uint64_t ours = 77;

    sealed_receiver() : receiver_test(test::sealed(test::small_superblock("test", 256 << 10))) {
        auto options = options_with_ttl(200 * ms);
        options.key = ring_.content().key;
        options.beats = &beats_;
        receiver_ = std::make_unique<receiver>(options, board_, counts_, observer_);
        attach();
    }
    void join() {
        run(5 * ms);
        receiver_->joined_as(ours);
        beats_.begin(ours);
    }
    void prove_two() {
        beats_.on_encoded(1, ring_.now_ns());
        two_.acknowledged = {ours, 0, 0, 1};
        meet();
    }
    // The writer in our slot writes a few blocks that acknowledge this beat of node 2.
    void write_in_our_slot(std::uint64_t beat) {
        same_slot_.acknowledged_slot = 1;
        same_slot_.acknowledged = {200, 0, 0, beat};
        for (int block = 0; block < 4; ++block) {
            publish(same_slot_);
            run(20 * ms);
        }
    }
    format::acknowledgement ours_of_two() {
        std::vector<format::acknowledgement> all(ring_.content().geometry.slots);
        board_.take(all);
        return all[1];
    }

    log::beat_log beats_;
    test::peer_log same_slot_{ring_.content(), 0, 666};
};

TEST_F(sealed_receiver, watches_its_slot_in_spite_of_a_farewell) {
    same_slot_.state = format::node_state::stopped;
    publish(same_slot_);
    run(980 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::watching);
    run(50 * ms);
    EXPECT_EQ(receiver_->slot(), slot_state::free);
}

TEST_F(sealed_receiver, yields_its_slot_to_a_twin_but_not_to_a_recording) {
    join();
    meet();
    const std::uint64_t unproven = two_.beat;
    write_in_our_slot(unproven);
    EXPECT_EQ(receiver_->slot(), slot_state::free);
    prove_two();
    write_in_our_slot(unproven);
    EXPECT_EQ(receiver_->slot(), slot_state::free);
    write_in_our_slot(unproven + 1);
    EXPECT_EQ(receiver_->slot(), slot_state::taken);
}

TEST_F(sealed_receiver, keeps_unproven_incarnations_from_the_messages) {
    join();
    meet();
    EXPECT_EQ(status(0).state, peer_state::alive);
    EXPECT_EQ(observer_.blocks, 0);
    EXPECT_EQ(ours_of_two(), (format::acknowledgement{200, 0, 0, two_.beat}));
    prove_two();
    EXPECT_EQ(observer_.blocks, 3);
    EXPECT_EQ(ours_of_two().message_sequence, 1001U);
}

}  // namespace
}  // namespace diskhb::engine
