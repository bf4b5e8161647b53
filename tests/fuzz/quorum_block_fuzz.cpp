// SPDX-License-Identifier: BSD-3-Clause
// An arbitrary quorum block must be rejected, or decoded to fields that are in range and
// consistent.
#include "format/quorum_block.hpp"

#include "fuzz_target.hpp"

namespace diskhb::fuzz::quorum_block {
namespace {

void decode(std::span<const std::byte> block) {
    const auto volume = fuzz::geometry();
    const auto content = format::decode_quorum(block, volume, fuzz::cluster, fuzz::slot);
    if (!content) {
        return;
    }
    fuzz::require(content->node_id != 0, "the node has an id");
    fuzz::require(content->incarnation != 0 && content->sequence != 0, "neither is 0");
    fuzz::require(content->ring_members.fits(volume.slots), "members have slots");
    fuzz::require(content->value.members.fits(volume.slots), "members of a grant have slots");
    if (content->granting == format::grant_state::none) {
        fuzz::require(content->value == format::grant{}, "no grant, no value");
    } else {
        fuzz::require(format::ballot_slot(content->value.epoch) == fuzz::slot, "its own ballot");
    }
    for (std::size_t peer = volume.slots; peer < content->echoes.size(); ++peer) {
        fuzz::require(content->echoes[peer] == format::quorum_echo{}, "no echo without slot");
    }
    fuzz::require(content->joined.number <= format::ballot_number_max, "no ballot runs over");
    fuzz::require(content->linger_ms <= 3U * 24 * 3600 * 1000,
                  "no vote outlives its block for long");
    // Encoding and decoding the content again must not change it. This only applies if the node id
    // belongs to this slot and no record was skipped.
    if (format::default_slot(content->node_id) != fuzz::slot || content->unknown_records != 0) {
        return;
    }
    std::vector<std::byte> again(volume.block_bytes);
    format::encode_quorum(again, volume, fuzz::cluster, *content);
    const auto back = format::decode_quorum(again, volume, fuzz::cluster, fuzz::slot);
    fuzz::require(back && *back == *content, "it survives being written");
}

}  // namespace

void test(input bytes) {
    fuzz::with_and_without_repair(bytes, std::span<const char, 8>("DISKHBQT", 8), decode);
}

}  // namespace diskhb::fuzz::quorum_block
