// SPDX-License-Identifier: BSD-3-Clause
#include "format/quorum_block.hpp"

#include "unit/format/format_samples.hpp"

namespace diskhb::format::quorum_block_tests {
namespace {

using samples::bytes;

const geometry volume = samples::geometry();

bytes sample_block() { return samples::quorum_block_of(volume, samples::quorum()); }

// Returns the decoder's result as text. Also checks that an accepted block has the properties that
// quorum_block.hpp promises.
std::string decoded(const bytes& block) {
    const auto content = decode_quorum(block, volume, samples::cluster, samples::slot);
    if (content) {
        EXPECT_NE(content->node_id, 0U);
        EXPECT_NE(content->incarnation, 0U);
        EXPECT_NE(content->sequence, 0U);
        EXPECT_TRUE(content->ring_members.fits(volume.slots));
        EXPECT_TRUE(content->value.members.fits(volume.slots));
        EXPECT_EQ(content->granting == grant_state::none, content->value.epoch == 0);
    }
    return samples::verdict(content);
}

template <class Edit>
std::string verdict_of(const Edit& edit) {
    bytes block = sample_block();
    edit(block);
    samples::fix_checksum(block);
    return decoded(block);
}

TEST(quorum_block, survives_a_round_trip) {
    for (const std::uint32_t block_bytes : {4096U, 65536U}) {
        for (const std::uint16_t slots : {std::uint16_t{4}, slots_most(block_bytes)}) {
            const geometry other = samples::geometry(block_bytes, slots);
            quorum_block content = samples::quorum();
            content.echoes[slots - 1U] = {7, 8};
            content.ring_members.set(static_cast<slot_index>(slots - 1));
            content.value.members = content.ring_members;
            const auto back = decode_quorum(samples::quorum_block_of(other, content), other,
                                            samples::cluster, samples::slot);
            ASSERT_TRUE(back);
            EXPECT_EQ(*back, content);
        }
    }
}

TEST(quorum_block, survives_a_round_trip_in_every_node_state) {
    quorum_block content;
    content.node_id = samples::slot + 1;
    content.incarnation = 1;
    content.sequence = 1;
    for (const auto state :
         {quorum_state::starting, quorum_state::running, quorum_state::stopped}) {
        content.state = state;
        EXPECT_EQ(decoded(samples::quorum_block_of(volume, content)), "accepted");
    }
    // A ballot that the node has claimed, and a ballot that it has given up for another node's
    // higher one.
    content.value = {samples::slot + slots_max, {1, 2}, {}};
    content.joined = {content.value.epoch, 1};
    content.granting = grant_state::claimed;
    EXPECT_EQ(decoded(samples::quorum_block_of(volume, content)), "accepted");
    content.granting = grant_state::revoked;
    content.joined = {content.value.epoch + 1, 9};
    EXPECT_EQ(decoded(samples::quorum_block_of(volume, content)), "accepted");
}

TEST(quorum_block, rejects_every_single_bit_flip) {
    const auto counted = samples::flip_every_bit(sample_block(), 0, 4096, decoded);
    EXPECT_EQ(counted, samples::after_each_flip(4096));
}

TEST(quorum_block, rejects_every_truncation) {
    const auto counted = samples::truncate_everywhere(sample_block(), decoded);
    EXPECT_EQ(counted, (samples::tally{{"truncated", 4096}}));
}

TEST(quorum_block, keeps_its_invariants_for_every_value_of_every_byte) {
    const auto counted = samples::set_every_value(sample_block(), 96, 384, decoded);
    EXPECT_GT(counted.at("accepted"), 0);
    EXPECT_GT(counted.at("malformed"), 0);
    EXPECT_EQ(counted.size(), 2U);
}

// A device may write the sectors of a block in any order and stop anywhere between them.
TEST(quorum_block, rejects_every_mixture_of_two_writes) {
    quorum_block later = samples::quorum(78);
    later.granting = grant_state::revoked;
    later.vote = vote_state::no;
    later.echoes[3].sequence = 999;
    const bytes older = sample_block();
    const bytes newer = samples::quorum_block_of(volume, later);
    for (std::ptrdiff_t cut = 0; cut <= 4096; ++cut) {
        bytes mixed = newer;
        std::copy(older.begin() + cut, older.end(), mixed.begin() + cut);
        if (mixed != older && mixed != newer) {
            ASSERT_EQ(decoded(mixed), "torn") << cut;
        }
    }
}

TEST(quorum_block, reports_the_reason_for_a_mismatch) {
    const bytes block = sample_block();
    const auto verdict = [&](const bytes& from, const uuid& cluster, slot_index slot) {
        return samples::verdict(decode_quorum(from, volume, cluster, slot));
    };
    EXPECT_EQ(verdict(block, samples::cluster, samples::slot), "accepted");
    EXPECT_EQ(verdict(block, samples::other_cluster, samples::slot), "foreign");
    EXPECT_EQ(verdict(block, samples::cluster, 0), "misplaced");
    EXPECT_EQ(verdict(bytes(4096), samples::cluster, samples::slot), "empty_block");
    // A node table block in the quorum table, and a quorum block in the node table.
    EXPECT_EQ(verdict(samples::table_block(volume, samples::table()), samples::cluster, 1),
              "bad_magic");
    EXPECT_EQ(decoded(samples::with(block, 48, volume.table_offset(samples::slot))), "misplaced");
}

TEST(quorum_block, refuses_inconsistent_fields) {
    const auto with = [](std::size_t at, auto value) {
        return verdict_of([&](bytes& block) { store(std::span(block), at, value); });
    };
    EXPECT_EQ(with(32, std::uint64_t{0}), "malformed");     // no incarnation
    EXPECT_EQ(with(40, std::uint64_t{0}), "malformed");     // no sequence
    EXPECT_EQ(with(96, std::uint32_t{0}), "malformed");     // no node id
    EXPECT_EQ(with(96, std::uint32_t{1}), "malformed");     // node id differs from the holder's
    EXPECT_EQ(with(102, std::uint16_t{3}), "malformed");    // 3 echoes for 4 slots
    EXPECT_EQ(with(128, std::uint64_t{16}), "malformed");   // a member in slot 4; the last is 3
    EXPECT_EQ(with(152, std::uint64_t{0}), "malformed");    // joined ballot without incarnation
    EXPECT_EQ(with(160, std::uint64_t{1}), "malformed");    // granted, but not accepted
    EXPECT_EQ(with(168, std::uint64_t{640}), "malformed");  // a ballot of slot 0, not of slot 1
    EXPECT_EQ(with(176, std::uint32_t{1}), "malformed");    // grant held by another node
    EXPECT_EQ(with(200, std::uint64_t{1}), "malformed");    // a member in slot 64
    EXPECT_EQ(with(232, ~std::uint64_t{0}), "malformed");   // votes under an invalid epoch
    EXPECT_EQ(with(144, std::uint64_t{641 + slots_max}), "malformed");  // joined a higher ballot
}

TEST(quorum_block, checks_the_record_of_the_last_quorum) {
    for (const std::size_t at : {319U, 343U, 344U, 346U}) {
        EXPECT_EQ(decoded(samples::with(sample_block(), at, std::uint8_t{0xff})), "malformed")
            << at;
    }
}

TEST(quorum_block, ignores_reserved_bytes_and_accepts_any_advertised_value) {
    for (std::size_t at = 272; at < 384; ++at) {
        if (at < 304 || (at >= 308 && at < 312) || at >= 348) {
            EXPECT_EQ(decoded(samples::with(sample_block(), at, std::uint8_t{0xff})), "accepted")
                << at;
        }
    }
}

TEST(quorum_block, accepts_every_node_id_except_0) {
    quorum_block content = samples::quorum();
    content.granting = grant_state::none;
    content.value = {};
    const bytes block = samples::quorum_block_of(volume, content);
    for (const std::uint32_t node_id : {1U, 3U, 65537U, 0xffffffffU}) {
        const auto found = decode_quorum(samples::with(block, 96, node_id), volume,
                                         samples::cluster, samples::slot);
        ASSERT_TRUE(found) << node_id;
        EXPECT_EQ(found->node_id, node_id);
    }
}

// If a block holds the highest permitted ballot number, the next number that a node draws must not
// overflow. The block that this node writes is then malformed, which costs the node only its vote.
TEST(quorum_block, refuses_ballot_numbers_above_the_maximum) {
    quorum_block content;
    content.node_id = samples::slot + 1;
    content.incarnation = content.sequence = 1;
    for (const std::uint64_t number :
         {ballot_number_max, ballot_number_max + 1, ~std::uint64_t{0}}) {
        content.joined = {number, 1};
        EXPECT_EQ(decoded(samples::quorum_block_of(volume, content)),
                  number <= ballot_number_max ? "accepted" : "malformed");
    }
    EXPECT_GT(next_ballot(ballot_number_max, 127), ballot_number_max);
}

// Other nodes wait for a dead node for as long as the field linger_ms in its last block specifies,
// so the value of this field is limited.
TEST(quorum_block, refuses_an_excessive_linger) {
    const bytes block = sample_block();
    constexpr std::uint32_t three_days_ms = 3 * 24 * 3600 * 1000;
    EXPECT_EQ(decoded(samples::with(block, 220, std::uint32_t{0})), "accepted");
    EXPECT_EQ(decoded(samples::with(block, 220, three_days_ms)), "accepted");
    EXPECT_EQ(decoded(samples::with(block, 220, three_days_ms + 1)), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 220, ~std::uint32_t{0})), "malformed");
}

