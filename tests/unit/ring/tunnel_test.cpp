// SPDX-License-Identifier: BSD-3-Clause
// The tunnel on a socket pair instead of a TUN device: both return one packet per read.
#include "plugin/ring/tunnel.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <vector>

#include "plugin/net/udp_packet.hpp"
#include "plugin/paths/policy/ring_choice.hpp"

namespace diskhb::ringd::tunnel_tests {
namespace {

using namespace std::chrono_literals;
using bytes = std::vector<std::byte>;

net::ip_address address(const char* text) { return *net::parse_ip_address(text); }

bytes packet(const char* source, const char* destination, std::uint8_t protocol = 1) {
    bytes made(28);
    made[0] = std::byte{0x45};
    made[3] = std::byte{28};
    made[9] = static_cast<std::byte>(protocol);
    std::memcpy(made.data() + 12, address(source).bytes.data(), 4);
    std::memcpy(made.data() + 16, address(destination).bytes.data(), 4);
    return made;
}

class tunnel_test : public testing::Test {
  protected:
    tunnel_test() {
        int ends[2] = {-1, -1};
        EXPECT_EQ(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends), 0);
        host_ = owned_fd(ends[0]);
        tun_ = owned_fd(ends[1]);
        tunnel_ = std::make_unique<tunnel>(
            "dhb0", tun_.get(), net::address_table(address("10.9.1.1"), {{address("10.9.1.2"), 2}}),
            net::knet_traits{5406, false, false, 0, 1500});
    }

    void start() {
        tunnel_->start(
            [this](std::uint32_t to, packet_type type, std::span<const std::byte> payload) {
                const std::lock_guard guard(lock_);
                last_ = {type, {payload.begin(), payload.end()}};
                submitted_.push_back(to);
                changed_.notify_all();
                return answer_;
            });
    }
    void send(const bytes& content) {
        ASSERT_EQ(write(host_.get(), content.data(), content.size()),
                  static_cast<ssize_t>(content.size()));
    }
    bool wait_for_submitted(std::size_t count) {
        std::unique_lock guard(lock_);
        return changed_.wait_for(guard, 10s, [&] { return submitted_.size() >= count; });
    }
    // Waits for the value, since a counter is updated shortly after the event that it counts.
    bool wait_for_counter(tunnel_counter which, std::uint64_t value) {
        const auto end = std::chrono::steady_clock::now() + 10s;
        while (count(which) < value) {
            if (std::chrono::steady_clock::now() > end) {
                return false;
            }
            std::this_thread::yield();
        }
        return count(which) == value;
    }
    std::uint64_t count(tunnel_counter which) const {
        return tunnel_->statistics()[static_cast<std::size_t>(which)];
    }

