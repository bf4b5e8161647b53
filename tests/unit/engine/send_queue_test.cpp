// SPDX-License-Identifier: BSD-3-Clause
// Frames that clients have submitted and the flusher has not written yet.
#include "engine/send_queue.hpp"

#include <gmock/gmock.h>

#include <string>

namespace diskhb::engine::send_queue_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using wake_when = send_queue::wake_when;

struct counting_waker final : waker {
    void wake() noexcept override { ++wakes; }
    int wakes = 0;
};

class send_queue_test : public testing::Test {
  protected:
    boost::system::error_code submit(const std::string& text,
                                     packet_type type = packet_type::cluster,
                                     std::uint64_t submitted_ns = 100) {
        return queue_.submit(
            type, {1, format::frame_kind::datagram, submitted_ns, std::as_bytes(std::span(text))});
    }
    std::vector<std::string> drain(std::size_t room = 1 << 20, std::uint64_t oldest_ns = 0) {
        std::vector<std::byte> area(room);
        std::size_t offset = 0;
        std::vector<std::string> texts;
        expired_ = 0;
        queue_.drain(
            area, offset, oldest_ns,
            [&](const format::frame& one) {
                texts.emplace_back(reinterpret_cast<const char*>(one.payload.data()),
                                   one.payload.size());
            },
            [&](const format::frame&) { ++expired_; });
        return texts;
    }
    static constexpr std::size_t capacity = 4096;
    static constexpr std::size_t small_frame = format::frame_bytes(8);
    static constexpr std::size_t routed_share = 3 * small_frame;
    send_queue queue_{capacity, 10 * small_frame, {capacity / 2, routed_share}};
    std::shared_ptr<counting_waker> waker_ = std::make_shared<counting_waker>();
    int expired_ = 0;
};

TEST_F(send_queue_test, drains_in_order_control_before_cluster_before_bulk) {
    submit("bulk 1", packet_type::bulk);
    submit("cluster 1");
    submit("control 1", packet_type::control);
    submit("cluster 2");
    submit("bulk 2", packet_type::bulk);
    EXPECT_THAT(drain(), ElementsAre("control 1", "cluster 1", "cluster 2", "bulk 1", "bulk 2"));
    EXPECT_EQ(queue_.filled().bytes, 0U);
}

TEST_F(send_queue_test, drains_routed_frames_last_and_only_up_to_their_share) {
    for (int number = 1; number <= 4; ++number) {
        submit("route " + std::to_string(number), packet_type::routed);
    }
    submit("bulk 1", packet_type::bulk);
    EXPECT_THAT(drain(), ElementsAre("bulk 1", "route 1", "route 2", "route 3"));
    submit("cluster 1");
    EXPECT_THAT(drain(), ElementsAre("cluster 1", "route 4"));
    EXPECT_EQ(queue_.filled().bytes, 0U);
}

TEST_F(send_queue_test, gives_relayed_frames_what_the_routed_ones_leave) {
    send_queue queue(capacity, 1, {capacity, routed_share, true});
    const std::array<std::byte, 8> payload{};
    while (!queue.submit(relayed_type, {2, format::frame_kind::datagram, 1, payload})) {
    }
    EXPECT_FALSE(queue.submit(packet_type::routed, {1, format::frame_kind::datagram, 1, payload}));
    std::vector<std::byte> area(capacity);
    std::size_t offset = 0;
    std::vector<unsigned> order;
    queue.drain(
        area, offset, 0, [&](const format::frame& one) { order.push_back(one.destination); },
        [](const auto&) {});
    EXPECT_THAT(order, ElementsAre(1, 2, 2));
}

TEST_F(send_queue_test, gives_relayed_frames_more_room_only_on_a_swift_volume) {
    send_queue queue(capacity, 1, {capacity, routed_share, true});
    const std::array<std::byte, 8> payload{};
    const auto fill = [&](packet_type type) {
        std::size_t count = 0;
        while (!queue.submit(type, {2, format::frame_kind::datagram, 1, payload})) {
            ++count;
        }
        return count;
    };
    const auto drain = [&] {
        std::vector<std::byte> area(capacity);
        std::size_t offset = 0;
        return queue.drain(area, offset, 0, [](const auto&) {}, [](const auto&) {});
    };
    const std::size_t usual = fill(relayed_type);
    queue.set_swift(true);
    EXPECT_GE(fill(relayed_type), 7 * usual);
    EXPECT_EQ(drain(), capacity / small_frame);
    EXPECT_EQ(fill(packet_type::routed), usual);
    queue.set_swift(false);
    EXPECT_EQ(drain(), 3U);
}

TEST_F(send_queue_test, refuses_only_routed_frames_when_their_queue_is_full) {
    const std::string half(capacity / 4, 'r');
    EXPECT_FALSE(submit(half, packet_type::routed));
    EXPECT_TRUE(submit(half, packet_type::routed));
    EXPECT_FALSE(submit(half, packet_type::bulk));
}

TEST_F(send_queue_test, accepts_no_routed_frames_unless_enabled) {
    send_queue plain(capacity, 1);
    EXPECT_EQ(plain.submit(packet_type::routed, {1, format::frame_kind::datagram, 1, {}}),
              errc::full);
    EXPECT_EQ(plain.memory_bytes(), capacity * 2 * 3);
    EXPECT_EQ(queue_.memory_bytes(), capacity * 2 * 3 + capacity);
}

TEST_F(send_queue_test, fills_one_buffer_while_the_other_is_drained) {
    submit("a");
    submit("b");
    EXPECT_THAT(drain(small_frame), ElementsAre("a"));  // "b" stays in the buffer being drained
    submit("c");
    EXPECT_EQ(queue_.filled().bytes, 2 * small_frame);
    EXPECT_THAT(drain(), ElementsAre("b", "c"));
}

