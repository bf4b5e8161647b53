// SPDX-License-Identifier: BSD-3-Clause
#include "format/datagram_set.hpp"

#include <algorithm>
#include <cstring>

#include "base/bytes.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t set_nodes_at = 0;
constexpr std::size_t set_ranges_at = 2;
constexpr std::size_t set_length_at = 4;
constexpr std::size_t set_fixed_bytes = 8;
constexpr std::size_t set_range_bytes = 4;
constexpr std::size_t set_slot_bytes = 2;

struct byte_range {
    std::size_t begin = 0;
    std::size_t length = 0;
};

byte_range range_at(std::span<const std::byte> ranges, std::size_t offset) noexcept {
    return {load<std::uint16_t>(ranges, offset), load<std::uint16_t>(ranges, offset + 2)};
}

// Where the datagram begins in the payload.
constexpr std::size_t common_offset(std::size_t nodes, std::size_t ranges,
                                    std::size_t own_bytes) noexcept {
    const std::size_t end =
        set_fixed_bytes + ranges * set_range_bytes + nodes * (set_slot_bytes + own_bytes);
    return (end + 7) / 8 * 8;
}

// The smallest range that contains all differences; empty if the payloads are equal.
byte_range differences(std::span<const frame> members) noexcept {
    std::size_t begin = set_header_bytes;
    std::size_t end = 0;
    for (const frame& each : members.subspan(1)) {
        for (std::size_t at = 0; at < set_header_bytes; ++at) {
            if (each.payload[at] != members.front().payload[at]) {
                begin = std::min(begin, at);
                end = std::max(end, at + 1);
            }
        }
    }
    return end == 0 ? byte_range{} : byte_range{begin, end - begin};
}

}  // namespace

bool are_combinable(const frame& one, const frame& other) noexcept {
    const auto is_candidate = [](const frame& each) {
        return each.kind == frame_kind::datagram && each.destination < slots_max &&
               each.payload.size() > set_header_bytes;
    };
    return is_candidate(one) && is_candidate(other) && one.payload.size() == other.payload.size() &&
           std::memcmp(&one.payload[set_header_bytes], &other.payload[set_header_bytes],
                       one.payload.size() - set_header_bytes) == 0;
}

std::size_t set_payload_bytes_max(std::size_t nodes, std::size_t datagram_bytes) noexcept {
    return common_offset(nodes, 1, set_header_bytes) + datagram_bytes;
}

void append_datagram_set(std::span<std::byte> area, std::size_t& offset,
                         std::span<const frame> members) noexcept {
    const frame& first = members.front();
    const byte_range own = differences(members);
    const std::size_t ranges = own.length == 0 ? 0 : 1;
    const std::size_t common_at = common_offset(members.size(), ranges, own.length);
    const auto payload = append_frame_header(
        area, offset, {every_slot, frame_kind::set_datagram, first.submitted_ns, {}},
        common_at + first.payload.size());
    store_zeros(payload, 0, common_at);
    store(payload, set_nodes_at, static_cast<std::uint16_t>(members.size()));
    store(payload, set_ranges_at, static_cast<std::uint16_t>(ranges));
    store(payload, set_length_at, static_cast<std::uint32_t>(first.payload.size()));
    if (ranges != 0) {
        store(payload, set_fixed_bytes, static_cast<std::uint16_t>(own.begin));
        store(payload, set_fixed_bytes + 2, static_cast<std::uint16_t>(own.length));
    }
    std::size_t at = set_fixed_bytes + ranges * set_range_bytes;
    for (const frame& each : members) {
        store(payload, at, each.destination);
        store_bytes(payload, at + set_slot_bytes, each.payload.subspan(own.begin, own.length));
        at += set_slot_bytes + own.length;
    }
    store_bytes(payload, common_at, first.payload);
    store_zeros(payload, common_at + own.begin, own.length);
}

result<datagram_set> datagram_set::decode(std::span<const std::byte> payload) noexcept {
    if (payload.size() < set_fixed_bytes || payload.size() > max_payload_bytes) {
        return errc::malformed;
    }
    const std::size_t nodes = load<std::uint16_t>(payload, set_nodes_at);
    const std::size_t ranges = load<std::uint16_t>(payload, set_ranges_at);
    const std::size_t length = load<std::uint32_t>(payload, set_length_at);
    if (nodes == 0 || nodes > slots_max || common_offset(0, ranges, 0) > payload.size()) {
        return errc::malformed;
    }
    datagram_set found;
    found.ranges_ = payload.subspan(set_fixed_bytes, ranges * set_range_bytes);
    std::size_t own_bytes = 0;
    std::size_t end = 0;
    for (std::size_t at = 0; at < found.ranges_.size(); at += set_range_bytes) {
        const byte_range range = range_at(found.ranges_, at);
        if (range.begin < end || range.begin + range.length > length) {
            return errc::malformed;
        }
        end = range.begin + range.length;
        own_bytes += range.length;
    }
    if (length > payload.size() ||
        common_offset(nodes, ranges, own_bytes) != payload.size() - length) {
        return errc::malformed;
    }
    found.member_bytes_ = set_slot_bytes + own_bytes;
    found.members_ =
        payload.subspan(set_fixed_bytes + found.ranges_.size(), nodes * found.member_bytes_);
    found.common_ = payload.last(length);
    return found;
}

slot_index datagram_set::slot(std::size_t index) const noexcept {
    return load<slot_index>(members_, index * member_bytes_);
}

std::optional<std::size_t> datagram_set::index_of(slot_index wanted) const noexcept {
    for (std::size_t index = 0; index < size(); ++index) {
        if (slot(index) == wanted) {
            return index;
        }
    }
    return std::nullopt;
}

std::span<const std::byte> datagram_set::datagram(std::size_t index,
                                                  std::span<std::byte> buffer) const noexcept {
    store_bytes(buffer, 0, common_);
    auto own = members_.subspan(index * member_bytes_, member_bytes_).subspan(set_slot_bytes);
    for (std::size_t at = 0; at < ranges_.size(); at += set_range_bytes) {
        const byte_range range = range_at(ranges_, at);
        store_bytes(buffer, range.begin, own.first(range.length));
        own = own.subspan(range.length);
    }
    return buffer.first(common_.size());
}

}  // namespace diskhb::format
