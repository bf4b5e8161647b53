// SPDX-License-Identifier: BSD-3-Clause
// Complete nodes with their threads, on a volume in a file.
#include "diskhb/node.hpp"

#include <gtest/gtest.h>
#include <sys/inotify.h>

#include <atomic>
#include <future>
#include <thread>

#include "base/owned_fd.hpp"
#include "plugin/volume/tools/slot_change.hpp"
#include "support/real_node.hpp"
#include "support/volume_file.hpp"

namespace diskhb::node_tests {
namespace {

using namespace std::chrono_literals;
using test::eventually;

std::vector<std::byte> payload(std::size_t size, unsigned seed) {
    std::vector<std::byte> bytes(size);
    for (std::size_t index = 0; index < size; ++index) {
        bytes[index] = static_cast<std::byte>(seed * 31 + index * 7);
    }
    return bytes;
}

class node_test : public testing::TestWithParam<io_backend> {
  protected:
    node_options options(std::uint32_t id, std::vector<std::uint32_t> peers) const {
        return test::quick_options(id, std::move(peers), GetParam());
    }
    static bool hears(const node& from, std::uint32_t id) {
        for (const auto& peer : from.statistics().peers) {
            if (peer.node_id == id) {
                return peer.state == peer_state::alive && peer.acknowledges_us;
            }
        }
        return false;
    }
    static void wait_for_both(const node& one, const node& two) {
        ASSERT_TRUE(eventually([&] { return hears(one, 2) && hears(two, 1); }));
    }
    test::volume_file volume_;
};

TEST_P(node_test, carries_datagrams_of_every_size_in_order) {
    node one(volume_.path(), options(1, {2}));
    node two(volume_.path(), options(2, {1}));
    one.start();
    two.start();
    wait_for_both(one, two);
    std::vector<std::byte> buffer(max_datagram_bytes);
    for (const std::size_t size : {0, 1, 256, 1500, 4000, 9000, 40000, 65536}) {
        const auto sent = payload(size, static_cast<unsigned>(size));
        ASSERT_FALSE(one.submit(2, packet_type::cluster, sent));
        const auto got = two.receive(buffer, 20s);
        ASSERT_TRUE(got.has_value()) << size << ": " << got.error().message();
        EXPECT_EQ(got->from, 1U);
        ASSERT_EQ(got->size_bytes, size);
        EXPECT_TRUE(std::equal(sent.begin(), sent.end(), buffer.begin()));
    }
    EXPECT_TRUE(eventually([&] { return two.statistics()[counter::frames_delivered] == 8; }));
    EXPECT_EQ(one.statistics()[counter::bytes_submitted],
              0U + 1 + 256 + 1500 + 4000 + 9000 + 40000 + 65536);
}

TEST_P(node_test, refuses_messages_for_a_peer_that_has_stopped) {
    std::optional<node> one;
    for (int run = 0; run < 2; ++run) {
        one.emplace(volume_.path(), options(1, {2})).start();
        ASSERT_TRUE(eventually([&] { return one->count_of(counter::table_writes) > 3; }));
        EXPECT_EQ(one->send_message(2, payload(9, 1)), errc::not_reachable);
        node two(volume_.path(), options(2, {1}));
        two.start();
        wait_for_both(*one, two);
        EXPECT_FALSE(one->send_message(2, payload(9, 1)));
        two.stop(20s);
        ASSERT_TRUE(
            eventually([&] { return one->statistics().peers[0].state == peer_state::stopped; }));
        EXPECT_EQ(one->send_message(2, payload(9, 1)), errc::not_reachable);
    }
}

TEST_P(node_test, shows_the_present_note_of_a_peer) {
    std::atomic<std::size_t> size = node_note::bytes_max;
    auto noting = options(1, {2});
    noting.note = [&size] {
        const std::array<std::byte, node_note::bytes_max> bytes{std::byte{7}};
        return node_note(std::span(bytes).first(size));
    };
    node one(volume_.path(), noting);
    node two(volume_.path(), options(2, {1}));
    one.start();
    two.start();
    wait_for_both(one, two);
    for (const std::size_t wanted : {node_note::bytes_max, std::size_t{0}, std::size_t{3}}) {
        size = wanted;
        EXPECT_TRUE(
            eventually([&] { return two.statistics().peers[0].note.bytes().size() == wanted; }));
    }
    const node_note note = two.statistics().peers[0].note;
    EXPECT_EQ(note.bytes()[0], std::byte{7});
    EXPECT_EQ(two.count_of(counter::skipped_unknown_records), 0U);
}

TEST_P(node_test, delivers_daemon_messages_separately_from_datagrams) {
    std::promise<std::string> arrived;
    auto listening = options(2, {1});
    listening.on_daemon_message = [&](std::uint32_t from, daemon_topic topic,
                                      std::span<const std::byte> bytes) {
        EXPECT_EQ(from, 1U);
        EXPECT_EQ(topic, daemon_topic::routes);
        arrived.set_value({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
    };
    node one(volume_.path(), options(1, {2}));
    node two(volume_.path(), listening);
    one.start();
    two.start();
    wait_for_both(one, two);
    const std::string text = "a route";
    ASSERT_FALSE(one.submit_daemon_message(2, packet_type::control, daemon_topic::routes,
                                           std::as_bytes(std::span(text))));
    auto message = arrived.get_future();
    ASSERT_EQ(message.wait_for(20s), std::future_status::ready);
    EXPECT_EQ(message.get(), text);
    EXPECT_TRUE(eventually([&] { return one.unread_by(2) == 0; }));
    EXPECT_EQ(two.count_of(counter::frames_delivered), 1U);
    const std::vector<std::byte> too_long(max_daemon_message_bytes + 1);
    EXPECT_EQ(one.submit_daemon_message(2, packet_type::control, daemon_topic::copy, too_long),
              errc::too_long);
}

// Node 3 is added and removed while node 1 sends to node 2.
TEST_P(node_test, changes_peers_at_run_time_without_loss) {
    node one(volume_.path(), options(1, {2}));
    std::atomic<std::uint64_t> got{0};
    auto counting = options(2, {1});
    counting.on_datagram = [&](std::uint32_t, std::span<const std::byte>) { ++got; };
    node two(volume_.path(), counting);
    one.start();
    two.start();
    wait_for_both(one, two);
    std::atomic<bool> is_over{false};
    std::uint64_t sent = 0;
    std::thread sender([&] {
        // A writer never waits for a reader: a pause of node 2 must not let it lap the log of 1
        // MiB.
        constexpr std::uint64_t unread_most = 64;
        while (!is_over.load()) {
            if (sent - got.load() < unread_most) {
                sent += one.submit(2, packet_type::cluster, payload(3000, 1)) ? 0 : 1;
            }
            std::this_thread::sleep_for(1ms);
        }
    });
    {
        node three(volume_.path(), options(3, {1, 2}));
        three.start();
        EXPECT_FALSE(one.set_peers({2, 3}));
        EXPECT_FALSE(two.set_peers({1, 3}));
        EXPECT_TRUE(eventually(
            [&] { return hears(one, 3) && hears(two, 3) && hears(three, 1) && hears(three, 2); }));
        std::vector<std::byte> buffer(max_datagram_bytes);
        EXPECT_FALSE(three.submit(1, packet_type::cluster, payload(100, 3)));
        EXPECT_TRUE(one.receive(buffer, 20s).has_value());
        EXPECT_FALSE(one.submit(3, packet_type::cluster, payload(100, 1)));
        EXPECT_TRUE(three.receive(buffer, 20s).has_value());
        EXPECT_FALSE(one.set_peers({2}));
        EXPECT_FALSE(two.set_peers({1}));
        EXPECT_TRUE(eventually([&] { return !hears(three, 1) && !hears(three, 2); }))
            << "nothing of it is acknowledged any more";
        EXPECT_EQ(one.statistics().peers.size(), 1U);
    }
    is_over = true;
    sender.join();
    EXPECT_TRUE(eventually([&] { return got.load() == sent; })) << sent;
    for (const node* each : {&one, &two}) {
        const auto counts = each->statistics();
        for (std::size_t index = 0; index < counter_count; ++index) {
            const std::string name = counter_name(static_cast<counter>(index));
            // A block that is read during its write may be torn; the next read returns it intact.
            if (name.starts_with("lost_") || name.starts_with("dropped_") ||
                (name.starts_with("rejected_") && name != "rejected_torn")) {
                EXPECT_EQ(counts.counters[index], 0U) << name;
            }
        }
    }
}

TEST_P(node_test, keeps_running_and_names_a_peer_without_a_slot) {
    node one(volume_.path(), options(1, {2}));
    EXPECT_THROW((void)one.set_peers({1, 2}), setup_error);
    EXPECT_EQ(one.set_peers({2}, {{"/nowhere/else", {2}}}), errc::volume_changed);
    one.start();
    ASSERT_TRUE(eventually([&] { return one.statistics().state == ring_state::running; }));
    EXPECT_FALSE(one.set_peers({2, 100}));
    EXPECT_EQ(one.submit(100, packet_type::cluster, {}), errc::no_such_node);
    EXPECT_EQ(one.statistics().state, ring_state::running);
    EXPECT_EQ(one.statistics().peers.size(), 2U);
    EXPECT_TRUE(one.statistics().ring_error.contains("has no slot for node 100"));
}

TEST_P(node_test, carries_datagrams_and_messages_between_any_ids) {
    constexpr std::uint32_t large = 1084779009;
    std::vector<cli::slot_volume> volumes;
    volumes.push_back(
        {volume_.path(), cli::open_with_key(volume_.path(), {}, device::volume_use::writing)});
    cli::add_slots(volumes, {7, 100, large}, {});
    node one(volume_.path(), options(7, {100, large}));
    node other(volume_.path(), options(large, {7, 100}));
    one.start();
    other.start();
    ASSERT_TRUE(eventually([&] { return hears(one, large) && hears(other, 7); }));
    std::vector<std::byte> buffer(max_message_bytes);
    ASSERT_FALSE(one.submit(100, packet_type::cluster, payload(1, 1)));
    ASSERT_FALSE(one.submit(large, packet_type::cluster, payload(9000, 1)));
    const auto datagram = other.receive(buffer, 20s).value();
    EXPECT_EQ(datagram.from, 7U);
    EXPECT_EQ(datagram.size_bytes, 9000U);
    ASSERT_FALSE(other.send_message(7, payload(100, 2)));
    EXPECT_EQ(one.receive_message(buffer, 20s).value().from, large);
    EXPECT_TRUE(one.echo(large, 20s).has_value());
    EXPECT_EQ(one.statistics().peers.front().state, peer_state::unknown);
}

TEST_P(node_test, measures_the_round_trip_of_an_echo) {
    node one(volume_.path(), options(1, {2}));
    node two(volume_.path(), options(2, {1}));
    one.start();
    two.start();
    wait_for_both(one, two);
    const auto took = one.echo(2, 20s);
    ASSERT_TRUE(took.has_value()) << took.error().message();
    EXPECT_GT(took->count(), 0);
    EXPECT_EQ(one.echo(3, 10ms).error(), errc::timed_out);
    EXPECT_EQ(one.echo(99, 10ms).error(), errc::no_such_node);
}

TEST_P(node_test, delivers_messages_once_and_in_order) {
    node one(volume_.path(), options(1, {2}));
    node two(volume_.path(), options(2, {1}));
    one.start();
    two.start();
    wait_for_both(one, two);
    constexpr unsigned count = 300;
    std::thread sender([&] {
        for (unsigned number = 0; number < count;) {
            const std::size_t size = number % 50 == 0 ? max_message_bytes : number * 97 % 40000;
            const auto error = one.send_message(2, payload(size, number));
            if (!error) {
                ++number;
            } else {
                ASSERT_EQ(error, errc::window_shut);
                std::this_thread::yield();
            }
        }
    });
    std::vector<std::byte> buffer(max_message_bytes);
    for (unsigned number = 0; number < count; ++number) {
        const auto got = two.receive_message(buffer, 30s);
        if (!got) {
            ADD_FAILURE() << number << ": " << got.error().message();
            break;
        }
        const std::size_t size = number % 50 == 0 ? max_message_bytes : number * 97 % 40000;
        const auto sent = payload(size, number);
        EXPECT_EQ(got->size_bytes, size) << number;
        EXPECT_TRUE(std::equal(sent.begin(), sent.end(), buffer.begin())) << number;
    }
    sender.join();
}

TEST_P(node_test, counts_every_frame_that_it_refuses) {
    auto small = options(1, {2});
    small.queue_bytes = 300'000;
    small.fill_bytes = 100'000;
    node one(volume_.path(), small);
    const auto big = payload(max_datagram_bytes, 1);
    EXPECT_EQ(one.submit(2, packet_type::cluster, big), errc::not_joined);
    one.start();
    ASSERT_TRUE(eventually([&] { return one.statistics().state == ring_state::running; }));
    EXPECT_EQ(one.submit(2, packet_type::cluster, std::vector<std::byte>(max_datagram_bytes + 1)),
              errc::too_long);
    EXPECT_EQ(one.submit(5, packet_type::cluster, big), errc::no_such_node);
    EXPECT_EQ(one.submit(1, packet_type::cluster, big), errc::no_such_node);
    std::uint64_t taken = 0;
    std::uint64_t refused = 0;
    while (refused < 10) {
        const auto error = one.submit(2, packet_type::cluster, big);
        ASSERT_TRUE(!error || error == errc::full);
        taken += error ? 0 : 1;
        refused += error ? 1 : 0;
    }
    const auto counted = one.statistics();
    EXPECT_EQ(counted[counter::frames_submitted], taken);
    EXPECT_EQ(counted[counter::dropped_full], refused);
    EXPECT_EQ(counted[counter::dropped_too_long], 1U);
    EXPECT_EQ(counted[counter::dropped_not_joined], 1U);
    one.stop();
    EXPECT_EQ(one.submit(2, packet_type::cluster, big), errc::closed);
}

TEST_P(node_test, stays_out_of_a_used_slot_until_its_daemon_writes_a_farewell) {
    node first(volume_.path(), options(1, {2}));
    first.start();
    // The first node must have taken the slot before the second one starts, because otherwise both
    // would find the slot free. Once the first node's second write is counted, its first write has
    // ended.
    ASSERT_TRUE(eventually([&] { return first.statistics()[counter::table_writes] > 1; }));
    node second(volume_.path(), options(1, {2}));
    second.start();
    ASSERT_TRUE(eventually([&] { return second.statistics().state == ring_state::refused; }));
    EXPECT_NE(second.statistics().ring_error, "");
    EXPECT_EQ(second.submit(2, packet_type::cluster, {}), errc::not_joined);
    EXPECT_EQ(second.statistics()[counter::table_writes], 0U);
    EXPECT_EQ(first.statistics().state, ring_state::running);
    first.stop();
    ASSERT_TRUE(eventually([&] { return second.statistics().state == ring_state::running; }));
    EXPECT_NE(second.statistics().incarnation, first.statistics().incarnation);
}

TEST_P(node_test, is_seen_to_leave_and_to_come_back_under_load) {
    node one(volume_.path(), options(1, {2}));
    one.start();
    std::uint64_t former = 0;
    for (int life = 0; life < 2; ++life) {
        node two(volume_.path(), options(2, {1}));
        two.start();
        wait_for_both(one, two);
        EXPECT_NE(two.statistics().incarnation, former);
        former = two.statistics().incarnation;
        for (int number = 0; number < 500; ++number) {
            static_cast<void>(two.submit(1, packet_type::cluster, payload(3000, 1)));
        }
        two.stop();
        EXPECT_TRUE(
            eventually([&] { return one.statistics().peers.at(0).state == peer_state::stopped; }));
    }
}

// udev examines a device after each IN_CLOSE_WRITE.
TEST_P(node_test, does_not_open_an_unusable_volume_for_writing) {
    const auto superblock = volume_.read(0, 4096);
    volume_.write(0, std::vector<std::byte>(superblock.size()));
    const owned_fd events(inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
    ASSERT_GE(inotify_add_watch(events.get(), volume_.path().c_str(), IN_CLOSE), 0);
    node one(volume_.path(), options(1, {2}));
    one.start();
    inotify_event event{};
    ASSERT_TRUE(eventually([&] { return read(events.get(), &event, sizeof event) > 0; }));
    ASSERT_TRUE(eventually([&] { return one.statistics().state == ring_state::refused; }));
    EXPECT_EQ(event.mask, std::uint32_t{IN_CLOSE_NOWRITE});
    volume_.write(0, superblock);
    EXPECT_TRUE(eventually([&] { return one.statistics().state == ring_state::running; }));
}

INSTANTIATE_TEST_SUITE_P(backends, node_test, testing::Values(io_backend::posix, io_backend::uring),
                         [](const auto& chosen) {
                             return chosen.param == io_backend::posix ? "posix" : "uring";
                         });

}  // namespace
}  // namespace diskhb::node_tests
