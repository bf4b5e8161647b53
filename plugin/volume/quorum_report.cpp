// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/quorum_report.hpp"

#include <fmt/format.h>

#include "plugin/quorumd/lease/node_slots.hpp"
#include "plugin/quorumd/lease/partition.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/volume_access.hpp"
#include "plugin/volume/volume_text.hpp"

namespace diskhb::cli {

using format::grant_state;
using format::quorum_block;

namespace {

control::nullable<control::dumped_grant> grant_of(const quorum_block& block,
                                                  const format::slot_map& map) {
    if (block.granting == grant_state::none) {
        return {};
    }
    return control::dumped_grant{name_of(block.granting),
                                 block.value.epoch,
                                 quorumd::ring_text(block.value.ring),
                                 quorumd::nodes_of(block.value.members, map),
                                 block.renewal,
                                 {block.granted_at_ns},
                                 quorumd::ring_text(block.successor)};
}

std::vector<control::dumped_echo> heard_by(const quorum_block& block, const format::slot_map& map) {
    std::vector<control::dumped_echo> list;
    for (format::slot_index peer = 0; peer < block.echoes.size(); ++peer) {
        const auto& each = block.echoes[peer];
        if (each.incarnation != 0) {
            list.push_back({map.node_of(peer), incarnation_text(each.incarnation), each.sequence});
        }
    }
    return list;
}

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

std::string or_none(const std::string& text) { return text.empty() ? "none" : text; }

std::string nodes_text(const format::slot_set& slots, const format::slot_map& map) {
    return or_none(fmt::format("{}", fmt::join(quorumd::nodes_of(slots, map), " ")));
}

std::string grant_line(const quorum_block& block, const format::slot_map& map) {
    std::string line = fmt::format("grant {}: {}, for ring {} with nodes {}", block.value.epoch,
                                   name_of(block.granting), quorumd::ring_text(block.value.ring),
                                   nodes_text(block.value.members, map));
    if (block.granting == grant_state::granted && block.clock_ns >= block.granted_at_ns) {
        line += fmt::format(", held for {:.1f} s, renewed {} times",
                            static_cast<double>(block.clock_ns - block.granted_at_ns) / 1e9,
                            block.renewal);
    }
    if (block.successor.known()) {
        line += fmt::format(", handed over to ring {}", quorumd::ring_text(block.successor));
    }
    return line;
}

}  // namespace

quorum_slot_report report_quorum_slot(std::span<const std::byte> block,
                                      const format::superblock& volume, format::slot_index slot) {
    quorum_slot_report report;
    report.slot = slot;
    auto decoded = format::decode_quorum(block, volume.geometry, volume.volume_uuid, slot);
    if (decoded) {
        report.block = *decoded;
    } else {
        report.error = decoded.error();
    }
    return report;
}

std::vector<quorum_slot_report> read_quorum_table(const std::string& path,
                                                  const device::opened_volume& volume) {
    const auto& geometry = volume.superblock.geometry;
    volume_io reader(path, *volume.device, geometry.table_bytes());
    const auto table = reader.read(geometry.quorum_offset(), geometry.table_bytes());
    format::slot_map map(geometry.slots);
    map.note_table(table, format::block_kind::quorum, geometry, volume.superblock.volume_uuid);
    std::vector<quorum_slot_report> slots;
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        slots.push_back(report_quorum_slot(
            table.subspan(std::size_t{slot} * geometry.block_bytes, geometry.block_bytes),
            volume.superblock, slot));
        slots.back().slots = map;
    }
    return slots;
}

const char* name_of(format::quorum_state state) noexcept {
    switch (state) {
        case format::quorum_state::starting:
            return "starting";
        case format::quorum_state::running:
            return "running";
        case format::quorum_state::stopped:
            return "stopped";
    }
    return "unknown";
}

const char* name_of(format::heuristics_result result) noexcept {
    switch (result) {
        case format::heuristics_result::off:
            return "off";
        case format::heuristics_result::passed:
            return "passed";
        case format::heuristics_result::failed:
            return "failed";
    }
    return "unknown";
}

