// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/slot_report.hpp"

#include <map>

#include "format/batch.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::format {
BOOST_DESCRIBE_ENUM(node_state, running, stopped)
BOOST_DESCRIBE_ENUM(frame_kind, datagram, message, echo_request, echo_reply, set_datagram,
                    daemon_message, test)
}  // namespace diskhb::format

namespace diskhb::cli {
namespace {

control::dumped_frame dumped(const format::frame& frame, const format::slot_map& slots) {
    const auto unnamed = "kind_" + std::to_string(static_cast<unsigned>(frame.kind));
    const auto to = frame.destination;
    return {frame.payload.size(),
            to == format::every_slot ? "all" : std::to_string(slots.node_of(to)),
            boost::describe::enum_to_string(frame.kind, unnamed.c_str()),
            {frame.submitted_ns}};
}

// The length of a damaged batch is unknown, so the walk continues block by block to the next intact
// batch.
void walk_log(std::span<const std::byte> log, const format::geometry& geometry,
              format::batch_identity at, control::dumped_block& output) {
    std::map<std::string, std::uint64_t> invalid;
    while (at.position - output.tail < output.head - output.tail) {
        const auto rest = log.subspan(at.position & (log.size() - 1));
        if (const auto batch = format::decode_batch(rest, geometry, at)) {
            output.batches.push_back({at.position, batch->first_sequence, batch->frame_count,
                                      batch->length_bytes, batch->advance_bytes,
                                      batch->unknown_records});
            at.position += batch->advance_bytes;
        } else {
            ++invalid[volume::block_state_text(batch.error())];
            at.position += geometry.block_bytes;
        }
    }
    output.invalid.assign(invalid.begin(), invalid.end());
}

}  // namespace

slot_report report_slot(std::span<const std::byte> block,
                        const std::function<std::span<const std::byte>()>& read_log,
                        const format::superblock& volume, format::slot_index slot,
                        const format::slot_map& slots) {
    const format::sealer sealer(volume);
    const auto table = format::decode_table(block, volume.geometry, sealer, slot);
    slot_report report{
        table.error(), {}, {slots.node_of(slot), volume::block_state_text(table.error()), {}}};
    if (!table) {
        return report;
    }
    report.header = *table;
    auto& output = report.output.content.emplace();
    static_cast<control::statement_output&>(output) = output_of(table->statement);
    output.node_id = table->node_id;
    output.state = boost::describe::enum_to_string(table->state, "unknown");
    output.incarnation = incarnation_text(table->incarnation);
    output.unknown_records = table->unknown_records;
    output.beat = table->sequence;
    output.clock_ns = {table->clock_ns};
    output.tail = table->tail;
    output.tail_sequence = table->tail_sequence;
    output.head = table->head;
    output.head_sequence = table->head_sequence;
    for (format::slot_index peer = 0; peer < volume.geometry.slots; ++peer) {
        if (const auto each = format::acknowledgement_of(*table, peer); each.incarnation != 0) {
            output.acknowledgements.push_back(
                {slots.node_of(peer), incarnation_text(each.incarnation), each.read_sequence,
                 each.message_sequence, each.beat});
        }
    }
    for (format::frame_reader reader(table->inline_frames); !reader.at_end();) {
        const auto frame = reader.next();
        if (!frame) {
            break;
        }
        output.inline_frames.push_back(dumped(*frame, slots));
    }
    if (table->head != table->tail) {
        walk_log(read_log(), volume.geometry,
                 {volume.volume_uuid, slot, table->incarnation, table->tail, &sealer}, output);
    }
    return report;
}

}  // namespace diskhb::cli
