// SPDX-License-Identifier: BSD-3-Clause
#include "format/frame.hpp"

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "format/features.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t length_at = 0;
constexpr std::size_t destination_at = 4;
constexpr std::size_t kind_at = 6;
constexpr std::size_t extension_at = 7;
constexpr std::size_t extension_unit_bytes = 8;
constexpr std::size_t submitted_at = 8;

}  // namespace

bool is_known(frame_kind kind) noexcept {
    switch (kind) {
        case frame_kind::datagram:
        case frame_kind::message:
        case frame_kind::echo_request:
        case frame_kind::echo_reply:
        case frame_kind::set_datagram:
        case frame_kind::daemon_message:
            return true;
        case frame_kind::test:
            return has_test_feature();
    }
    return false;
}

bool append_frame(std::span<std::byte> area, std::size_t& offset, const frame& content) noexcept {
    const std::size_t size = content.payload.size();
    if (size > max_payload_bytes || offset > area.size() ||
        area.size() - offset < frame_bytes(size)) {
        return false;
    }
    store_bytes(append_frame_header(area, offset, content, size), 0, content.payload);
    return true;
}

std::span<std::byte> append_frame_header(std::span<std::byte> area, std::size_t& offset,
                                         const frame& content, std::size_t payload_bytes) noexcept {
    DISKHB_ASSERT(payload_bytes <= max_payload_bytes &&
                  offset + frame_bytes(payload_bytes) <= area.size());
    const auto target = area.subspan(offset, frame_bytes(payload_bytes));
    store(target, length_at, static_cast<std::uint32_t>(payload_bytes));
    store(target, destination_at, content.destination);
    store(target, kind_at, static_cast<std::uint8_t>(content.kind));
    store(target, extension_at, std::uint8_t{0});
    store(target, submitted_at, content.submitted_ns);
    const std::size_t end = frame_header_bytes + payload_bytes;
    store_zeros(target, end, target.size() - end);
    offset += target.size();
    return target.subspan(frame_header_bytes, payload_bytes);
}

bool append_encoded(std::span<std::byte> area, std::size_t& offset,
                    std::span<const std::byte> encoded) noexcept {
    if (offset > area.size() || area.size() - offset < encoded.size()) {
        return false;
    }
    store_bytes(area, offset, encoded);
    offset += encoded.size();
    return true;
}

result<frame> frame_reader::next() noexcept {
    const auto rest = area_.subspan(offset_);
    if (rest.size() < frame_header_bytes) {
        return errc::malformed;
    }
    const auto size = load<std::uint32_t>(rest, length_at);
    const std::size_t extension_bytes =
        load<std::uint8_t>(rest, extension_at) * extension_unit_bytes;
    if (size > max_payload_bytes || frame_bytes(size) + extension_bytes > rest.size()) {
        return errc::malformed;
    }
    frame content;
    content.destination = load<std::uint16_t>(rest, destination_at);
    content.kind = static_cast<frame_kind>(load<std::uint8_t>(rest, kind_at));
    content.submitted_ns = load<std::uint64_t>(rest, submitted_at);
    content.payload = rest.subspan(frame_header_bytes + extension_bytes, size);
    offset_ += frame_bytes(size) + extension_bytes;
    return content;
}

result<std::uint32_t> count_frames(std::span<const std::byte> area) noexcept {
    frame_reader frames(area);
    std::uint32_t count = 0;
    while (!frames.at_end()) {
        const auto next = frames.next();
        if (!next) {
            return next.error();
        }
        ++count;
    }
    return count;
}

}  // namespace diskhb::format