// Earlier versions write zeros there, and ignore what they read.
TEST(quorum_block, stores_brief_take_at_offset_308) {
    quorum_block content = samples::quorum();
    ASSERT_EQ(content.brief_take_ms, 0U);
    for (const std::uint32_t brief_ms : {0U, 6000U, 0xffffffffU}) {
        content.brief_take_ms = brief_ms;
        const bytes block = samples::quorum_block_of(volume, content);
        EXPECT_EQ(block, samples::with(sample_block(), 308, brief_ms));
        const auto back = decode_quorum(block, volume, samples::cluster, samples::slot);
        ASSERT_TRUE(back);
        EXPECT_EQ(*back, content);
    }
}

TEST(quorum_block, skips_and_counts_unknown_records) {
    for (const bool has_volumes : {false, true}) {
        quorum_block content = samples::quorum();
        content.volumes = has_volumes ? content.volumes : volume_set{};
        const bytes more = samples::unknown_record(900);
        const auto found = decode_quorum(samples::quorum_block_of(volume, content, more), volume,
                                         samples::cluster, samples::slot);
        ASSERT_TRUE(found);
        EXPECT_EQ(found->unknown_records, 1U);
        content.unknown_records = 1;
        EXPECT_EQ(*found, content);
    }
}

TEST(quorum_block, refuses_an_invalid_volume_set) {
    const std::size_t value_at = 384 + 4 * 16 + record_header_bytes;
    const bytes block = sample_block();
    // The phase must be 1 to 3, and the number of volumes at most 5. Any mode is accepted.
    EXPECT_EQ(decoded(samples::with(block, value_at, std::uint16_t{0})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, value_at, std::uint16_t{4})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, value_at + 2, std::uint16_t{6})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, value_at + 4, ~std::uint32_t{0})), "accepted");
    for (const std::uint32_t size : {0U, 111U, 113U, 4096U, 0xffffffffU}) {
        EXPECT_EQ(decoded(samples::with(block, value_at - 4, size)), "malformed") << size;
    }
    for (const std::uint32_t size : {1U, 112U, 3649U, 0x7ffffff8U, 0xffffffffU}) {
        EXPECT_EQ(decoded(samples::with(block, 304, size)), "malformed") << size;
    }
}

TEST(device_identity, differs_only_within_one_domain) {
    const device_identity known{1, 2};
    EXPECT_TRUE(known.is_other_than({1, 3}));
    EXPECT_FALSE(known.is_other_than({1, 2}));
    EXPECT_FALSE(known.is_other_than({2, 3}));
    EXPECT_FALSE(known.is_other_than({}));
    EXPECT_FALSE(device_identity{}.is_other_than({0, 3}));
}

}  // namespace
}  // namespace diskhb::format::quorum_block_tests
