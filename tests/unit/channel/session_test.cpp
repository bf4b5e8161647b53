// SPDX-License-Identifier: BSD-3-Clause
#include "channel/session.hpp"

#include <gtest/gtest.h>

#include <cstring>
#include <string>

namespace diskhb::channels::session_tests {
namespace {

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t beat = 100 * ms;

std::span<const std::byte> bytes_of(const std::string& text) {
    return std::as_bytes(std::span(text));
}

// The sessions at both ends of a channel. The test delivers, drops or delays the frames between
// them.
struct pair_of_sessions {
    session a{{11, beat, window_bytes_min}, 0};
    session b{{22, beat, window_bytes_min}, 0};
    std::uint64_t now = 0;
    std::vector<std::string> got_by_b;

    static hello hello_of(const session& one) {
        hello said;
        one.fill(said);
        return said;
    }
    void connect(path which) {
        ASSERT_EQ(b.on_connected(which, hello_of(a), now), session::welcome::accepted);
        ASSERT_EQ(a.on_connected(which, hello_of(b), now), session::welcome::accepted);
    }
    // Delivers all pending frames of `from` to `to`; returns their number.
    int carry(session& from, session& to, path which) {
        int frames = 0;
        while (auto frame = from.next_output(which)) {
            ++frames;
            hand(to, which, *frame);
        }
        return frames;
    }
    session::frame_action hand(session& to, path which, const outgoing& frame) {
        to.on_bytes(which, frame_header_bytes + frame.payload_bytes);
        const auto header = decode_header(frame.header);
        EXPECT_TRUE(header.has_value());
        const auto frame_action = to.on_frame(which, *header, now);
        if (frame_action == session::frame_action::deliver && &to == &b) {
            got_by_b.emplace_back(reinterpret_cast<const char*>(frame.payload.get()),
                                  frame.payload_bytes);
        }
        if (frame_action == session::frame_action::deliver) {
            to.on_taken(frame.payload_bytes, to.counted().restarts);
        }
        return frame_action;
    }
    void exchange(path which) {
        while (carry(a, b, which) + carry(b, a, which) > 0) {
        }
    }
    // Advances the time in steps of 5 ms; only the given paths deliver frames.
    void pass(std::uint64_t span_ns, bool network, bool volume) {
        for (const auto end = now + span_ns; now < end; now += 5 * ms) {
            for (session* const each : {&a, &b}) {
                const auto given_up = each->on_time(now);
                for (const path which : {path::network, path::volume}) {
                    if (given_up[index_of(which)]) {
                        a.on_closed(which);
                        b.on_closed(which);
                    }
                }
            }
            if (network) {
                exchange(path::network);
            }
            if (volume) {
                exchange(path::volume);
            }
        }
    }
};

TEST(channel_session, queues_messages_until_a_path_is_connected) {
    pair_of_sessions both;
    EXPECT_FALSE(both.a.add(bytes_of("one")));
    EXPECT_FALSE(both.a.add(bytes_of("")));
    EXPECT_FALSE(both.a.add(bytes_of("three")));
    both.connect(path::network);
    both.exchange(path::network);
    EXPECT_EQ(both.got_by_b, (std::vector<std::string>{"one", "", "three"}));
    both.pass(beat, true, true);
    EXPECT_EQ(both.a.waiting(), 0U);
}

TEST(channel_session, prefers_the_network_whichever_connects_first) {
    pair_of_sessions both;
    both.connect(path::volume);
    EXPECT_EQ(both.a.active(), path::volume);
    both.connect(path::network);
    EXPECT_EQ(both.a.active(), path::network);
}

TEST(channel_session, moves_to_the_volume_within_three_heartbeats_of_silence) {
    pair_of_sessions both;
    both.connect(path::network);
    both.connect(path::volume);
    both.pass(10 * beat, true, true);
    ASSERT_EQ(both.a.active(), path::network);
    EXPECT_EQ(both.a.counted().silences, 0U);
    const auto cut = both.now;
    while (both.a.active() == path::network && both.now < cut + 10 * beat) {
        both.pass(5 * ms, false, true);
    }
    EXPECT_EQ(both.a.active(), path::volume);
    EXPECT_LE(both.now - cut, 3 * beat);
    EXPECT_GE(both.now - cut, beat);
}

// The network is so slow that a message takes longer to arrive than a path may be silent before the
// session gives up the path.
TEST(channel_session, treats_a_partly_received_message_as_path_activity) {
    pair_of_sessions both;
    both.connect(path::network);
    both.pass(3 * beat, true, true);
    EXPECT_FALSE(both.a.add(bytes_of(std::string(100'000, 'x'))));
    for (int i = 0; i < 20; ++i) {
        both.now += beat / 2;
        both.b.on_bytes(path::network, 5'000);
        both.b.on_part_of_message(path::network, both.now);
        EXPECT_FALSE(both.b.on_time(both.now)[0]);
    }
    // The rest of the message never arrives, so the session gives up the network after the usual
    // time.
    int beats = 0;
    while (!both.b.on_time(both.now)[0]) {
        both.now += beat / 2;
        ++beats;
    }
    EXPECT_EQ(beats, 2 * static_cast<int>(silence_beats));
}

// Messages that were passed to TCP at the same time all carry the same acknowledgement. They still
// prove that the path works.
TEST(channel_session, treats_messages_without_a_new_acknowledgement_as_activity) {
    pair_of_sessions both;
    both.connect(path::network);
    both.pass(3 * beat, true, true);
    for (int i = 0; i < 20; ++i) {
        EXPECT_FALSE(both.a.add(bytes_of("burst")));
    }
    while (const auto frame = both.a.next_output(path::network)) {
        both.now += beat / 2;
        EXPECT_EQ(both.hand(both.b, path::network, *frame), session::frame_action::deliver);
        EXPECT_FALSE(both.b.on_time(both.now)[0]);
    }
    EXPECT_EQ(both.got_by_b.size(), 20U);
    EXPECT_EQ(both.b.active(), path::network);
}

// Heartbeats can keep arriving although nothing that we send gets through. They then acknowledge
// nothing new, and the path counts as silent.
TEST(channel_session, treats_stale_beats_as_silence) {
    pair_of_sessions both;
    both.connect(path::network);
    both.pass(3 * beat, true, true);
    bool is_given_up = false;
    for (int i = 0; i < 10 && !is_given_up; ++i) {
        both.now += beat / 2;
        both.a.on_time(both.now);
        both.carry(both.a, both.b, path::network);
        is_given_up = both.b.on_time(both.now)[0];
    }
    EXPECT_TRUE(is_given_up);
}

TEST(channel_session, resends_unacknowledged_messages_on_the_other_path) {
    pair_of_sessions both;
    both.connect(path::network);
    both.connect(path::volume);
    both.exchange(path::network);
    EXPECT_FALSE(both.a.add(bytes_of("one")));
    EXPECT_FALSE(both.a.add(bytes_of("two")));
    const auto first = both.a.next_output(path::network);
    const auto lost = both.a.next_output(path::network);
    ASSERT_TRUE(first && lost);
    EXPECT_EQ(both.hand(both.b, path::network, *first), session::frame_action::deliver);
    both.a.on_closed(path::network);
    EXPECT_EQ(both.a.active(), path::volume);
    both.exchange(path::volume);
    EXPECT_EQ(both.got_by_b, (std::vector<std::string>{"one", "two"}));
    EXPECT_EQ(both.a.counted().resent, 2U);
    EXPECT_EQ(both.b.counted().duplicates, 1U);
}

TEST(channel_session, returns_to_the_network_only_once_it_is_stable) {
    pair_of_sessions both;
    both.connect(path::network);
    both.connect(path::volume);
    both.pass(3 * beat, true, true);
    both.pass(5 * beat, false, true);
    ASSERT_EQ(both.a.active(), path::volume);
    both.connect(path::network);
    EXPECT_EQ(both.a.active(), path::volume);
    both.pass((return_beats - 1) * beat, true, true);
    EXPECT_EQ(both.a.active(), path::volume);
    both.pass(2 * beat, true, true);
    EXPECT_EQ(both.a.active(), path::network);
}

TEST(channel_session, keeps_a_stalled_volume_if_it_is_the_only_path) {
    pair_of_sessions both;
    both.connect(path::volume);
    both.pass(3 * beat, false, true);
    both.pass(5 * beat, false, false);
    EXPECT_EQ(both.a.active(), path::volume);
    both.pass((volume_silence_beats + 1) * beat, false, false);
    EXPECT_EQ(both.a.active(), std::nullopt);
}

TEST(channel_session, does_not_mistake_its_own_pause_for_silence) {
    pair_of_sessions both;
    both.connect(path::network);
    both.pass(3 * beat, true, true);
    both.now += 100 * beat;
    EXPECT_FALSE(both.a.on_time(both.now)[0]);
    EXPECT_EQ(both.a.active(), path::network);
}

TEST(channel_session, closes_the_window_until_the_peer_application_has_received) {
    pair_of_sessions both;
    both.connect(path::network);
    const std::string large(max_message_bytes, 'x');
    EXPECT_FALSE(both.a.add(bytes_of(large)));
    EXPECT_EQ(both.a.add(bytes_of(large)), errc::window_shut);
    EXPECT_FALSE(both.a.take_room());
    both.exchange(path::network);
    both.pass(beat, true, true);
    EXPECT_TRUE(both.a.take_room());
    EXPECT_FALSE(both.a.take_room());
    EXPECT_FALSE(both.a.add(bytes_of(large)));
    EXPECT_EQ(both.a.add(bytes_of(std::string(max_message_bytes + 1, 'x'))), errc::too_long);
}

TEST(channel_session, counts_empty_messages_against_the_window) {
    pair_of_sessions both;
    std::size_t accepted = 0;
    while (!both.a.add({})) {
        ++accepted;
    }
    EXPECT_EQ(accepted, window_bytes_min / message_overhead_bytes);
}

TEST(channel_session, drops_possibly_delivered_messages_when_the_peer_restarts) {
    pair_of_sessions both;
    both.connect(path::network);
    both.connect(path::volume);
    EXPECT_FALSE(both.a.add(bytes_of("taken or not")));
    both.a.on_closed(path::network);
    session reborn({33, beat, window_bytes_min}, both.now);
    // As long as the previous incarnation may still be alive, it remains the peer, and a new
    // incarnation is refused.
    const auto hello_of = pair_of_sessions::hello_of;
    EXPECT_EQ(both.a.on_connected(path::network, hello_of(reborn), both.now),
              session::welcome::refused);
    both.pass(silence_beats * beat + beat, false, false);
    EXPECT_EQ(both.a.on_connected(path::network, hello_of(reborn), both.now),
              session::welcome::accepted_alone);
    EXPECT_EQ(both.a.take_restart(), 1U);
    EXPECT_EQ(both.a.take_restart(), std::nullopt);
    EXPECT_EQ(both.a.waiting(), 0U);
    EXPECT_FALSE(both.a.is_connected(path::volume));
}

// A process that has just started cannot have received any messages, so a hello that claims
// otherwise is refused.
TEST(channel_session, drops_nothing_on_an_invalid_hello) {
    pair_of_sessions both;
    both.connect(path::network);
    EXPECT_FALSE(both.a.add(bytes_of("kept")));
    both.a.on_closed(path::network);
    session reborn({33, beat, window_bytes_min}, both.now);
    for (const std::uint64_t wanted : {std::uint64_t{1}, ~std::uint64_t{0}}) {
        auto said = pair_of_sessions::hello_of(reborn);
        said.known_incarnation = 11;
        said.wanted = wanted;
        EXPECT_EQ(both.a.on_connected(path::network, said, both.now), session::welcome::refused);
        EXPECT_EQ(both.a.waiting(), 1U);
        EXPECT_EQ(both.a.take_restart(), std::nullopt);
    }
    both.connect(path::network);
    both.exchange(path::network);
    EXPECT_EQ(both.got_by_b, std::vector<std::string>{"kept"});
}

TEST(channel_session, distinguishes_a_reply_to_its_hello_from_a_backlogged_hello) {
    pair_of_sessions both;
    EXPECT_FALSE(both.b.is_answer(pair_of_sessions::hello_of(both.a)));
    EXPECT_EQ(both.a.on_connected(path::network, pair_of_sessions::hello_of(both.b), 0),
              session::welcome::accepted);
    EXPECT_TRUE(both.b.is_answer(pair_of_sessions::hello_of(both.a)));
}

TEST(channel_session, refuses_a_connection_to_itself) {
    pair_of_sessions both;
    EXPECT_EQ(both.a.on_connected(path::volume, pair_of_sessions::hello_of(both.a), both.now),
              session::welcome::refused);
}

TEST(channel_session, reports_protocol_violations_as_malformed) {
    // Returns the verdict on a frame that arrives after each side has sent a frame and received an
    // acknowledgement.
    const auto verdict_on = [](const frame_header& frame) {
        pair_of_sessions both;
        both.connect(path::network);
        both.a.on_time(0);
        both.b.on_time(0);
        EXPECT_EQ(both.carry(both.a, both.b, path::network), 1);
        EXPECT_EQ(both.carry(both.b, both.a, path::network), 1);
        EXPECT_EQ(both.carry(both.a, both.b, path::network), 1);
        return both.b.on_frame(path::network, frame, both.now);
    };
    frame_header sound;
    sound.kind = frame_kind::message;
    sound.received_bytes = frame_header_bytes;
    EXPECT_EQ(verdict_on(sound), session::frame_action::deliver);
    auto frame = sound;
    frame.sequence = 1;  // a gap: message 0 is missing
    EXPECT_EQ(verdict_on(frame), session::frame_action::malformed);
    frame = sound;
    frame.wanted = 1;  // acknowledges a message that was never sent
    EXPECT_EQ(verdict_on(frame), session::frame_action::malformed);
    frame = sound;
    frame.received_bytes += 1;  // acknowledges more bytes than were sent
    EXPECT_EQ(verdict_on(frame), session::frame_action::malformed);
    frame = sound;
    frame.received_bytes = 0;  // less than the peer acknowledged before
    EXPECT_EQ(verdict_on(frame), session::frame_action::malformed);
    pair_of_sessions apart;
    EXPECT_EQ(apart.b.on_frame(path::volume, sound, 0), session::frame_action::malformed);
}

// Until the sessions are connected, `large` does not know that its peer has a smaller window.
TEST(channel_session, sends_no_more_than_fits_in_the_window_of_the_other_side) {
    session large({11, beat, 3 * window_bytes_min}, 0);
    session small({22, beat, window_bytes_min}, 0);
    const std::string message(400'000, 'x');
    int accepted = 0;
    while (!large.add(bytes_of(message))) {
        ++accepted;
    }
    EXPECT_EQ(accepted, 15);
    ASSERT_EQ(small.on_connected(path::network, pair_of_sessions::hello_of(large), 0),
              session::welcome::accepted);
    ASSERT_EQ(large.on_connected(path::network, pair_of_sessions::hello_of(small), 0),
              session::welcome::accepted);
    int delivered = 0;
    const auto receive_all = [&] {
        while (const auto frame = large.next_output(path::network)) {
            small.on_bytes(path::network, frame_header_bytes + frame->payload_bytes);
            const auto frame_action =
                small.on_frame(path::network, decode_header(frame->header).value(), 0);
            ASSERT_NE(frame_action, session::frame_action::malformed);
            delivered += frame_action == session::frame_action::deliver ? 1 : 0;
        }
    };
    receive_all();
    EXPECT_EQ(delivered, 5);
    // The peer's client takes one message, and the peer acknowledges that message. Now there is
    // room for one more.
    small.on_taken(message.size(), 0);
    small.owe_acknowledgements();
    const auto told = small.next_output(path::network);
    ASSERT_TRUE(told);
    large.on_bytes(path::network, frame_header_bytes);
    EXPECT_EQ(large.on_frame(path::network, decode_header(told->header).value(), 0),
              session::frame_action::nothing);
    receive_all();
    EXPECT_EQ(delivered, 6);
}

TEST(channel_session, acknowledges_in_time_for_a_sender_with_a_smaller_window) {
    session small({11, beat, window_bytes_min}, 0);
    session large({22, beat, 512 * window_bytes_min}, 0);
    ASSERT_EQ(large.on_connected(path::network, pair_of_sessions::hello_of(small), 0),
              session::welcome::accepted);
    frame_header frame;
    frame.kind = frame_kind::message;
    frame.length_bytes = window_bytes_min / 4;
    EXPECT_EQ(large.on_frame(path::network, frame, 0), session::frame_action::deliver);
    EXPECT_FALSE(large.has_output(path::network));
    large.on_taken(frame.length_bytes, 0);
    EXPECT_TRUE(large.has_output(path::network));
}

TEST(channel_session, refuses_data_beyond_its_advertised_window) {
    pair_of_sessions both;
    both.connect(path::network);
    frame_header frame;
    frame.kind = frame_kind::message;
    frame.length_bytes = max_message_bytes;
    EXPECT_EQ(both.b.on_frame(path::network, frame, 0), session::frame_action::deliver);
    frame.sequence = 1;
    EXPECT_EQ(both.b.on_frame(path::network, frame, 0), session::frame_action::malformed);
}

TEST(channel_session, schedules_timely_wakeups_without_spinning) {
    pair_of_sessions both;
    both.connect(path::network);
    for (int i = 0; i < 1000; ++i) {
        both.a.on_time(both.now);
        const auto next = both.a.next_time_ns();
        ASSERT_GT(next, both.now);
        ASSERT_LE(next, both.now + beat / 4);
        both.now = next;
    }
    EXPECT_GT(both.now, 20 * beat);
}

}  // namespace
}  // namespace diskhb::channels::session_tests
