// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/facts/quorum_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/quorum/lease/block_names.hpp"
#include "plugin/quorum/lease/node_slots.hpp"
#include "plugin/quorum/lease/partition.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

control::nullable<control::dumped_volume_set> output_of(const format::volume_set& volumes) {
    if (volumes.phase == format::volume_set_phase::not_stated) {
        return {};
    }
    control::dumped_volume_set output{name_of(volumes.phase),   volumes.mode,
                                      volumes.generation,       bits_text(volumes.digest),
                                      bits_text(volumes.other), {}};
    for (std::size_t index = 0; index < volumes.count; ++index) {
        output.uuids.push_back(format::to_string(volumes.uuids[index]));
    }
    return output;
}

std::string members_text(const std::vector<std::uint32_t>& members) {
    return members.empty() ? "none" : fmt::format("{}", fmt::join(members, " "));
}

std::string grant_line(const control::dumped_grant& grant, const format::quorum_block& block) {
    auto line = fmt::format("    grant {}: {}, for ring {} with nodes {}", grant.epoch, grant.state,
                            grant.ring, members_text(grant.members));
    if (block.granting == format::grant_state::granted && block.clock_ns >= block.granted_at_ns) {
        line += fmt::format(", held for {:.1f} s, renewed {} times",
                            static_cast<double>(block.clock_ns - block.granted_at_ns) / 1e9,
                            grant.renewals);
    }
    return line + (block.successor.known() ? ", handed over to ring " + grant.successor : "") +
           "\n";
}

}  // namespace

volume::quorum_slot_report report_quorum_slot(std::span<const std::byte> block,
                                              const format::superblock& volume,
                                              format::slot_index slot) {
    const auto decoded =
        format::decode_quorum(block, volume.geometry, format::sealer(volume), slot);
    return {slot, decoded.error(), decoded ? *decoded : format::quorum_block()};
}

std::vector<volume::quorum_slot_report> read_quorum_table(const std::string& path,
                                                          const device::opened_volume& volume) {
    const auto& geometry = volume.superblock.geometry;
    volume_io reader(path, *volume.device, geometry.table_bytes());
    const auto table = reader.read(geometry.quorum_offset(), geometry.table_bytes());
    format::slot_map map(geometry.slots);
    map.note_table(table, format::block_kind::quorum, geometry, format::sealer(volume.superblock));
    std::vector<volume::quorum_slot_report> slots;
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        slots.push_back(report_quorum_slot(
            table.subspan(std::size_t{slot} * geometry.block_bytes, geometry.block_bytes),
            volume.superblock, slot));
        slots.back().slots = map;
    }
    return slots;
}

control::dumped_slot<control::dumped_quorum_block> output_of(
    const volume::quorum_slot_report& report) {
    control::dumped_slot<control::dumped_quorum_block> slot{
        report.node_id(), volume::block_state_text(report.error), {}};
    if (report.error) {
        return slot;
    }
    const auto& block = report.block;
    auto& output = slot.content.emplace();
    static_cast<control::statement_output&>(output) = cli::output_of(block.statement);
    output.node_id = block.node_id;
    output.state = name_of(block.state);
    output.incarnation = incarnation_text(block.incarnation);
    output.volume_set = output_of(block.volumes);
    output.unknown_records = block.unknown_records;
    output.sequence = block.sequence;
    output.ready = block.ready;
    output.score = block.score;
    output.heuristics = name_of(block.heuristics);
    output.ring = quorumd::ring_text(block.ring);
    output.members = quorumd::nodes_of(block.ring_members, report.slots);
    output.vote = name_of(block.vote);
    output.vote_epoch = block.vote_epoch;
    if (block.granting != format::grant_state::none) {
        output.grant = control::dumped_grant{name_of(block.granting),
                                             block.value.epoch,
                                             quorumd::ring_text(block.value.ring),
                                             quorumd::nodes_of(block.value.members, report.slots),
                                             block.renewal,
                                             {block.granted_at_ns},
                                             quorumd::ring_text(block.successor)};
    }
    output.joined = block.joined.number;
    output.joined_incarnation = incarnation_text(block.joined.incarnation);
    output.accepted = block.accepted;
    output.linger_ms = block.linger_ms;
    output.clock_ns = {block.clock_ns};
    output.device_domain = incarnation_text(block.device.domain);
    output.device_value = incarnation_text(block.device.value);
    for (format::slot_index peer = 0; peer < block.echoes.size(); ++peer) {
        if (const auto& each = block.echoes[peer]; each.incarnation != 0) {
            output.heard.push_back(
                {report.slots.node_of(peer), incarnation_text(each.incarnation), each.sequence});
        }
    }
    return slot;
}

std::string to_text(const volume::quorum_slot_report& report) {
    const auto& block = report.block;
    if (report.error || block.incarnation == format::reservation_incarnation) {
        return no_block_line(report.node_id(), report.error);
    }
    const auto shown = *output_of(report).content;
    auto text = fmt::format(
        "node {:<3}  {}{}  ring {} with nodes {}  vote {}\n", report.node_id(),
        in_colour(block.state == format::quorum_state::running ? colour::good : colour::bold,
                  shown.state),
        shown.ready ? "" : in_colour(colour::bad, ", not ready"),
        shown.ring.empty() ? "none" : shown.ring, members_text(shown.members),
        block.vote == format::vote_state::yes
            ? in_colour(colour::good, fmt::format("yes, under grant {}", shown.vote_epoch))
            : shown.vote);
    text += shown.grant ? grant_line(*shown.grant, block) : "";
    text += statement_lines(block.statement, shown.unknown_records);
    text += fmt::format("    incarnation {}  block {}  has joined ballot {}\n", shown.incarnation,
                        shown.sequence, shown.joined);
    text += fmt::format("    score {}  heuristics {}  its vote may outlive a block by {} ms\n",
                        shown.score, shown.heuristics, shown.linger_ms);
    std::string heard;
    for (format::slot_index peer = 0; peer < block.echoes.size(); ++peer) {
        if (block.echoes[peer].incarnation != 0 && peer != report.slot) {
            heard += fmt::format("  node {} block {}", report.slots.node_of(peer),
                                 block.echoes[peer].sequence);
        }
    }
    return heard.empty() ? text : text + "    has read" + heard + "\n";
}

}  // namespace diskhb::cli
