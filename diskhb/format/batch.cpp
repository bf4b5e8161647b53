// SPDX-License-Identifier: BSD-3-Clause
#include "format/batch.hpp"

#include "base/bytes.hpp"
#include "format/extension.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t frame_count_at = 96;
constexpr std::size_t frames_bytes_at = 100;
constexpr std::size_t advance_at = 104;
constexpr std::size_t extension_bytes_at = 112;

std::uint64_t lap_offset(const geometry& geometry, std::uint64_t position) noexcept {
    return position & (geometry.log_bytes - 1);
}

// Distance from a position to the end of its lap: 1 .. log_bytes.
std::uint64_t left_of_lap(const geometry& geometry, std::uint64_t position) noexcept {
    return geometry.log_bytes - lap_offset(geometry, position);
}

std::span<const std::byte> finish(std::span<std::byte> buffer, const geometry& geometry,
                                  const batch_identity& identity, std::uint64_t first_sequence,
                                  std::uint32_t frame_count, std::size_t frames_bytes,
                                  std::uint64_t advance_bytes) noexcept {
    const std::uint32_t length_bytes = batch_length_bytes(geometry, frames_bytes);
    DISKHB_ASSERT(buffer.size() >= length_bytes);
    DISKHB_ASSERT(identity.incarnation != 0 && identity.position % geometry.block_bytes == 0);
    DISKHB_ASSERT(length_bytes <= left_of_lap(geometry, identity.position));
    const auto block = buffer.first(length_bytes);
    store(block, frame_count_at, frame_count);
    store(block, frames_bytes_at, static_cast<std::uint32_t>(frames_bytes));
    store(block, advance_at, advance_bytes);
    store_zeros(block, extension_bytes_at, batch_header_bytes - extension_bytes_at);
    const std::size_t used_bytes = batch_header_bytes + frames_bytes;
    store_zeros(block, used_bytes, length_bytes - used_bytes);

    envelope fields;
    fields.kind = block_kind::batch;
    fields.slot = identity.slot;
    fields.length_bytes = length_bytes;
    fields.volume_uuid = identity.volume_uuid;
    fields.incarnation = identity.incarnation;
    fields.sequence = first_sequence;
    fields.place = identity.position;
    if (identity.seal == nullptr) {
        seal(block, fields);
    } else {
        identity.seal->close(block, fields);
    }
    return block;
}

// Returns no error if `found` is the envelope of the expected batch, otherwise foreign, misplaced,
// stale or lapped.
boost::system::error_code check_place(const envelope& found, const geometry& geometry,
                                      const batch_identity& expected) noexcept {
    const std::uint64_t distance = found.place - expected.position;
    if (found.volume_uuid != expected.volume_uuid) {
        return errc::foreign;
    }
    if (found.slot != expected.slot || lap_offset(geometry, distance) != 0) {
        return errc::misplaced;
    }
    if (found.incarnation != expected.incarnation) {
        return errc::stale;
    }
    switch (compare_wrapping(found.place, expected.position)) {
        case -1:
            return errc::stale;
        case 1:
            return errc::lapped;
        default:
            return {};
    }
}

// Checks that the fields of an intact batch at the expected position are consistent.
bool is_sound(const batch_view& view, const geometry& geometry, std::uint64_t position,
              std::size_t extension_bytes) noexcept {
    if (view.length_bytes > left_of_lap(geometry, position) ||
        view.length_bytes != batch_length_bytes(geometry, extension_bytes + view.frames.size())) {
        return false;
    }
    const bool padding = view.frame_count == 0;
    if (view.advance_bytes != (padding ? left_of_lap(geometry, position) : view.length_bytes)) {
        return false;
    }
    const auto counted = count_frames(view.frames);
    return counted && *counted == view.frame_count;
}

}  // namespace

std::uint32_t batch_length_bytes(const geometry& geometry, std::size_t frames_bytes) noexcept {
    DISKHB_ASSERT(frames_bytes <= log_bytes_max);
    const std::size_t mask = geometry.block_bytes - 1;
    return static_cast<std::uint32_t>((batch_header_bytes + frames_bytes + mask) & ~mask);
}

std::span<const std::byte> seal_batch(std::span<std::byte> buffer, const geometry& geometry,
                                      const batch_identity& identity, std::uint64_t first_sequence,
                                      std::uint32_t frame_count,
                                      std::size_t frames_bytes) noexcept {
    DISKHB_ASSERT(frame_count > 0);
    return finish(buffer, geometry, identity, first_sequence, frame_count, frames_bytes,
                  batch_length_bytes(geometry, frames_bytes));
}

std::span<const std::byte> seal_padding(std::span<std::byte> buffer, const geometry& geometry,
                                        const batch_identity& identity,
                                        std::uint64_t next_sequence) noexcept {
    return finish(buffer, geometry, identity, next_sequence, 0, 0,
                  left_of_lap(geometry, identity.position));
}

result<batch_view> decode_batch(std::span<const std::byte> bytes, const geometry& geometry,
                                const batch_identity& expected) noexcept {
    const auto fields = unseal(bytes, block_kind::batch);
    if (!fields) {
        return fields.error();
    }
    if (const auto error = check_place(*fields, geometry, expected)) {
        return error;
    }
    const auto opened = expected.seal == nullptr ? bytes : expected.seal->open(bytes, *fields);
    if (!opened) {
        return opened.error();
    }
    bytes = *opened;
    if (fields->length_bytes < batch_header_bytes) {
        return errc::malformed;
    }
    const std::size_t room_bytes = fields->length_bytes - batch_header_bytes;
    const auto frames_bytes = load<std::uint32_t>(bytes, frames_bytes_at);
    const auto extension_bytes = load<std::uint32_t>(bytes, extension_bytes_at);
    if (frames_bytes > room_bytes || extension_bytes > room_bytes - frames_bytes ||
        fields->length_bytes > geometry.log_bytes || fields->incarnation == 0) {
        return errc::malformed;
    }
    const auto extension = check_extension(bytes.subspan(batch_header_bytes, extension_bytes));
    if (!extension) {
        return extension.error();
    }
    batch_view view;
    view.unknown_records = extension->unknown_records;
    view.first_sequence = fields->sequence;
    view.frame_count = load<std::uint32_t>(bytes, frame_count_at);
    view.length_bytes = fields->length_bytes;
    view.advance_bytes = load<std::uint64_t>(bytes, advance_at);
    view.frames = bytes.subspan(batch_header_bytes + extension_bytes, frames_bytes);
    if (!is_sound(view, geometry, expected.position, extension_bytes)) {
        return errc::malformed;
    }
    return view;
}

}  // namespace diskhb::format
