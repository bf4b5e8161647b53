// SPDX-License-Identifier: BSD-3-Clause
#include "format/quorum_block.hpp"

#include <cstring>

#include "base/bytes.hpp"
#include "format/extension.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t node_id_at = 96;
constexpr std::size_t state_at = 100;
constexpr std::size_t echo_count_at = 102;
constexpr std::size_t score_at = 104;
constexpr std::size_t heuristics_at = 108;
constexpr std::size_t granting_at = 110;
constexpr std::size_t ring_node_at = 112;
constexpr std::size_t vote_at = 116;
constexpr std::size_t ready_at = 118;
constexpr std::size_t ring_sequence_at = 120;
constexpr std::size_t ring_members_at = 128;
constexpr std::size_t joined_number_at = 144;
constexpr std::size_t joined_incarnation_at = 152;
constexpr std::size_t accepted_at = 160;
constexpr std::size_t epoch_at = 168;
constexpr std::size_t holder_at = 176;
constexpr std::size_t grant_ring_node_at = 180;
constexpr std::size_t grant_ring_sequence_at = 184;
constexpr std::size_t grant_members_at = 192;
constexpr std::size_t renewal_at = 208;
constexpr std::size_t successor_node_at = 216;
constexpr std::size_t linger_at = 220;
constexpr std::size_t successor_sequence_at = 224;
constexpr std::size_t vote_epoch_at = 232;
constexpr std::size_t clock_at = 240;
constexpr std::size_t granted_at_at = 248;
constexpr std::size_t device_domain_at = 256;
constexpr std::size_t device_value_at = 264;
constexpr std::size_t statement_at = 272;
constexpr std::size_t extension_bytes_at = 304;
constexpr std::size_t brief_take_at = 308;
constexpr std::size_t record_epoch_at = 312;
constexpr std::size_t record_sequence_at = 320;
constexpr std::size_t heirs_at = 328;
constexpr std::size_t was_quorate_at = 344;
constexpr std::size_t resting_at = 346;
constexpr std::size_t starting_at = 348;
constexpr std::size_t reserved_at = 352;
constexpr std::size_t echoes_at = quorum_fixed_bytes;
static_assert(statement_at + node_statement_bytes == extension_bytes_at);
static_assert(echoes_at + slots_max * quorum_echo_bytes + record_bytes(volume_set_bytes) +
                  record_bytes(0) + quorum_extension_bytes_max <=
              block_bytes_min);

// Offsets in the value of a volume_set record.
constexpr std::size_t set_phase_at = 0;
constexpr std::size_t set_count_at = 2;
constexpr std::size_t set_mode_at = 4;
constexpr std::size_t set_generation_at = 8;
constexpr std::size_t set_digest_at = 16;
constexpr std::size_t set_other_at = 24;
constexpr std::size_t set_uuids_at = 32;

template <class Enumeration>
void store_enum(std::span<std::byte> block, std::size_t offset, Enumeration value) noexcept {
    store(block, offset, static_cast<std::uint16_t>(value));
}

void store_set(std::span<std::byte> block, std::size_t offset, const slot_set& slots) noexcept {
    store(block, offset, slots.words[0]);
    store(block, offset + 8, slots.words[1]);
}

slot_set load_set(std::span<const std::byte> block, std::size_t offset) noexcept {
    slot_set slots;
    slots.words = {load<std::uint64_t>(block, offset), load<std::uint64_t>(block, offset + 8)};
    return slots;
}

bool within(std::span<const std::byte> block, std::size_t offset, std::uint16_t lowest,
            std::uint16_t highest) noexcept {
    const auto value = load<std::uint16_t>(block, offset);
    return value >= lowest && value <= highest;
}

bool enumerations_are_known(std::span<const std::byte> block) noexcept {
    return within(block, state_at, 1, 3) && within(block, heuristics_at, 0, 2) &&
           within(block, granting_at, 0, 4) && within(block, vote_at, 0, 2) &&
           within(block, ready_at, 0, 1) && within(block, was_quorate_at, 0, 1) &&
           within(block, resting_at, 0, 1);
}

