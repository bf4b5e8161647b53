// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/choice/path_view.hpp"

#include <algorithm>
#include <array>

#include "base/bytes.hpp"

namespace diskhb::ringd {

namespace {

constexpr std::uint16_t view_magic = 0x3176;  // "v1"
constexpr std::size_t flags_at = 2;
constexpr std::size_t count_at = 3;
constexpr std::size_t header_bytes = 4;
constexpr std::size_t entry_bytes = 4;
constexpr unsigned ring_shift = 1;
constexpr unsigned stand_back_shift = 3;
constexpr unsigned may_avoid_shift = 5;
constexpr unsigned silent_shift = 6;

}  // namespace

const char* name_of(stand_back why) noexcept {
    constexpr std::array names{"", "partial", "unsteady", "time_limit"};
    return names[static_cast<std::size_t>(why)];
}

const path_entry* path_view::find(std::uint32_t node_id) const noexcept {
    const auto found = std::ranges::find(entries, node_id, &path_entry::node_id);
    return found == entries.end() ? nullptr : &*found;
}

node_note encode(const path_view& view) {
    if (view.entries.size() > path_view::entries_max) {
        return {};
    }
    std::array<std::byte, node_note::bytes_max> bytes{};
    store(bytes, 0, view_magic);
    store<std::uint8_t>(bytes, flags_at, view.has_device_vote ? 1 : 0);
    store(bytes, count_at, static_cast<std::uint8_t>(view.entries.size()));
    std::size_t at = header_bytes;
    for (const path_entry& each : view.entries) {
        const unsigned flags = (each.has_network ? 1U : 0U) |
                               static_cast<unsigned>(each.ring) << ring_shift |
                               static_cast<unsigned>(each.stands_back) << stand_back_shift |
                               (each.may_avoid ? 1U : 0U) << may_avoid_shift |
                               (each.has_fallen_silent ? 1U : 0U) << silent_shift;
        store(bytes, at, static_cast<std::uint16_t>(each.node_id));
        store(bytes, at + 2, static_cast<std::uint8_t>(flags));
        store(bytes, at + 3, each.faulty);
        at += entry_bytes;
    }
    return node_note(std::span(bytes).first(at));
}

std::optional<path_view> parse_path_view(std::span<const std::byte> bytes) {
    if (bytes.size() < header_bytes || load<std::uint16_t>(bytes, 0) != view_magic) {
        return std::nullopt;
    }
    const std::size_t end = header_bytes + entry_bytes * load<std::uint8_t>(bytes, count_at);
    if (bytes.size() < end) {
        return std::nullopt;
    }
    path_view view{(load<std::uint8_t>(bytes, flags_at) & 1U) != 0, {}};
    for (std::size_t at = header_bytes; at < end; at += entry_bytes) {
        const unsigned flags = load<std::uint8_t>(bytes, at + 2);
        const unsigned ring = flags >> ring_shift & 3U;
        if (ring > static_cast<unsigned>(ring_offer::no)) {
            return std::nullopt;
        }
        view.entries.push_back(
            {load<std::uint16_t>(bytes, at), (flags & 1U) != 0, static_cast<ring_offer>(ring),
             static_cast<stand_back>(flags >> stand_back_shift & 3U),
             (flags >> may_avoid_shift & 1U) != 0, load<std::uint8_t>(bytes, at + 3),
             (flags >> silent_shift & 1U) != 0});
    }
    return view;
}

}  // namespace diskhb::ringd
