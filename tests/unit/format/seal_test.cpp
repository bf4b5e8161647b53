// SPDX-License-Identifier: BSD-3-Clause
// The blocks and the superblock of a sealed volume.
#include <algorithm>
#include <set>

#include "format/slot_map.hpp"
#include "support/sealed_volume.hpp"
#include "support/volume_file.hpp"
#include "unit/format/format_samples.hpp"

namespace diskhb::format {
namespace {

using samples::bytes;
using samples::verdict;

class seal_test : public testing::Test {
  protected:
    bytes table_by(const sealer& volume) const {
        bytes block(geometry_.block_bytes, std::byte{0xee});
        encode_table(block, geometry_, volume, samples::table(), samples::acks(geometry_), frames_,
                     1);
        return block;
    }
    bytes quorum_by(const sealer& volume) const {
        bytes block(geometry_.block_bytes, std::byte{0xee});
        encode_quorum(block, geometry_, volume, samples::quorum());
        return block;
    }
    static batch_identity identity_in(const sealer& volume) {
        batch_identity identity = samples::identity();
        identity.seal = &volume;
        return identity;
    }
    bytes batch_by(const sealer& volume) const {
        return samples::batch(geometry_, identity_in(volume), frames_);
    }
    std::string table_verdict(const bytes& block, slot_index slot = samples::slot) const {
        return verdict(decode_table(block, geometry_, reader_, slot));
    }
    std::string quorum_verdict(const bytes& block) const {
        return verdict(decode_quorum(block, geometry_, reader_, samples::slot));
    }
    std::string batch_verdict(const bytes& block) const {
        return verdict(decode_batch(block, geometry_, identity_in(reader_)));
    }
    // An envelope and 32 bytes.
    bytes small_block(const bytes& content = samples::payload(32)) const {
        bytes block(small_.length_bytes, std::byte{0xee});
        store_bytes(block, envelope_bytes, content);
        writer_.close(block, small_, 2);
        return block;
    }

    // Changes each byte in turn. A change of the fields that say where the block belongs may have
    // another name than "forged"; the seal covers these too, as opens_no_changed_block shows.
    static void expect_every_change_found(const bytes& block, const samples::judge& decide) {
        ASSERT_EQ(decide(block), "accepted");
        for (std::size_t at = 0; at < block.size(); ++at) {
            bytes changed = block;
            changed[at] ^= std::byte{1};
            const std::string unrepaired = decide(changed);
            ASSERT_TRUE(at < 16 ? unrepaired != "accepted" : unrepaired == "torn") << at;
            samples::fix_checksum(changed);
            if (changed != block) {
                const std::string repaired = decide(changed);
                ASSERT_TRUE(at < key_id_at ? repaired != "accepted" : repaired == "forged") << at;
            }
        }
    }

