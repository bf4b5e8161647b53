// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/slot_report.hpp"

#include <algorithm>

#include "plugin/volume/volume_text.hpp"

namespace diskhb::cli {
namespace {

std::vector<frame_report> report_frames(std::span<const std::byte> area) {
    std::vector<frame_report> frames;
    format::frame_reader reader(area);
    while (!reader.at_end()) {
        const auto frame = reader.next();
        if (!frame) {
            break;
        }
        frames.push_back(
            {frame->payload.size(), frame->destination, frame->kind, frame->submitted_ns});
    }
    return frames;
}

std::vector<control::dumped_acknowledgement> output_of_acknowledgements(const slot_report& report) {
    std::vector<control::dumped_acknowledgement> list;
    for (format::slot_index peer = 0; peer < report.acknowledgements.size(); ++peer) {
        const auto& each = report.acknowledgements[peer];
        if (each.incarnation != 0) {
            list.push_back({report.slots.node_of(peer), incarnation_text(each.incarnation),
                            each.read_sequence, each.message_sequence, each.beat});
        }
    }
    return list;
}

}  // namespace

slot_report report_table(std::span<const std::byte> block, const format::superblock& volume,
                         format::slot_index slot) {
    slot_report report;
    report.slot = slot;
    const auto decoded = format::decode_table(block, volume.geometry, volume.volume_uuid, slot);
    if (!decoded) {
        report.table_error = decoded.error();
        return report;
    }
    report.header = *decoded;
    report.unknown_records = decoded->unknown_records;
    for (format::slot_index peer = 0; peer < volume.geometry.slots; ++peer) {
        report.acknowledgements.push_back(format::acknowledgement_of(*decoded, peer));
    }
    report.inline_frames = report_frames(decoded->inline_frames);
    return report;
}

void report_ring(slot_report& report, std::span<const std::byte> ring,
                 const format::superblock& volume) {
    const std::uint64_t log_bytes = report.header.head - report.header.tail;
    std::uint64_t walked_bytes = 0;
    while (walked_bytes < log_bytes) {
        const std::uint64_t position = report.header.tail + walked_bytes;
        const auto rest = ring.subspan(position & (ring.size() - 1));
        const auto batch = format::decode_batch(
            rest, volume.geometry,
            {volume.volume_uuid, report.slot, report.header.incarnation, position});
        if (batch) {
            report.batches.push_back({position, batch->first_sequence, batch->frame_count,
                                      batch->length_bytes, batch->advance_bytes,
                                      batch->unknown_records});
            walked_bytes += batch->advance_bytes;
        } else {
            ++report.invalid[block_state_text(batch.error())];
            walked_bytes += volume.geometry.block_bytes;
        }
    }
}

const char* node_state_text(format::node_state state) noexcept {
    switch (state) {
        case format::node_state::running:
            return "running";
        case format::node_state::stopped:
            return "stopped";
    }
    return "unknown";
}

std::string frame_kind_text(format::frame_kind kind) {
    switch (kind) {
        case format::frame_kind::datagram:
            return "datagram";
        case format::frame_kind::message:
            return "message";
        case format::frame_kind::echo_request:
            return "echo_request";
        case format::frame_kind::echo_reply:
            return "echo_reply";
        case format::frame_kind::set_datagram:
            return "set_datagram";
        case format::frame_kind::daemon_message:
            return "daemon_message";
        case format::frame_kind::test:
            return "test";
    }
    return "kind_" + std::to_string(static_cast<unsigned>(kind));
}

std::string destination_text(format::slot_index destination, const format::slot_map& slots) {
    return destination == format::every_slot ? "all" : std::to_string(slots.node_of(destination));
}

control::dumped_slot<control::dumped_block> output_of(const slot_report& report) {
    control::dumped_slot<control::dumped_block> slot{
        report.slots.node_of(report.slot), block_state_text(report.table_error), {}};
    if (report.table_error) {
        return slot;
    }
    const auto& header = report.header;
    auto& block = slot.content.emplace();
    static_cast<control::statement_output&>(block) = output_of(header.statement);
    block.node_id = header.node_id;
    block.state = node_state_text(header.state);
    block.incarnation = incarnation_text(header.incarnation);
    block.unknown_records = report.unknown_records;
    block.beat = header.sequence;
    block.clock_ns = {header.clock_ns};
    block.tail = header.tail;
    block.tail_sequence = header.tail_sequence;
    block.head = header.head;
    block.head_sequence = header.head_sequence;
    block.acknowledgements = output_of_acknowledgements(report);
    for (const auto& each : report.inline_frames) {
        block.inline_frames.push_back({each.length_bytes,
                                       destination_text(each.destination, report.slots),
                                       frame_kind_text(each.kind),
                                       {each.submitted_ns}});
    }
    for (const auto& each : report.batches) {
        block.batches.push_back({each.position, each.first_sequence, each.frames, each.length_bytes,
                                 each.advance_bytes, each.unknown_records});
    }
    block.invalid.assign(report.invalid.begin(), report.invalid.end());
    return slot;
}

}  // namespace diskhb::cli