TEST_F(send_queue_test, refuses_frames_when_full_and_accepts_them_once_drained) {
    std::size_t taken = 0;
    while (!submit("12345678")) {
        ++taken;
    }
    EXPECT_EQ(taken, capacity / small_frame);
    EXPECT_EQ(submit("12345678"), errc::full);
    EXPECT_FALSE(submit("other type", packet_type::bulk));  // each packet type has its own buffers
    // While the flusher drains one buffer, the other one takes new frames, so there is room as soon
    // as the flusher begins.
    EXPECT_EQ(drain(small_frame).size(), 1U);
    EXPECT_FALSE(submit("12345678"));
    EXPECT_EQ(drain().size(), taken + 1);
}

TEST_F(send_queue_test, drops_expired_frames) {
    submit("old", packet_type::cluster, 10);
    submit("new", packet_type::cluster, 20);
    EXPECT_THAT(drain(1 << 20, 20), ElementsAre("new"));
    EXPECT_EQ(expired_, 1);
}

TEST_F(send_queue_test, knows_its_oldest_frame) {
    submit("bulk", packet_type::bulk, 50);
    submit("cluster", packet_type::cluster, 70);
    EXPECT_EQ(queue_.filled().oldest_ns, 50U);
    submit("control", packet_type::control, 40);
    EXPECT_EQ(queue_.filled().oldest_ns, 40U);
    drain(format::frame_bytes(7));  // takes only the control frame
    EXPECT_EQ(queue_.filled().oldest_ns, 50U);
}

TEST_F(send_queue_test, wakes_the_flusher_once_at_the_first_frame) {
    queue_.arm(wake_when::any_frame, waker_);
    submit("a");
    submit("b");
    EXPECT_EQ(waker_->wakes, 1);
}

TEST_F(send_queue_test, wakes_the_flusher_once_at_the_fill_point) {
    EXPECT_EQ(queue_.arm(wake_when::filled, waker_).bytes, 0U);
    for (int number = 0; number < 9; ++number) {
        submit("12345678");
        EXPECT_EQ(waker_->wakes, 0);
    }
    submit("12345678");
    submit("12345678");
    EXPECT_EQ(waker_->wakes, 1);
}

TEST_F(send_queue_test, does_not_wake_the_flusher_unless_requested) {
    queue_.arm(wake_when::any_frame, waker_);
    queue_.arm(wake_when::never, nullptr);
    submit("a");
    EXPECT_EQ(waker_->wakes, 0);
    EXPECT_EQ(waker_.use_count(), 1);
}

TEST_F(send_queue_test, stops_draining_at_the_first_frame_that_does_not_fit) {
    submit(std::string(500, 'x'));
    submit("small", packet_type::bulk);
    EXPECT_THAT(drain(100), IsEmpty());
    EXPECT_EQ(drain().size(), 2U);
}

class laid_batch_test : public send_queue_test {
  protected:
    static constexpr std::size_t block_bytes = 512;

    // Batches of two frames each.
    laid_batch_test() {
        queue_.shape_batches(block_bytes, 3 * block_bytes);
        for (const char letter : {'a', 'b', 'c', 'd', 'e'}) {
            submit(text(letter));
        }
    }
    static std::string text(char letter) { return std::string(400, letter); }
    // The first letters of the batch's frames. Overwrites the batch, as a seal does.
    std::string take(std::uint64_t oldest_ns = 0) {
        std::string found;
        if (const auto batch = queue_.take_batch(0, oldest_ns)) {
            EXPECT_EQ(reinterpret_cast<std::uintptr_t>(batch->buffer.data()) % block_bytes, 0U);
            EXPECT_EQ(batch->buffer.size() % block_bytes, 0U);
            format::frame_reader frames(
                batch->buffer.subspan(format::batch_header_bytes, batch->frames_bytes));
            while (!frames.at_end()) {
                found += static_cast<char>(frames.next()->payload[0]);
            }
            std::ranges::fill(batch->buffer, std::byte{0xff});
        }
        return found;
    }
};

TEST_F(laid_batch_test, gives_out_a_stream_batch_by_batch) {
    EXPECT_EQ(take(), "ab");
    EXPECT_EQ(queue_.filled().oldest_ns, 100U);
    EXPECT_EQ(take(), "cd");
    EXPECT_EQ(take(), "e");
    EXPECT_EQ(queue_.filled().bytes, 0U);
}

TEST_F(laid_batch_test, lets_other_types_go_first_and_then_continues_at_a_gap) {
    submit("control", packet_type::control);
    EXPECT_EQ(take(), "");
    EXPECT_THAT(drain(500), ElementsAre("control", text('a')));
    EXPECT_EQ(take(), "");
    EXPECT_THAT(drain(), ElementsAre(text('b')));
    EXPECT_EQ(take(), "cd");
}

TEST_F(laid_batch_test, gives_out_no_expired_frame) {
    submit("new", packet_type::cluster, 200);
    EXPECT_EQ(take(200), "");
    EXPECT_THAT(drain(1 << 20, 200), ElementsAre("new"));
    EXPECT_EQ(expired_, 5);
}

TEST_F(laid_batch_test, leaves_frames_for_several_nodes_to_form_sets) {
    queue_.submit(packet_type::cluster, {2, format::frame_kind::datagram, 100, {}});
    EXPECT_EQ(take(), "");
}

}  // namespace
}  // namespace diskhb::engine::send_queue_tests
