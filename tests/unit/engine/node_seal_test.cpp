// SPDX-License-Identifier: BSD-3-Clause
// Complete nodes with their threads on sealed volumes.
#include <gmock/gmock.h>

#include "copy/copy_job.hpp"
#include "diskhb/node.hpp"
#include "support/real_node.hpp"
#include "support/sealed_volume.hpp"
#include "support/volume_file.hpp"

namespace diskhb {
namespace {

using namespace std::chrono_literals;

class sealed_nodes : public testing::Test {
  protected:
    static format::superblock site(std::uint8_t number, format::shared_key key = test::key_from()) {
        auto content = test::small_superblock();
        content.volume_uuid[0] = number;
        return test::sealed(content, std::move(key));
    }
    static volume_key key(std::uint8_t first = 0) { return {"", test::key_from(first)->line()}; }
    static node_options options(std::uint32_t id, volume_key with = key()) {
        auto chosen = test::quick_options(id, {3 - id}, io_backend::posix);
        chosen.key = std::move(with);
        return chosen;
    }
    static std::vector<std::byte> all_of(const test::volume_file& volume) {
        return volume.read(0, volume.content().geometry.volume_bytes);
    }
    static bool is_refused_with(const node& refused, errc why) {
        const std::string text = boost::system::error_code(why).message();
        return test::eventually([&] {
            std::this_thread::sleep_for(1ms);
            const auto now = refused.statistics();
            return now.state == ring_state::refused && now.ring_error.contains(text);
        });
    }

    // Sends a message and a datagram, of which one fits into the table block and one does not.
    void expect_traffic(node& from, node& to, std::uint32_t to_id) {
        std::vector<std::byte> buffer(max_message_bytes);
        for (const std::size_t size : {100U, 20'000U}) {
            const std::vector<std::byte> payload(size, mark_);
            ASSERT_TRUE(test::eventually([&] {
                std::this_thread::sleep_for(1ms);
                return !from.send_message(to_id, payload);
            }));
            ASSERT_EQ(to.receive_message(buffer, 20s).value().size_bytes, size);
            EXPECT_TRUE(std::ranges::equal(std::span(buffer).first(size), payload));
            std::ranges::fill(buffer, std::byte{0});
            ASSERT_FALSE(from.submit(to_id, packet_type::cluster, payload));
            ASSERT_EQ(to.receive(buffer, 20s).value().size_bytes, size);
            EXPECT_TRUE(std::ranges::equal(std::span(buffer).first(size), payload));
        }
        EXPECT_EQ(to.statistics()[counter::rejected_forged], 0U);
    }
    bool shows_payload(const test::volume_file& volume) const {
        const auto bytes = all_of(volume);
        return std::search_n(bytes.begin(), bytes.end(), 16, mark_) != bytes.end();
    }

    std::byte mark_{0x5a};
    test::volume_file a_{site(1)};
};

TEST_F(sealed_nodes, exchange_datagrams_and_messages_that_the_volume_does_not_show) {
    node one(a_.path(), options(1));
    node two(a_.path(), options(2, {"", key(9).secret + key().secret}));
    one.start();
    two.start();
    expect_traffic(one, two, 2);
    expect_traffic(two, one, 1);
    EXPECT_EQ(one.statistics().seal_key_id, test::key_from()->id());
    EXPECT_FALSE(shows_payload(a_));
}

TEST_F(sealed_nodes, exchange_them_through_copies) {
    const test::volume_file b(site(2));
    const test::volume_file copy_of_a(site(1));
    const test::volume_file copy_of_b(site(2));
    const auto copying = [](const auto& source, const auto& target, std::uint32_t id) {
        copy::copy_job_options chosen;
        chosen.source = source.path();
        chosen.target = target.path();
        chosen.cluster_name = "test";
        chosen.node_id = id;
        chosen.key = key();
        return chosen;
    };
    const auto reading = [](const auto& from, std::uint32_t id) {
        auto chosen = options(id);
        chosen.receive_from = {{from.path(), {3 - id}}};
        return chosen;
    };
    copy::copy_job from_a(copying(a_, copy_of_a, 1));
    copy::copy_job from_b(copying(b, copy_of_b, 2));
    node one(a_.path(), reading(copy_of_b, 1));
    node two(b.path(), reading(copy_of_a, 2));
    from_a.start();
    from_b.start();
    one.start();
    two.start();
    expect_traffic(one, two, 2);
    expect_traffic(two, one, 1);
    EXPECT_FALSE(shows_payload(copy_of_a));
}

TEST_F(sealed_nodes, write_nothing_without_the_right_key_or_without_a_seal) {
    const test::volume_file unsealed(site(1, nullptr));
    const auto expect_refusal = [](const test::volume_file& volume, volume_key with, errc why) {
        const auto before = all_of(volume);
        node one(volume.path(), options(1, std::move(with)));
        one.start();
        EXPECT_TRUE(is_refused_with(one, why)) << one.statistics().ring_error;
        one.stop();
        EXPECT_TRUE(all_of(volume) == before);
    };
    expect_refusal(a_, {}, errc::key_missing);
    expect_refusal(a_, key(9), errc::key_wrong);
    expect_refusal(unsealed, key(), errc::not_sealed);
}

TEST_F(sealed_nodes, refuse_an_unsealed_volume_in_place_of_a_sealed_one) {
    node one(a_.path(), options(1, {"", key().secret, true}));
    one.start();
    ASSERT_TRUE(test::eventually([&] { return one.statistics().state == ring_state::running; }));
    a_.write(0, all_of(test::volume_file(site(2, nullptr))));
    EXPECT_TRUE(is_refused_with(one, errc::not_sealed)) << one.statistics().ring_error;
}

}  // namespace
}  // namespace diskhb
