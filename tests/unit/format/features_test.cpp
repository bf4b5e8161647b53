// SPDX-License-Identifier: BSD-3-Clause
#include "format/features.hpp"

#include <gtest/gtest.h>

#include "format/geometry.hpp"
#include "format/program_version.hpp"

namespace diskhb::format::features_tests {
namespace {

constexpr std::uint64_t version = pack_version("0.2.0");

TEST(features, are_usable_while_every_live_node_understands_them) {
    const std::vector<feature_voice> all = {{1, true, version, 0b111}, {2, true, version, 0b101}};
    EXPECT_EQ(usable_features(0b1111, all), 0b101U);
    EXPECT_EQ(usable_features(0b10, all), 0U);
    EXPECT_EQ(usable_features(0b1111, {}), 0b1111U);
    EXPECT_EQ(nodes_without(1, all), (std::vector<std::uint32_t>{2}));
    EXPECT_TRUE(nodes_without(0, all).empty());
}

TEST(features, do_not_wait_for_a_node_that_is_gone) {
    EXPECT_EQ(usable_features(0b1, std::vector<feature_voice>{{1, false, version, 0}}), 0b1U);
    EXPECT_TRUE(nodes_without(0, std::vector<feature_voice>{{1, false, version, 0}}).empty());
}

TEST(features, wait_for_a_node_that_states_no_version) {
    const std::vector<feature_voice> silent = {{7, true, 0, ~std::uint64_t{0}}};
    EXPECT_EQ(usable_features(0b1, silent), 0U);
    EXPECT_EQ(nodes_without(0, silent), (std::vector<std::uint32_t>{7}));
}

TEST(features, have_names) {
    EXPECT_EQ(feature_names(0b11), (std::vector<std::string>{"set_datagrams", "daemon_messages"}));
    EXPECT_EQ(feature_names(std::uint64_t{1} << 17), (std::vector<std::string>{"bit_17"}));
    EXPECT_EQ(feature_name(63), "test");
}

TEST(program_version, is_one_number_with_a_text_form) {
    EXPECT_EQ(pack_version("1.2.3"), 0x0001000200030000U);
    EXPECT_EQ(pack_version("0.1.0"), 0x0000000100000000U);
    EXPECT_EQ(pack_version("1.2"), 0x0001000200000000U);
    EXPECT_EQ(pack_version("1.2.3.4"), 0x0001000200030004U);
    EXPECT_EQ(pack_version("1.2.3-rc1"), 0x0001000200030000U);
    EXPECT_EQ(version_text(program_version()), DISKHB_VERSION);
    EXPECT_EQ(version_text(0x0001000200030004U), "1.2.3.4");
    EXPECT_EQ(version_text(0), "not stated");
    EXPECT_EQ(version_text(~std::uint64_t{0}), "65535.65535.65535.65535");
}

TEST(default_slot, gives_every_id_one_slot_or_none) {
    EXPECT_EQ(default_slot(1), 0);
    EXPECT_EQ(default_slot(slots_max), slots_max - 1);
    for (const std::uint32_t node_id : {0U, slots_max + 1U, 65536U, 65537U, 0xffffffffU}) {
        EXPECT_EQ(default_slot(node_id), no_slot) << node_id;
    }
    for (slot_index slot = 0; slot < slots_max; ++slot) {
        EXPECT_EQ(default_slot(slot + 1U), slot);
    }
}

}  // namespace
}  // namespace diskhb::format::features_tests
