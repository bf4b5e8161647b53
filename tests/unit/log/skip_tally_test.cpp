// SPDX-License-Identifier: BSD-3-Clause
// Which frames of a log a reader may skip, and what work a set of datagrams is.
#include "log/skip_tally.hpp"

#include <gmock/gmock.h>

#include <vector>

#include "format/datagram_set.hpp"

namespace diskhb::log::skip_tally_tests {
namespace {

using testing::ElementsAre;

class skip_tally_test : public testing::Test {
  protected:
    // The first byte of a datagram is its role.
    static std::vector<std::byte> datagram(datagram_role role) {
        return std::vector(100, static_cast<std::byte>(role));
    }
    void write(const std::vector<format::slot_index>& destinations,
               datagram_role role = datagram_role::keepalive) {
        std::vector<std::byte> area(65536);
        std::size_t offset = 0;
        for (const format::slot_index to : destinations) {
            ASSERT_TRUE(format::append_frame(
                area, offset, {to, format::frame_kind::datagram, 0, datagram(role)}));
        }
        tally_.on_batch(area, head_, static_cast<std::uint32_t>(destinations.size()), &classify_);
        head_ += destinations.size();
    }
    std::vector<int> of_three_slots() const {
        const auto counts = tally_.before(head_);
        return {counts.begin(), counts.begin() + 3};
    }

    const datagram_classifier classify_ = [](std::span<const std::byte> payload) {
        return static_cast<datagram_role>(payload[0]);
    };
    skip_tally tally_;
    std::uint64_t head_ = UINT64_MAX - 1;
};

TEST_F(skip_tally_test, counts_the_keepalives_since_the_last_frame_for_a_node) {
    write({0, 1, 1});
    EXPECT_THAT(of_three_slots(), ElementsAre(2, 0, 3));
    write({64}, datagram_role::keepalive_or_leading);
    EXPECT_THAT(of_three_slots(), ElementsAre(0, 1, 4));
    write(std::vector<format::slot_index>(300, 1));
    EXPECT_THAT(of_three_slots(), ElementsAre(255, 0, 255));
}

TEST_F(skip_tally_test, lets_nobody_skip_work_or_a_frame_for_all) {
    write({1}, datagram_role::filler);
    EXPECT_THAT(of_three_slots(), ElementsAre(0, 0, 0));
    write({format::every_slot});
    EXPECT_THAT(of_three_slots(), ElementsAre(0, 0, 0));
}

TEST_F(skip_tally_test, lets_nobody_skip_a_gap) {
    write({1});
    head_ += 5;
    EXPECT_THAT(of_three_slots(), ElementsAre(0, 0, 0));
    write({1});
    EXPECT_THAT(of_three_slots(), ElementsAre(1, 0, 1));
}

TEST_F(skip_tally_test, takes_a_set_for_data_unless_it_is_filler) {
    const auto work_of_set = [&](datagram_role role) {
        const auto payload = datagram(role);
        const std::vector<format::frame> members{{1, format::frame_kind::datagram, 0, payload},
                                                 {2, format::frame_kind::datagram, 0, payload}};
        std::vector<std::byte> area(4096);
        std::size_t offset = 0;
        format::append_datagram_set(area, offset, members);
        return work_of(*format::frame_reader(area).next(), &classify_);
    };
    EXPECT_EQ(work_of_set(datagram_role::filler), work::filler);
    EXPECT_EQ(work_of_set(datagram_role::keepalive_or_leading), work::data);
}

}  // namespace
}  // namespace diskhb::log::skip_tally_tests
