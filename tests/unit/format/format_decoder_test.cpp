// SPDX-License-Identifier: BSD-3-Clause
// Compares our codec with format_decoder.py, which shares no code with it, on the same volumes.
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>

#include "support/source_path.hpp"
#include "unit/format/format_samples.hpp"

namespace diskhb::format::format_decoder_tests {
namespace {

using nlohmann::json;
using samples::bytes;

// A volume in a temporary file, which the destructor removes.
class image {
  public:
    explicit image(std::uint16_t slots) : geometry_(smallest(slots)) {
        std::string path = ::testing::TempDir() + "diskhb-image-XXXXXX";
        descriptor_ = mkstemp(path.data());
        path_ = path;
        EXPECT_GE(descriptor_, 0);
        EXPECT_EQ(ftruncate(descriptor_, static_cast<off_t>(geometry_.volume_bytes)), 0);
        superblock content;
        content.volume_uuid = samples::cluster;
        content.cluster_name = "production";
        content.geometry = geometry_;
        bytes block(geometry_.block_bytes);
        for (const std::uint64_t offset : {std::uint64_t{0}, geometry_.superblock_copy_offset()}) {
            encode_superblock(block, content, offset);
            write(offset, block);
        }
    }
    ~image() {
        close(descriptor_);
        std::filesystem::remove(path_);
    }
    image(const image&) = delete;
    image& operator=(const image&) = delete;

    const format::geometry& geometry() const { return geometry_; }

    void write(std::uint64_t offset, const bytes& content) {
        EXPECT_EQ(pwrite(descriptor_, content.data(), content.size(), static_cast<off_t>(offset)),
                  static_cast<ssize_t>(content.size()));
    }

    json decode(const std::string& options = "") const {
        const std::string program = source_path("tests/unit/format/format_decoder.py");
        const std::string command = "python3 " + program + " " + path_ + " " + options;
        const std::unique_ptr<FILE, int (*)(FILE*)> pipe(popen(command.c_str(), "r"), pclose);
        std::string text;
        char buffer[4096];
        while (const std::size_t got = std::fread(buffer, 1, sizeof buffer, pipe.get())) {
            text.append(buffer, got);
        }
        return json::parse(text);
    }