    geometry geometry_ = samples::geometry();
    bytes frames_ = samples::frames({200});
    sealer writer_{samples::cluster, test::key_from()};
    sealer reader_{samples::cluster, test::key_from()};
    envelope small_{block_kind::table, 1,   128, samples::cluster, samples::incarnation,
                    (3U << 24) + 77,   8192};
};

TEST_F(seal_test, has_the_bytes_that_seal_reference_py_computes) {
    EXPECT_EQ(samples::hex(small_block()),
              "4449534b48424e540200010080000000101112131415161718191a1b1c1d1e1f"
              "08070605040302014d0000030000000000200000000000002c5551a502000000"
              "951bfe66497acccd43b8ecb043e108f3fa9b6cafce689c805966dc514904d913"
              "d7a470f55f0ceefd87e25243b569cec3c301e69cb67c4040727a093210958b5e");
}

TEST_F(seal_test, lets_every_kind_of_block_survive_a_round_trip) {
    const bytes block = table_by(writer_);
    const auto table = decode_table(block, geometry_, reader_, samples::slot);
    ASSERT_TRUE(table);
    EXPECT_EQ(decode_quorum(quorum_by(writer_), geometry_, reader_, samples::slot).value(),
              samples::quorum());
    const bytes large = samples::frames({65536, 3, 9000});
    const bytes written = samples::batch(geometry_, identity_in(writer_), large);
    const auto batch = decode_batch(written, geometry_, identity_in(reader_));
    ASSERT_TRUE(batch);
    EXPECT_TRUE(std::ranges::equal(batch->frames, large));
    // A table block stays valid while the batches that it announces are opened.
    EXPECT_EQ(static_cast<const table_header&>(*table), samples::table());
    EXPECT_EQ(acknowledgement_of(*table, 3), samples::acks(geometry_)[3]);
    EXPECT_TRUE(std::ranges::equal(table->inline_frames, frames_));

    bytes padding(geometry_.block_bytes);
    seal_padding(padding, geometry_, identity_in(writer_), 5);
    EXPECT_EQ(decode_batch(padding, geometry_, identity_in(reader_)).value().advance_bytes,
              geometry_.log_bytes - 8192);
}

TEST_F(seal_test, shows_the_owner_of_a_slot_with_and_without_the_key) {
    superblock locked = test::sealed(test::small_superblock());
    locked.volume_uuid = samples::cluster;
    locked.key = {};
    EXPECT_EQ(verdict(decode_table(table_by(writer_), geometry_, sealer(locked), 1)),
              "key_missing");
    for (const sealer& volume : {reader_, sealer(locked)}) {
        EXPECT_EQ(owner_in(table_by(writer_), block_kind::table, geometry_, volume, 1),
                  (slot_owner{2, slot_content::written}));
        for (const block_kind kind : {block_kind::table, block_kind::quorum}) {
            bytes block(geometry_.block_bytes);
            encode_reservation(block, kind, geometry_, writer_, 3, 77);
            EXPECT_EQ(owner_in(block, kind, geometry_, volume, 3),
                      (slot_owner{77, slot_content::reserved}));
        }
    }
    const bytes claimed = samples::with(table_by(writer_), sealed_node_id_at, std::uint32_t{9});
    EXPECT_EQ(owner_in(claimed, block_kind::table, geometry_, reader_, 1),
              (slot_owner{0, slot_content::damaged}));
}

TEST_F(seal_test, tells_forged_from_torn_in_every_byte) {
    expect_every_change_found(table_by(writer_), [&](const bytes& b) { return table_verdict(b); });
    expect_every_change_found(quorum_by(writer_),
                              [&](const bytes& b) { return quorum_verdict(b); });
    expect_every_change_found(batch_by(writer_), [&](const bytes& b) { return batch_verdict(b); });
}

TEST_F(seal_test, opens_no_changed_block) {
    const auto opened = [&](const bytes& block) { return verdict(reader_.open(block, small_)); };
    EXPECT_EQ(samples::flip_every_bit(small_block(), 0, checksum_at, opened),
              (samples::tally{{"forged", 64 * 8}}));
    EXPECT_EQ(samples::flip_every_bit(small_block(), nonce_at, 128, opened),
              (samples::tally{{"forged", 60 * 8}}));
    EXPECT_EQ(opened(small_block()), "accepted");
}

TEST_F(seal_test, rejects_blocks_without_a_seal_or_with_another_key) {
    for (const sealer& other :
         {sealer(samples::cluster), sealer(samples::cluster, test::key_from(1))}) {
        const auto with_our_id = [](const bytes& block) {
            return samples::with(block, key_id_at, test::key_from()->id());
        };
        EXPECT_EQ(table_verdict(table_by(other)), "forged");
        EXPECT_EQ(table_verdict(with_our_id(table_by(other))), "forged");
        EXPECT_EQ(quorum_verdict(with_our_id(quorum_by(other))), "forged");
        EXPECT_EQ(batch_verdict(with_our_id(batch_by(other))), "forged");
    }
}

TEST_F(seal_test, rejects_a_block_that_was_moved_to_another_slot) {
    const bytes block = table_by(writer_);
    EXPECT_EQ(table_verdict(block, 2), "misplaced");
    const bytes renamed = samples::with(block, 10, std::uint16_t{2});
    EXPECT_EQ(table_verdict(samples::with(renamed, place_at, geometry_.table_offset(2)), 2),
              "forged");
}

TEST_F(seal_test, leaves_nothing_in_clear_behind_the_envelope) {
    const sealer unsealed(samples::cluster);
    for (const auto& [block, clear] : {std::pair(table_by(writer_), table_by(unsealed)),
                                       std::pair(quorum_by(writer_), quorum_by(unsealed)),
                                       std::pair(batch_by(writer_), batch_by(unsealed))}) {
        for (std::size_t at = envelope_bytes; at < block.size(); at += 4) {
            ASSERT_NE(load<std::uint32_t>(block, at), load<std::uint32_t>(clear, at)) << at;
        }
    }
}

// As a virtual machine does that is restored with its memory.
TEST_F(seal_test, has_another_nonce_for_other_content_in_the_same_envelope) {
    std::set<std::string> nonces;
    samples::flip_every_bit(samples::payload(32), 0, 32, [&](const bytes& content) {
        const bytes block = small_block(content);
        return *nonces.insert(samples::hex(std::span(block).subspan(nonce_at, 12))).first;
    });
    EXPECT_EQ(nonces.size(), 256U);
}

// open() takes the key from the fields that it is given, and everything else from the block.
TEST_F(seal_test, has_another_key_for_another_slot_incarnation_kind_era_or_volume) {
    const auto opened_after = [&](const std::function<void(envelope&)>& change) {
        envelope fields = small_;
        change(fields);
        return verdict(sealer(reader_).open(small_block(), fields));
    };
    EXPECT_EQ(opened_after([](envelope& fields) { ++fields.sequence; }), "accepted");
    EXPECT_EQ(opened_after([](envelope& fields) { ++fields.slot; }), "forged");
    EXPECT_EQ(opened_after([](envelope& fields) { ++fields.incarnation; }), "forged");
    EXPECT_EQ(opened_after([](envelope& fields) { fields.kind = block_kind::quorum; }), "forged");
    EXPECT_EQ(opened_after([](envelope& fields) { fields.sequence += 1U << 24; }), "forged");
    EXPECT_EQ(opened_after([](envelope& fields) { ++fields.volume_uuid[15]; }), "forged");
}

TEST_F(seal_test, follows_a_writer_from_one_era_and_incarnation_to_the_next) {
    for (int round = 0; round < 4; ++round) {
        (round % 2 == 0 ? small_.sequence : small_.incarnation) += 1U << 24;
        EXPECT_EQ(verdict(reader_.open(small_block(), small_)), "accepted");
        EXPECT_EQ(verdict(sealer(reader_).open(small_block(), small_)), "accepted");
    }
}

class sealed_superblock : public testing::Test {
  protected:
    bytes block_at(std::uint64_t offset) const {
        bytes block(content_.geometry.block_bytes);
        encode_superblock(block, content_, offset);
        return block;
    }
    std::string unlocked(const bytes& block, std::uint64_t offset = 0) const {
        auto found = decode_superblock(block, offset);
        const auto error = found ? unlock_superblock(*found, keys_) : found.error();
        return error ? error_name(static_cast<errc>(error.value())) : "accepted";
    }

