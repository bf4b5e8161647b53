// SPDX-License-Identifier: BSD-3-Clause
// Decodes the slots of a quorum table. Use one object per volume. Not thread-safe.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "format/quorum_block.hpp"
#include "format/slot_map.hpp"

namespace diskhb::quorumd {

// The contents of one slot on a volume, as returned by one read.
struct sighting {
    enum class kind : std::uint8_t {
        empty,       // never written, or only reserved
        unreadable,  // torn, foreign, misplaced, wrong version, ...
        intact,
    };
    kind what = kind::empty;
    // If intact: incarnation and sequence. If unreadable: a checksum, to detect changes.
    format::block_stamp stamp;
    const format::quorum_block* block = nullptr;  // null unless intact
    bool is_sealed = false;                       // the block is authentic, but may be a replay

    bool same_as(const sighting& other) const noexcept {
        return what == other.what && stamp == other.stamp;
    }
};

class table_reader {
  public:
    table_reader(const format::geometry& geometry, const format::sealer& volume);

    const format::sealer& sealer() const noexcept { return sealer_; }
    std::size_t table_bytes() const noexcept { return bytes_.size(); }
    // Returns one sighting per slot; the blocks that they point to are valid until the next read. A
    // block is decoded only if its bytes have changed. REQUIRES: table.size() == table_bytes().
    std::span<const sighting> read(std::span<const std::byte> table);
    // The owners of the slots, as of the last read.
    const format::slot_map& slots() const noexcept { return slots_; }

  private:
    sighting decode(format::slot_index slot, std::span<const std::byte> block);

    format::geometry geometry_;
    format::sealer sealer_;
    std::vector<std::byte> bytes_;  // the table as of the last read
    std::vector<format::quorum_block> blocks_;
    std::vector<sighting> sightings_;
    format::slot_map slots_;
};

}  // namespace diskhb::quorumd