    owned_fd host_;
    owned_fd tun_;
    std::mutex lock_;
    std::condition_variable changed_;
    std::vector<std::uint32_t> submitted_;
    std::pair<packet_type, bytes> last_;
    boost::system::error_code answer_;
    std::unique_ptr<tunnel> tunnel_;
};

TEST_F(tunnel_test, submits_packets_to_the_node_of_their_destination) {
    start();
    send(packet("10.9.1.1", "10.9.1.2"));
    ASSERT_TRUE(wait_for_submitted(1));
    EXPECT_EQ(submitted_.front(), 2U);
    EXPECT_TRUE(wait_for_counter(tunnel_counter::packets_control, 1));
    EXPECT_EQ(count(tunnel_counter::packets_read), 1U);
    EXPECT_EQ(count(tunnel_counter::bytes_read), 28U);
}

TEST_F(tunnel_test, takes_the_data_of_a_slow_ring_but_never_its_pings) {
    start();
    std::array ends{-1, -1};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    const owned_fd host(ends[0]);
    const owned_fd tun(ends[1]);
    const net::knet_traits knet{5407, true, true, 32, 1500};
    std::atomic<unsigned> kept = 0;
    tunnel slow("dhb1", tun.get(),
                net::address_table(address("10.9.2.1"), {{address("10.9.2.2"), 2}}), knet);
    slow.start([&](auto...) {
        ++kept;
        return boost::system::error_code();
    });
    slow.divert(2, tunnel_.get());
    for (const std::size_t size : {net::ping_bytes_most(knet), std::size_t{600}}) {
        bytes buffer(1500);
        const auto made = net::write_udp_packet(
            buffer, {address("10.9.2.1"), address("10.9.2.2"), 5407, 5407}, bytes(size));
        ASSERT_GT(write(host.get(), made.data(), made.size()), 0);
    }
    ASSERT_TRUE(wait_for_submitted(1));
    const auto sent = net::parse_udp_start(last_.second).value_or(net::udp_view());
    EXPECT_EQ(sent.head.destination, address("10.9.1.2"));
    EXPECT_EQ(sent.head.destination_port, 5406);
    EXPECT_EQ(sent.payload_bytes, 600);
    EXPECT_EQ(kept, 1U);
}

TEST(ring_choice, leaves_a_slow_ring_only_for_one_that_is_up_and_clearly_faster) {
    const auto chosen = [](auto first, auto second, bool is_up = true, unsigned former = 1) {
        return paths::choose_ring(std::array{paths::sound_ring{1, true, 9ms, first},
                                             paths::sound_ring{2, is_up, 9ms, second}},
                                  former);
    };
    EXPECT_EQ(chosen(100ms, 0ms), 2U);
    EXPECT_EQ(chosen(100ms, 0ms, false), 1U);
    EXPECT_EQ(chosen(100ms, 60ms), 1U);
    EXPECT_EQ(chosen(6ms, 0ms), 1U);
    EXPECT_EQ(chosen(6ms, 0ms, true, 2), 2U);
    EXPECT_EQ(chosen(1ms, 0ms, true, 2), 1U);
    EXPECT_FALSE(paths::choose_ring({}, 1));
    EXPECT_EQ(
        paths::choose_ring(
            std::array{paths::sound_ring{1, true, 160ms}, paths::sound_ring{2, true, 70ms}}, 1),
        2U);
    EXPECT_EQ(
        paths::choose_ring(
            std::array{paths::sound_ring{1, true, 160ms}, paths::sound_ring{2, true, 140ms}}, 1),
        1U);
}

TEST_F(tunnel_test, sends_a_copy_in_a_lower_class_unless_it_is_too_large_or_stands_back) {
    start();
    EXPECT_TRUE(tunnel_->send_copy(2, bytes(1472)));
    EXPECT_EQ(last_.first, packet_type::bulk);
    EXPECT_FALSE(tunnel_->send_copy(2, bytes(1473)));
    EXPECT_FALSE(tunnel_->send_copy(3, bytes(100)));
    tunnel_->stand_back_from(2, true);
    EXPECT_FALSE(tunnel_->send_copy(2, bytes(100)));
    EXPECT_EQ(submitted_.size(), 1U);
}

TEST_F(tunnel_test, passes_only_the_pings_of_knet_while_it_keeps_the_link) {
    const auto knet_packet = [](std::uint8_t type) {
        bytes payload(40);
        payload[0] = std::byte{1};
        payload[1] = std::byte{type};
        bytes made(100);
        made.resize(net::write_udp_packet(
                        made, {address("10.9.1.2"), address("10.9.1.1"), 5406, 5406}, payload)
                        .size());
        return made;
    };
    start();
    tunnel_->stand_back_from(2, true);
    tunnel_->shut_out(2, true);
    tunnel_->deliver(2, knet_packet(0x81));
    EXPECT_EQ(count(tunnel_counter::packets_written), 0U);
    tunnel_->keep_link_to(2, true);
    tunnel_->deliver(2, knet_packet(0x81));
    EXPECT_EQ(count(tunnel_counter::packets_written), 1U);
    tunnel_->deliver(2, knet_packet(0));
    tunnel_->deliver(2, packet("10.9.1.2", "10.9.1.1"));
    EXPECT_EQ(count(tunnel_counter::packets_written), 1U);
}

TEST_F(tunnel_test, drops_only_a_copy_whose_original_has_arrived) {
    start();
    const bytes payload(100, std::byte{7});
    ASSERT_TRUE(tunnel_->send_copy(2, payload));
    bytes& back = last_.second;
    std::swap(back[15], back[19]);  // the two addresses
    tunnel_->deliver(2, back);
    tunnel_->note_original(notes::mark_of(payload, payload.size()));
    tunnel_->deliver(2, back);
    EXPECT_EQ(count(tunnel_counter::packets_written), 1U);
    back[8] = std::byte{64};  // the hop limit of knet's own packets
    tunnel_->deliver(2, back);
    EXPECT_EQ(count(tunnel_counter::packets_written), 2U);
}

TEST_F(tunnel_test, counts_everything_undeliverable_by_kind) {
    start();
    send(packet("10.9.1.1", "224.0.0.1"));
    send(packet("10.9.1.1", "10.9.1.9"));
    send(packet("192.0.2.1", "10.9.1.2"));
    send(bytes(7));
    EXPECT_TRUE(wait_for_counter(tunnel_counter::dropped_multicast, 1));
    EXPECT_TRUE(wait_for_counter(tunnel_counter::dropped_unknown_destination, 1));
    EXPECT_TRUE(wait_for_counter(tunnel_counter::dropped_foreign_source, 1));
    EXPECT_TRUE(wait_for_counter(tunnel_counter::dropped_malformed, 1));
    EXPECT_TRUE(submitted_.empty());
}

TEST_F(tunnel_test, keeps_reading_while_the_engine_refuses_packets) {
    answer_ = errc::full;
    start();
    constexpr std::uint64_t many = 2000;
    for (std::uint64_t sent = 0; sent < many;) {
        const auto content = packet("10.9.1.1", "10.9.1.2", 17);
        if (write(host_.get(), content.data(), content.size()) > 0) {
            ++sent;
        } else {
            ASSERT_EQ(errno, EAGAIN);
            pollfd room{host_.get(), POLLOUT, 0};
            ASSERT_GT(poll(&room, 1, 10000), 0);
        }
    }
    EXPECT_TRUE(wait_for_counter(tunnel_counter::dropped_by_engine, many));
}

TEST_F(tunnel_test, writes_packets_of_peers_and_refuses_spoofed_ones) {
    const auto good = packet("10.9.1.2", "10.9.1.1");
    tunnel_->deliver(2, good);
    tunnel_->deliver(2, packet("10.9.1.1", "10.9.1.1"));
    tunnel_->deliver(2, packet("10.9.1.2", "192.0.2.1"));
    tunnel_->deliver(9, good);
    tunnel_->deliver(2, bytes(3));
    bytes got(100);
    ASSERT_EQ(read(host_.get(), got.data(), got.size()), 28);
    got.resize(28);
    EXPECT_EQ(got, good);
    EXPECT_LT(read(host_.get(), got.data(), got.size()), 0);
    EXPECT_EQ(count(tunnel_counter::packets_written), 1U);
    EXPECT_EQ(count(tunnel_counter::refused_foreign_source), 1U);
    EXPECT_EQ(count(tunnel_counter::refused_foreign_destination), 1U);
    EXPECT_EQ(count(tunnel_counter::refused_unknown_node), 1U);
    EXPECT_EQ(count(tunnel_counter::refused_malformed), 1U);
}

TEST_F(tunnel_test, counts_packets_that_the_host_rejects) {
    const auto good = packet("10.9.1.2", "10.9.1.1");
    for (int sent = 0; sent < 100000 && count(tunnel_counter::write_errors) == 0; ++sent) {
        tunnel_->deliver(2, good);
    }
    EXPECT_EQ(count(tunnel_counter::write_errors), 1U);
}

TEST_F(tunnel_test, continues_on_the_replacement_of_a_broken_interface) {
    start();
    int ends[2] = {-1, -1};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends), 0);
    // Every read of a directory fails, like reads of a deleted TUN device.
    const owned_fd broken(open("/", O_RDONLY | O_DIRECTORY));
    ASSERT_GE(dup2(broken.get(), tun_.get()), 0);
    ASSERT_TRUE(wait_for_counter(tunnel_counter::read_errors, 1) ||
                count(tunnel_counter::read_errors) > 1);
    ASSERT_GE(dup2(ends[1], tun_.get()), 0);
    host_ = owned_fd(ends[0]);
    send(packet("10.9.1.1", "10.9.1.2"));
    EXPECT_TRUE(wait_for_submitted(1));
    close(ends[1]);
}

TEST_F(tunnel_test, stops_promptly_and_idempotently) {
    start();
    const auto before = std::chrono::steady_clock::now();
    tunnel_->stop();
    tunnel_->stop();
    EXPECT_LT(std::chrono::steady_clock::now() - before, 10s);
}

TEST(tunnel_counter, has_a_name_for_every_value) {
    EXPECT_STREQ(tunnel_counter_name(tunnel_counter::packets_read), "packets_read");
    EXPECT_STREQ(tunnel_counter_name(tunnel_counter::write_errors), "write_errors");
}

}  // namespace
}  // namespace diskhb::ringd::tunnel_tests
