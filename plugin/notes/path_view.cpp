// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/notes/path_view.hpp"

#include <algorithm>
#include <array>

#include "base/bytes.hpp"

namespace diskhb::notes {

namespace {

constexpr std::uint16_t view_magic = 0x3176;  // "v1"
constexpr std::size_t flags_at = 2;
constexpr std::size_t count_at = 3;
constexpr std::size_t header_bytes = 4;
constexpr std::size_t entry_bytes = 4;
constexpr unsigned ring_shift = 1;
constexpr unsigned stand_back_shift = 3;
// Bits 5 and 6 of an entry, and bit 6 of the flags, are reserved and must stay 0.
constexpr unsigned device_vote_flag = 1;
constexpr unsigned acknowledges_flag = 2;
constexpr unsigned port_shift = 2;
constexpr unsigned takes_over_flag = 16;
constexpr unsigned newcomer_flag = 32;
constexpr unsigned other_network_flag = 128;
constexpr unsigned reach_differs_flag = 128;

}  // namespace

const char* name_of(stand_back why) noexcept {
    constexpr std::array names{"", "partial", "unsteady", "time_limit"};
    return names[static_cast<std::size_t>(why)];
}

const char* name_of(port_state port) noexcept {
    constexpr std::array names{"unknown", "no_carrier", "gateway_lost", "gateway_answers"};
    return names[static_cast<std::size_t>(port)];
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
    store(bytes, flags_at,
          static_cast<std::uint8_t>((view.has_device_vote ? device_vote_flag : 0) |
                                    (view.acknowledges ? acknowledges_flag : 0) |
                                    static_cast<unsigned>(view.port) << port_shift |
                                    (view.takes_over ? takes_over_flag : 0) |
                                    (view.is_newcomer ? newcomer_flag : 0) |
                                    (view.has_lost_other_network ? other_network_flag : 0)));
    store(bytes, count_at, static_cast<std::uint8_t>(view.entries.size()));
    std::size_t at = header_bytes;
    for (const path_entry& each : view.entries) {
        const unsigned flags = (each.has_network ? 1U : 0U) |
                               static_cast<unsigned>(each.ring) << ring_shift |
                               static_cast<unsigned>(each.stands_back) << stand_back_shift |
                               (each.is_reached != each.has_network ? reach_differs_flag : 0);
        store(bytes, at, static_cast<std::uint16_t>(each.node_id));
        store(bytes, at + 2, static_cast<std::uint8_t>(flags));
        store(bytes, at + 3, each.faulty);
        at += entry_bytes;
    }
    for (std::size_t index = 0; index < view.entries.size() && at < bytes.size(); ++index) {
        store(bytes, at++, view.entries[index].loss_percent);
    }
    if (view.report) {
        at += encode(*view.report, std::span(bytes).subspan(at));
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
    const unsigned own_flags = load<std::uint8_t>(bytes, flags_at);
    std::vector<path_entry> entries;
    for (std::size_t at = header_bytes; at < end; at += entry_bytes) {
        const unsigned flags = load<std::uint8_t>(bytes, at + 2);
        const unsigned ring = flags >> ring_shift & 3U;
        if (ring > static_cast<unsigned>(ring_offer::no)) {
            return std::nullopt;
        }
        const std::size_t loss_at = end + entries.size();
        entries.push_back(
            {load<std::uint16_t>(bytes, at), (flags & 1U) != 0, static_cast<ring_offer>(ring),
             static_cast<stand_back>(flags >> stand_back_shift & 3U),
             load<std::uint8_t>(bytes, at + 3),
             loss_at < bytes.size() ? load<std::uint8_t>(bytes, loss_at) : std::uint8_t{0},
             ((flags & 1U) != 0) != ((flags & reach_differs_flag) != 0)});
    }
    const auto rest = bytes.subspan(std::min(end + entries.size(), bytes.size()));
    return path_view{.has_device_vote = (own_flags & device_vote_flag) != 0,
                     .entries = std::move(entries),
                     .acknowledges = (own_flags & acknowledges_flag) != 0,
                     .port = static_cast<port_state>(own_flags >> port_shift & 3U),
                     .takes_over = (own_flags & takes_over_flag) != 0,
                     .is_newcomer = (own_flags & newcomer_flag) != 0,
                     .has_lost_other_network = (own_flags & other_network_flag) != 0,
                     .report = parse_network_report(rest)};
}

}  // namespace diskhb::notes