  private:
    static format::geometry smallest(std::uint16_t slots) {
        const format::geometry wanted{block_bytes_min, slots, log_bytes_min, 0};
        return make_geometry(block_bytes_min, slots, log_bytes_min, wanted.needed_bytes()).value();
    }
    format::geometry geometry_;
    std::string path_;
    int descriptor_ = -1;
};

bytes table_of(const geometry& geometry, slot_index slot, table_header header,
               const bytes& inline_frames) {
    header.node_id = slot + 1U;
    bytes block(geometry.block_bytes);
    encode_table(block, geometry, samples::cluster, header, samples::acks(geometry), inline_frames,
                 count_frames(inline_frames).value());
    return block;
}

TEST(format_decoder, reads_a_log_that_wraps_around) {
    image volume(3);
    const geometry& geometry = volume.geometry();
    const slot_index slot = samples::slot;
    const std::uint64_t first = 2 * log_bytes_min - 12288;
    const std::uint64_t padding = first + 4096;
    const std::uint64_t last = 2 * log_bytes_min;
    volume.write(geometry.log_offset(slot, first),
                 samples::batch(geometry, samples::identity(first), samples::frames({5, 0}), 500));
    bytes block(geometry.block_bytes);
    seal_padding(block, geometry, samples::identity(padding), 502);
    volume.write(geometry.log_offset(slot, padding), block);
    volume.write(geometry.log_offset(slot, last),
                 samples::batch(geometry, samples::identity(last), samples::frames({9000}), 502));
    table_header header = samples::table();
    header.tail = first;
    header.tail_sequence = 500;
    header.head = last + 12288;
    header.head_sequence = 503;
    volume.write(geometry.table_offset(slot),
                 table_of(geometry, slot, header, samples::frames({3})));

    const json report = volume.decode("--frames");
    EXPECT_EQ(report["cluster"], "production");
    EXPECT_EQ(report["uuid"], to_string(samples::cluster));
    EXPECT_EQ(report["superblock"], "ok");
    EXPECT_EQ(report["superblock_copy"], "ok");
    EXPECT_EQ(report["volume_bytes"], geometry.volume_bytes);
    ASSERT_EQ(report["nodes"].size(), 3U);
    EXPECT_EQ(report["nodes"][0]["block"], "empty_block");
    const json& node = report["nodes"][1];
    EXPECT_EQ(node["block"], "ok");
    EXPECT_EQ(node["beat"], header.sequence);
    EXPECT_EQ(node["head"], header.head);
    EXPECT_EQ(node["acknowledgements"][2]["read_sequence"], 0xb2);
    EXPECT_EQ(node["acknowledgements"][2]["beat"], 0xd2);
    EXPECT_EQ(node["inline_frames"][0]["sequence"], 503);
    EXPECT_EQ(node["inline_frames"][0]["payload"], "010203");
    const json& batches = node["batches"];
    ASSERT_EQ(batches.size(), 3U) << batches.dump(2);
    EXPECT_EQ(batches[0]["content"][1]["sequence"], 501);
    EXPECT_EQ(batches[1]["advance_bytes"], 8192);
    EXPECT_TRUE(batches[1]["content"].empty());
    EXPECT_EQ(batches[2]["content"][0]["length_bytes"], 9000);
    EXPECT_EQ(batches[2]["position"], last);
}

// format_decoder.py is never changed, so it must skip what a later version of diskhb might write.
TEST(format_decoder, skips_unknown_elements) {
    image volume(3);
    const geometry& geometry = volume.geometry();
    bytes frames = samples::frames({5, 8});
    frames[6] = std::byte{77};
    table_header header = samples::table();
    header.tail = header.head;
    header.tail_sequence = header.head_sequence;
    volume.write(geometry.table_offset(samples::slot),
                 samples::table_block(geometry, header, frames, samples::unknown_record()));
    quorum_block block = samples::quorum();
    block.ring_members = block.value.members = {};
    block.ring_members.set(0);
    volume.write(geometry.quorum_offset(samples::slot),
                 samples::quorum_block_of(geometry, block, samples::unknown_record()));
    const json table = volume.decode()["nodes"][samples::slot];
    EXPECT_EQ(table["block"], "ok");
    EXPECT_EQ(table["unknown_records"], 1);
    EXPECT_EQ(table["program_version"], "1.2.3");
    EXPECT_EQ(table["features"], "8000000000000005");
    EXPECT_EQ(table["inline_frames"][0]["kind"], "kind_77");
    EXPECT_EQ(table["inline_frames"][1]["kind"], "datagram");
    const json quorum = volume.decode("--quorum")["nodes"][samples::slot];
    EXPECT_EQ(quorum["block"], "ok");
    EXPECT_EQ(quorum["unknown_records"], 1);
    EXPECT_EQ(quorum["write_interval_us"], 20000);
    EXPECT_EQ(quorum["volume_set"]["phase"], "stable");
    EXPECT_EQ(quorum["volume_set"]["uuids"][0], to_string(samples::cluster));
}

TEST(format_decoder, finds_the_copy_of_a_lost_superblock) {
    image volume(2);
    volume.write(0, bytes(4096, std::byte{0xee}));
    const json report = volume.decode();
    EXPECT_EQ(report["superblock"], "bad_magic");
    EXPECT_EQ(report["superblock_copy"], "ok");
    EXPECT_EQ(report["slots"], 2);
}

// Random edits, three quarters of them with a correct checksum, so that all checks are reached.
TEST(format_decoder, rejects_the_same_blocks_for_the_same_reasons) {
    samples::random_edits random;
    SCOPED_TRACE(random.seed_line());
    image volume(slots_most(4096));
    const geometry& geometry = volume.geometry();
    const auto spoil = [&](const bytes& block, std::size_t fields_end) {
        bytes spoilt = block;
        for (std::size_t edits = random.below(3); edits > 0; --edits) {
            spoilt[random.below(fields_end)] ^= static_cast<std::byte>(1U << random.below(8));
        }
        if (random.below(4) != 0) {
            samples::fix_checksum(spoilt);
        }
        return spoilt;
    };
    std::vector<std::string> tables;
    std::vector<std::string> batches;
    for (slot_index slot = 0; slot < geometry.slots; ++slot) {
        table_header header = samples::table();
        header.tail = 8192;
        header.head = 12288;
        const bytes table = spoil(table_of(geometry, slot, header, samples::frames({5, 0})), 320);
        batch_identity identity = samples::identity();
        identity.slot = slot;
        const bytes batch = spoil(samples::batch(geometry, identity), 216);
        volume.write(geometry.table_offset(slot), table);
        volume.write(geometry.log_offset(slot, identity.position), batch);

        const auto view = decode_table(table, geometry, samples::cluster, slot);
        tables.push_back(view ? "ok" : samples::verdict(view));
        // Our codec gets the same bytes as format_decoder.py: from the batch to the end of the log.
        bytes ring = batch;
        ring.resize(geometry.log_bytes - identity.position);
        identity.incarnation = view ? view->incarnation : identity.incarnation;
        identity.position = view ? view->tail : identity.position;
        batches.push_back(samples::verdict(decode_batch(ring, geometry, identity)));
    }

    const json report = volume.decode();
    for (slot_index slot = 0; slot < geometry.slots; ++slot) {
        const json& node = report["nodes"][slot];
        ASSERT_EQ(node["block"], tables[slot]) << slot;
        // If an edit has moved the log's tail or head, format_decoder.py and our codec read
        // different parts of the log, so their results cannot be compared.
        if (tables[slot] == "ok" && node["tail"] == 8192 && node["head"] == 12288) {
            const json& invalid = node["invalid"];
            ASSERT_EQ(invalid.empty() ? "accepted" : invalid.begin().key(), batches[slot]) << slot;
        }
    }
}

// Random edits of quorum blocks, three quarters of them with a correct checksum.
TEST(format_decoder, rejects_the_same_quorum_blocks_for_the_same_reasons) {
    samples::random_edits random;
    SCOPED_TRACE(random.seed_line());
    image volume(slots_most(block_bytes_min));
    const geometry& geometry = volume.geometry();
    std::vector<result<quorum_block>> ours;
    for (slot_index slot = 0; slot < geometry.slots; ++slot) {
        quorum_block content = samples::quorum();
        content.node_id = slot + 1U;
        content.joined.number = content.accepted = next_ballot(1000, slot);
        content.value.epoch = content.vote_epoch = content.accepted;
        bytes block = samples::quorum_block_of(geometry, content);
        for (std::size_t edits = random.below(3); edits > 0; --edits) {
            block[random.below(560)] ^= static_cast<std::byte>(1U << random.below(8));
        }
        if (random.below(4) != 0) {
            samples::fix_checksum(block);
        }
        volume.write(geometry.quorum_offset(slot), block);
        ours.push_back(decode_quorum(block, geometry, samples::cluster, slot));
    }
    const json report = volume.decode("--quorum");
    for (slot_index slot = 0; slot < geometry.slots; ++slot) {
        const json& node = report["nodes"][slot];
        const auto& decoded = ours[slot];
        ASSERT_EQ(node["block"], decoded ? "ok" : samples::verdict(decoded)) << slot;
        if (decoded) {
            EXPECT_EQ(node["sequence"], decoded->sequence);
            EXPECT_EQ(node["score"], decoded->score);
            EXPECT_EQ(node["members"].size(), decoded->ring_members.count());
            EXPECT_EQ(node["joined"], decoded->joined.number);
            EXPECT_EQ(node["linger_ms"], decoded->linger_ms);
            EXPECT_EQ(node["clock_ns"], decoded->clock_ns);
            EXPECT_EQ(node["grant"]["renewals"], decoded->renewal);
        }
    }
}

}  // namespace
}  // namespace diskhb::format::format_decoder_tests