bool grant_is_sound(const quorum_block& content, slot_index slot) noexcept {
    if (content.granting == grant_state::none) {
        return content.value == grant{};
    }
    const bool is_ours = content.value.epoch != 0 && ballot_slot(content.value.epoch) == slot;
    const bool is_joined = content.joined.number >= content.value.epoch;
    const bool needs_acceptance =
        content.granting == grant_state::accepted || content.granting == grant_state::granted;
    return is_ours && is_joined && content.value.ring.known() &&
           (!needs_acceptance || (content.accepted == content.value.epoch &&
                                  content.joined.number == content.value.epoch));
}

bool is_sound(const quorum_block& content, const geometry& geometry, slot_index slot) noexcept {
    return content.node_id != 0 && content.incarnation != 0 && content.sequence != 0 &&
           content.ring_members.fits(geometry.slots) &&
           content.value.members.fits(geometry.slots) &&
           content.record.heirs.fits(geometry.slots) &&
           (content.joined.number == 0) == (content.joined.incarnation == 0) &&
           grant_is_sound(content, slot);
}

// linger_ms is the sum of three durations of at most one day each (doc/design/timeouts.md). The
// other nodes wait that long after a node has died, so a larger value is rejected.
constexpr std::uint32_t linger_ms_max = 3 * 24 * 3600 * 1000;

// Checked only when a block is read. A writer chooses ballot numbers above those that it has read
// from other nodes, so it cannot guarantee that they stay in range.
bool numbers_are_in_range(const quorum_block& content) noexcept {
    return content.linger_ms <= linger_ms_max && content.joined.number <= ballot_number_max &&
           content.accepted <= ballot_number_max && content.value.epoch <= ballot_number_max &&
           content.vote_epoch <= ballot_number_max && content.record.epoch <= ballot_number_max;
}

std::array<std::byte, record_bytes(volume_set_bytes)> encode_volume_set(
    const volume_set& content) noexcept {
    DISKHB_ASSERT(content.count <= volume_set_size_max);
    std::array<std::byte, volume_set_bytes> value{};
    store(value, set_phase_at, static_cast<std::uint16_t>(content.phase));
    store(value, set_count_at, content.count);
    store(value, set_mode_at, content.mode);
    store(value, set_generation_at, content.generation);
    store(value, set_digest_at, content.digest);
    store(value, set_other_at, content.other);
    for (std::size_t index = 0; index < volume_set_size_max; ++index) {
        store_bytes(value, set_uuids_at + index * sizeof(uuid),
                    std::as_bytes(std::span(content.uuids[index])));
    }
    std::array<std::byte, record_bytes(volume_set_bytes)> encoded{};
    std::size_t offset = 0;
    append_record(encoded, offset, {record_type::volume_set, value});
    return encoded;
}

bool load_volume_set(volume_set& content, std::span<const std::byte> value) noexcept {
    if (value.size() < volume_set_bytes ||
        !within(value, set_phase_at, 1, static_cast<std::uint16_t>(volume_set_phase::leaving)) ||
        !within(value, set_count_at, 0, volume_set_size_max)) {
        return false;
    }
    content.phase = static_cast<volume_set_phase>(load<std::uint16_t>(value, set_phase_at));
    content.count = load<std::uint16_t>(value, set_count_at);
    content.mode = load<std::uint32_t>(value, set_mode_at);
    content.generation = load<std::uint64_t>(value, set_generation_at);
    content.digest = load<std::uint64_t>(value, set_digest_at);
    content.other = load<std::uint64_t>(value, set_other_at);
    for (std::size_t index = 0; index < volume_set_size_max; ++index) {
        std::memcpy(content.uuids[index].data(), value.data() + set_uuids_at + index * sizeof(uuid),
                    sizeof(uuid));
    }
    return true;
}

// Returns false if the extension does not fit in the block or is invalid.
bool load_extension(quorum_block& content, std::span<const std::byte> block,
                    std::size_t offset) noexcept {
    const auto bytes = load<std::uint32_t>(block, extension_bytes_at);
    if (bytes > block.size() - offset) {
        return false;
    }
    const auto extension = block.subspan(offset, bytes);
    const auto checked = check_extension(extension);
    if (!checked) {
        return false;
    }
    content.unknown_records = checked->unknown_records;
    content.has_test_record =
        is_known(record_type::test) && find_record(extension, record_type::test).has_value();
    const auto volumes = find_record(extension, record_type::volume_set);
    return !volumes || load_volume_set(content.volumes, *volumes);
}

