// SPDX-License-Identifier: BSD-3-Clause
// The window that limits how many pieces of messages a sender has in flight to one peer.
#include "engine/message_window.hpp"

#include <gtest/gtest.h>

namespace diskhb::engine::message_window_tests {
namespace {

format::acknowledgement ack(std::uint64_t read_sequence, std::uint64_t message_sequence) {
    return {1, read_sequence, message_sequence};
}

// Three pieces of a message are in the send queue. write() writes them to our log as frames 10, 11
// and 12.
class message_window_test : public testing::Test {
  protected:
    message_window_test() {
        for (int piece = 0; piece < 3; ++piece) {
            window_.add();
            window_.on_sent();
        }
    }
    void write() {
        for (int piece = 0; piece < 3; ++piece) {
            window_.on_left_queue();
        }
        window_.on_written(13);
    }
    send_window window_;
};

TEST_F(message_window_test, releases_acknowledged_pieces) {
    write();
    const auto two = window_.on_acknowledgement(ack(12, 2));
    EXPECT_EQ(two.released, 2U);
    EXPECT_FALSE(two.lost);
    const auto last = window_.on_acknowledgement(ack(13, 3));
    EXPECT_EQ(last.released, 1U);
    EXPECT_FALSE(last.lost);
    EXPECT_EQ(window_.base(), window_.next());
}

TEST_F(message_window_test, detects_loss_when_frames_are_acknowledged_without_their_pieces) {
    write();
    EXPECT_FALSE(window_.on_acknowledgement(ack(12, 0)).lost);
    EXPECT_TRUE(window_.on_acknowledgement(ack(13, 0)).lost);
    window_.go_back();
    EXPECT_EQ(window_.sent(), 0U);
    EXPECT_FALSE(window_.on_acknowledgement(ack(99, 0)).lost);  // nothing is in flight
}

TEST_F(message_window_test, resends_nothing_while_a_copy_is_still_queued) {
    window_.on_written(10);
    EXPECT_FALSE(window_.on_acknowledgement(ack(50, 0)).lost);
    window_.on_left_queue();
    window_.on_left_queue();
    window_.on_written(12);
    EXPECT_FALSE(window_.on_acknowledgement(ack(50, 0)).lost);
    window_.on_left_queue();
    window_.on_written(13);
    EXPECT_TRUE(window_.on_acknowledgement(ack(50, 0)).lost);
}

// The client may send further messages before the first one is acknowledged.
TEST_F(message_window_test, detects_lost_old_pieces_while_new_ones_keep_being_sent) {
    write();
    for (std::uint64_t piece = 1; piece <= 5; ++piece) {
        window_.add();
        window_.on_sent();
        window_.on_left_queue();
        window_.on_written(13 + piece);
        EXPECT_FALSE(window_.on_acknowledgement(ack(12, 0)).lost);
    }
    EXPECT_TRUE(window_.on_acknowledgement(ack(13, 0)).lost);
    window_.go_back();
    EXPECT_EQ(window_.sent(), 0U);
}

TEST_F(message_window_test, checks_newer_pieces_for_loss_once_older_ones_are_acknowledged) {
    write();
    window_.add();
    window_.on_sent();
    window_.on_left_queue();
    EXPECT_EQ(window_.on_acknowledgement(ack(13, 3)).released, 3U);
    window_.on_written(14);
    EXPECT_FALSE(window_.on_acknowledgement(ack(13, 3)).lost);
    EXPECT_TRUE(window_.on_acknowledgement(ack(14, 3)).lost);
}

TEST_F(message_window_test, ignores_acknowledgements_of_pieces_never_sent) {
    write();
    EXPECT_EQ(window_.on_acknowledgement(ack(13, 4)).released, 0U);
    EXPECT_EQ(window_.on_acknowledgement(ack(13, UINT64_MAX)).released, 0U);
    EXPECT_EQ(window_.base(), 0U);
    EXPECT_EQ(window_.on_acknowledgement(ack(13, 3)).released, 3U);
    EXPECT_EQ(window_.on_acknowledgement(ack(13, 1)).released, 0U);
}

TEST_F(message_window_test, does_not_resend_pieces_acknowledged_after_a_rewind) {
    write();
    window_.go_back();
    EXPECT_EQ(window_.on_acknowledgement(ack(13, 2)).released, 2U);
    EXPECT_EQ(window_.sent(), 2U);  // only the third piece is sent again
}

TEST_F(message_window_test, compares_sequences_that_wrap) {
    for (int piece = 0; piece < 3; ++piece) {
        window_.on_left_queue();
    }
    window_.on_written(2);  // the frames have the sequences UINT64_MAX, 0 and 1
    EXPECT_FALSE(window_.on_acknowledgement(ack(UINT64_MAX, 0)).lost);
    EXPECT_TRUE(window_.on_acknowledgement(ack(2, 0)).lost);
}

}  // namespace
}  // namespace diskhb::engine::message_window_tests