    superblock content_ = test::sealed(test::small_superblock());
    std::vector<shared_key> keys_{test::key_from(1), test::key_from(), test::key_from(2)};
};

TEST_F(sealed_superblock, is_read_and_copied_without_the_key) {
    const std::uint64_t end = content_.geometry.superblock_copy_offset();
    const superblock found = decode_superblock(block_at(end), end).value();
    EXPECT_EQ(found, content_);
    EXPECT_EQ(found.key.get(), nullptr);
    content_ = found;
    EXPECT_EQ(unlocked(block_at(0)), "accepted");
    EXPECT_EQ(unlocked(block_at(end), end), "accepted");
}

TEST_F(sealed_superblock, finds_its_key_among_others) {
    superblock found = decode_superblock(block_at(0), 0).value();
    ASSERT_FALSE(unlock_superblock(found, keys_));
    EXPECT_EQ(found.key.get(), keys_[1].get());
    keys_.erase(keys_.begin() + 1);
    EXPECT_EQ(unlocked(block_at(0)), "key_wrong");
}

TEST_F(sealed_superblock, is_never_accepted_with_a_changed_byte) {
    const bytes block = block_at(0);
    for (std::size_t at = 0; at < 600; ++at) {
        const bytes changed =
            samples::with(block, at, static_cast<std::uint8_t>(block[at] ^ std::byte{1}));
        EXPECT_EQ(unlocked(changed) == "accepted", changed == block) << at;
    }
    EXPECT_EQ(unlocked(samples::with(block, 256, std::uint8_t{'b'})), "forged");  // its name
    EXPECT_EQ(unlocked(samples::with(block, 4095, std::uint8_t{1})), "forged");
    EXPECT_EQ(unlocked(samples::with(block, 160, std::uint32_t{2})), "unknown_seal");
    EXPECT_EQ(unlocked(samples::with(block, 160, std::uint32_t{0})), "malformed");
    EXPECT_EQ(unlocked(samples::with(block, 136, std::uint64_t{0})), "malformed");
}

}  // namespace
}  // namespace diskhb::format