void load_fields(quorum_block& content, std::span<const std::byte> block) noexcept {
    content.node_id = load<std::uint32_t>(block, node_id_at);
    content.state = static_cast<quorum_state>(load<std::uint16_t>(block, state_at));
    content.ready = load<std::uint16_t>(block, ready_at) != 0;
    content.score = load<std::uint32_t>(block, score_at);
    content.heuristics = static_cast<heuristics_result>(load<std::uint16_t>(block, heuristics_at));
    content.ring = {load<std::uint32_t>(block, ring_node_at),
                    load<std::uint64_t>(block, ring_sequence_at)};
    content.ring_members = load_set(block, ring_members_at);
    content.joined = {load<std::uint64_t>(block, joined_number_at),
                      load<std::uint64_t>(block, joined_incarnation_at)};
    content.accepted = load<std::uint64_t>(block, accepted_at);
    content.granting = static_cast<grant_state>(load<std::uint16_t>(block, granting_at));
    content.value.epoch = load<std::uint64_t>(block, epoch_at);
    content.value.ring = {load<std::uint32_t>(block, grant_ring_node_at),
                          load<std::uint64_t>(block, grant_ring_sequence_at)};
    content.value.members = load_set(block, grant_members_at);
    content.renewal = load<std::uint64_t>(block, renewal_at);
    content.successor = {load<std::uint32_t>(block, successor_node_at),
                         load<std::uint64_t>(block, successor_sequence_at)};
    content.vote = static_cast<vote_state>(load<std::uint16_t>(block, vote_at));
    content.vote_epoch = load<std::uint64_t>(block, vote_epoch_at);
    content.linger_ms = load<std::uint32_t>(block, linger_at);
    content.brief_take_ms = load<std::uint32_t>(block, brief_take_at);
    content.clock_ns = load<std::uint64_t>(block, clock_at);
    content.granted_at_ns = load<std::uint64_t>(block, granted_at_at);
    content.device = {load<std::uint64_t>(block, device_domain_at),
                      load<std::uint64_t>(block, device_value_at)};
    content.statement = load_statement(block, statement_at);
    content.record = {load<std::uint64_t>(block, record_epoch_at),
                      load<std::uint64_t>(block, record_sequence_at),
                      load<std::uint16_t>(block, was_quorate_at) != 0, load_set(block, heirs_at)};
    content.is_resting = load<std::uint16_t>(block, resting_at) != 0;
    content.starting_ms = load<std::uint32_t>(block, starting_at);
}

void store_fields(std::span<std::byte> block, const quorum_block& content) noexcept {
    store(block, node_id_at, content.node_id);
    store_enum(block, state_at, content.state);
    store(block, ready_at, static_cast<std::uint16_t>(content.ready ? 1 : 0));
    store(block, score_at, content.score);
    store_enum(block, heuristics_at, content.heuristics);
    store(block, ring_node_at, content.ring.node_id);
    store(block, ring_sequence_at, content.ring.sequence);
    store_set(block, ring_members_at, content.ring_members);
    store(block, joined_number_at, content.joined.number);
    store(block, joined_incarnation_at, content.joined.incarnation);
    store(block, accepted_at, content.accepted);
    store_enum(block, granting_at, content.granting);
    store(block, epoch_at, content.value.epoch);
    store(block, holder_at,
          content.granting == grant_state::none ? std::uint32_t{0} : content.node_id);
    store(block, grant_ring_node_at, content.value.ring.node_id);
    store(block, grant_ring_sequence_at, content.value.ring.sequence);
    store_set(block, grant_members_at, content.value.members);
    store(block, renewal_at, content.renewal);
    store(block, successor_node_at, content.successor.node_id);
    store(block, successor_sequence_at, content.successor.sequence);
    store_enum(block, vote_at, content.vote);
    store(block, vote_epoch_at, content.vote_epoch);
    store(block, linger_at, content.linger_ms);
    store(block, brief_take_at, content.brief_take_ms);
    store(block, clock_at, content.clock_ns);
    store(block, granted_at_at, content.granted_at_ns);
    store(block, device_domain_at, content.device.domain);
    store(block, device_value_at, content.device.value);
    store_statement(block, statement_at, content.statement);
    store(block, record_epoch_at, content.record.epoch);
    store(block, record_sequence_at, content.record.ring_sequence);
    store_set(block, heirs_at, content.record.heirs);
    store_enum(block, was_quorate_at, content.record.was_quorate);
    store_enum(block, resting_at, content.is_resting);
    store(block, starting_at, content.starting_ms);
    store_zeros(block, reserved_at, echoes_at - reserved_at);
}

}  // namespace

