// SPDX-License-Identifier: BSD-3-Clause
// What a node tells all others about its paths, as the note in its table block
// (doc/design/format.md, "Notes"). Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "diskhb/node_note.hpp"
#include "plugin/notes/network_view.hpp"

namespace diskhb::notes {

// Why the ring carries nothing of Corosync between two nodes. On-disk format: do not change the
// values. `time_limit` stands for each close.
enum class stand_back : std::uint8_t { no = 0, partial = 1, unsteady = 2, time_limit = 3 };
const char* name_of(stand_back why) noexcept;

enum class ring_offer : std::uint8_t { unknown = 0, yes = 1, no = 2 };

// What a node knows about its own networks. On-disk format: do not change the values.
enum class port_state : std::uint8_t {
    unknown = 0,
    no_carrier = 1,
    gateway_lost = 2,
    gateway_answers = 3
};
const char* name_of(port_state port) noexcept;

// A bit for each of Corosync's links.
using link_set = std::uint8_t;

struct path_entry {
    std::uint32_t node_id = 0;  // the other node
    bool has_network = false;
    ring_offer ring = ring_offer::unknown;
    stand_back stands_back = stand_back::no;  // by the writer's own decision
    link_set faulty = 0;
    std::uint8_t loss_percent = 0;  // of the worst faulty link; 0 if the note has no room for it
    bool is_reached = has_network;  // over a network that would serve a client
    bool operator==(const path_entry&) const = default;
};

struct path_view {
    static constexpr std::size_t entries_max = (node_note::bytes_max - 4) / 4;

    bool has_device_vote = false;
    std::vector<path_entry> entries;
    bool acknowledges = false;  // the writer sends receipts for knet's packets
    port_state port = port_state::unknown;
    bool takes_over = false;                 // the writer would win a tie on the disk
    bool is_newcomer = false;                // since its boot, no network has reached another node
    bool has_lost_other_network = false;     // that of its clients, which Corosync does not use
    std::optional<network_report> report{};  // missing if it is not known, or has no room

    const path_entry* find(std::uint32_t node_id) const noexcept;
    bool operator==(const path_view&) const = default;
};

// Empty if the view has more than entries_max entries.
node_note encode(const path_view& view);
// nullopt if the bytes are not a view.
std::optional<path_view> parse_path_view(std::span<const std::byte> bytes);

}  // namespace diskhb::notes