const char* name_of(grant_state state) noexcept {
    switch (state) {
        case grant_state::none:
            return "none";
        case grant_state::claimed:
            return "claimed";
        case grant_state::accepted:
            return "accepted";
        case grant_state::granted:
            return "granted";
        case grant_state::revoked:
            return "revoked";
    }
    return "unknown";
}

const char* name_of(format::vote_state state) noexcept {
    switch (state) {
        case format::vote_state::no:
            return "no";
        case format::vote_state::yes:
            return "yes";
        case format::vote_state::undecided:
            return "undecided";
    }
    return "unknown";
}

const char* name_of(format::volume_set_phase phase) noexcept {
    switch (phase) {
        case format::volume_set_phase::not_stated:
            return "not_stated";
        case format::volume_set_phase::stable:
            return "stable";
        case format::volume_set_phase::joint:
            return "joint";
        case format::volume_set_phase::leaving:
            return "leaving";
    }
    return "unknown";
}

control::dumped_slot<control::dumped_quorum_block> output_of(const quorum_slot_report& report) {
    control::dumped_slot<control::dumped_quorum_block> slot{
        report.node_id(), block_state_text(report.error), {}};
    if (report.error) {
        return slot;
    }
    const quorum_block& block = report.block;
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
    output.grant = grant_of(block, report.slots);
    output.joined = block.joined.number;
    output.joined_incarnation = incarnation_text(block.joined.incarnation);
    output.accepted = block.accepted;
    output.linger_ms = block.linger_ms;
    output.clock_ns = {block.clock_ns};
    output.device_domain = incarnation_text(block.device.domain);
    output.device_value = incarnation_text(block.device.value);
    output.heard = heard_by(block, report.slots);
    return slot;
}

std::vector<std::string> to_lines(const quorum_slot_report& report) {
    const auto name = fmt::format("node {:<3}  ", report.node_id());
    if (report.error) {
        return {name + (report.error == errc::empty_block
                            ? std::string("never seen")
                            : in_colour(colour::bad, block_state_text(report.error)))};
    }
    const quorum_block& block = report.block;
    if (block.incarnation == format::reservation_incarnation) {
        return {name + "reserved, never seen"};
    }
    const bool votes = block.vote == format::vote_state::yes;
    const auto vote = votes ? fmt::format("yes, under grant {}", block.vote_epoch)
                            : std::string(name_of(block.vote));
    std::vector<std::string> lines;
    lines.push_back(fmt::format(
        "{}{}{}  ring {} with nodes {}  vote {}", name,
        in_colour(block.state == format::quorum_state::running ? colour::good : colour::bold,
                  name_of(block.state)),
        block.ready ? "" : in_colour(colour::bad, ", not ready"),
        or_none(quorumd::ring_text(block.ring)), nodes_text(block.ring_members, report.slots),
        votes ? in_colour(colour::good, vote) : vote));
    if (block.granting != grant_state::none) {
        lines.push_back("    " + grant_line(block, report.slots));
    }
    lines.push_back("    " + statement_text(block.statement));
    if (block.unknown_records > 0) {
        lines.push_back(fmt::format("    {} records of types unknown to this version of diskhb",
                                    block.unknown_records));
    }
    lines.push_back(fmt::format("    incarnation {}  block {}  has joined ballot {}",
                                incarnation_text(block.incarnation), block.sequence,
                                block.joined.number));
    lines.push_back(
        fmt::format("    score {}  heuristics {}  its vote may outlive a block by {} ms",
                    block.score, name_of(block.heuristics), block.linger_ms));
    std::string heard;
    for (format::slot_index peer = 0; peer < block.echoes.size(); ++peer) {
        if (block.echoes[peer].incarnation != 0 && peer != report.slot) {
            heard += fmt::format("  node {} block {}", report.slots.node_of(peer),
                                 block.echoes[peer].sequence);
        }
    }
    if (!heard.empty()) {
        lines.push_back("    has read" + heard);
    }
    return lines;
}

}  // namespace diskhb::cli
