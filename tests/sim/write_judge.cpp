// SPDX-License-Identifier: BSD-3-Clause
#include "write_judge.hpp"

#include <fmt/format.h>

#include "format/batch.hpp"
#include "format/table_block.hpp"
#include "log/sequence.hpp"

namespace diskhb::sim {

void write_judge::on_write(std::span<const std::byte> bytes, std::uint64_t now_ns) {
    const auto slot = static_cast<format::slot_index>(node_id_ - 1);
    if (const auto block = format::decode_table(bytes, volume_.geometry, sealer(), slot)) {
        on_frames(block->incarnation, block->head_sequence, block->inline_frames, now_ns);
        return;
    }
    const auto fields = format::unseal(bytes, format::block_kind::batch);
    if (!fields) {
        judge_->violated(fmt::format("node {} wrote what is no block of its own", node_id_));
        return;
    }
    const format::batch_identity identity{volume_.volume_uuid, slot, fields->incarnation,
                                          fields->place, &sealer()};
    if (const auto batch = format::decode_batch(bytes, volume_.geometry, identity)) {
        on_frames(fields->incarnation, batch->first_sequence, batch->frames, now_ns);
    } else {
        judge_->violated(fmt::format("node {} wrote a batch that is none", node_id_));
    }
}

void write_judge::on_frames(std::uint64_t incarnation, std::uint64_t first_sequence,
                            std::span<const std::byte> frames, std::uint64_t now_ns) {
    if (incarnation != incarnation_) {
        incarnation_ = incarnation;
        next_sequence_.reset();
    }
    std::uint64_t sequence = first_sequence;
    for (format::frame_reader reader(frames); !reader.at_end(); ++sequence) {
        const auto frame = reader.next();
        const bool is_new = !next_sequence_ || !log::before(sequence, *next_sequence_);
        if (is_new && now_ns - frame->submitted_ns > ttl_ns_) {
            judge_->violated(fmt::format("node {} wrote a frame that had waited for {} ms",
                                         node_id_, (now_ns - frame->submitted_ns) / 1'000'000));
        }
    }
    if (!next_sequence_ || log::before(*next_sequence_, sequence)) {
        next_sequence_ = sequence;
    }
}

}  // namespace diskhb::sim