bool slot_set::fits(std::uint16_t slots) const noexcept { return within(slots) == *this; }

slot_set slot_set::within(std::uint16_t slots) const noexcept {
    slot_set kept;
    for (slot_index slot = 0; slot < slots; ++slot) {
        if (test(slot)) {
            kept.set(slot);
        }
    }
    return kept;
}

void encode_quorum(std::span<std::byte> block, const geometry& geometry, const sealer& volume,
                   const quorum_block& content, std::span<const std::byte> more,
                   std::optional<slot_index> place) noexcept {
    const slot_index slot = place.value_or(default_slot(content.node_id));
    DISKHB_ASSERT(block.size() == geometry.block_bytes && slot < geometry.slots);
    DISKHB_ASSERT(more.size() <= quorum_extension_bytes_max && more.size() % 8 == 0);
    DISKHB_ASSERT(is_sound(content, geometry, slot));
    store_fields(block, content);
    store(block, echo_count_at, geometry.slots);
    std::size_t offset = echoes_at;
    for (slot_index peer = 0; peer < geometry.slots; ++peer) {
        store(block, offset, content.echoes[peer].incarnation);
        store(block, offset + 8, content.echoes[peer].sequence);
        offset += quorum_echo_bytes;
    }
    const std::size_t extension_at = offset;
    if (content.volumes.phase != volume_set_phase::not_stated) {
        const auto volumes = encode_volume_set(content.volumes);
        store_bytes(block, offset, volumes);
        offset += volumes.size();
    }
    if (content.has_test_record) {
        append_record(block, offset, {record_type::test, {}});
    }
    store_bytes(block, offset, more);
    offset += more.size();
    store(block, extension_bytes_at, static_cast<std::uint32_t>(offset - extension_at));
    store_zeros(block, offset, block.size() - offset);

    envelope fields;
    fields.kind = block_kind::quorum;
    fields.slot = slot;
    fields.length_bytes = geometry.block_bytes;
    fields.volume_uuid = volume.volume_uuid();
    fields.incarnation = content.incarnation;
    fields.sequence = content.sequence;
    fields.place = geometry.quorum_offset(slot);
    volume.close(block, fields, content.node_id);
}

result<quorum_block> decode_quorum(std::span<const std::byte> block, const geometry& geometry,
                                   const sealer& volume, slot_index slot) noexcept {
    const auto fields = unseal(block, block_kind::quorum);
    if (!fields) {
        return fields.error();
    }
    if (const auto error =
            check_identity(*fields, volume.volume_uuid(), slot, geometry.quorum_offset(slot))) {
        return error;
    }
    const auto opened = volume.open(block, *fields);
    if (!opened) {
        return opened.error();
    }
    block = *opened;
    if (fields->length_bytes != geometry.block_bytes || !enumerations_are_known(block) ||
        load<std::uint16_t>(block, echo_count_at) != geometry.slots) {
        return errc::malformed;
    }
    quorum_block content;
    content.incarnation = fields->incarnation;
    content.sequence = fields->sequence;
    load_fields(content, block);
    const auto holder = load<std::uint32_t>(block, holder_at);
    const std::uint32_t expected = content.granting == grant_state::none ? 0 : content.node_id;
    if (!is_sound(content, geometry, slot) || !numbers_are_in_range(content) ||
        holder != expected) {
        return errc::malformed;
    }
    std::size_t offset = echoes_at;
    for (slot_index peer = 0; peer < geometry.slots; ++peer) {
        content.echoes[peer] = {load<std::uint64_t>(block, offset),
                                load<std::uint64_t>(block, offset + 8)};
        offset += quorum_echo_bytes;
    }
    if (!load_extension(content, block.first(geometry.block_bytes), offset)) {
        return errc::malformed;
    }
    return content;
}

}  // namespace diskhb::format
