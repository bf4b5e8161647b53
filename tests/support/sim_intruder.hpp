// SPDX-License-Identifier: BSD-3-Clause
// A writer without the key on a simulated volume. It records every write, and changes what the
// nodes read. It may show each node another content, as a writer can that wins every race with the
// reads. It leaves the superblock alone. Not thread-safe.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "format/sealer.hpp"
#include "format/superblock.hpp"
#include "support/sim_random.hpp"
#include "support/sim_volume.hpp"

namespace diskhb::test {

enum class intrusion : std::size_t {
    flipped,    // one bit; the checksum is usually repaired
    moved,      // the block of another slot
    old_block,  // a slot as it was at some time
    old_run,    // a recording of a slot, played from some time on
    ending,     // the last blocks of an earlier incarnation in quick succession, such as a farewell
    snapshot,   // all slots as they were at one time
    hidden,     // a slot does not change any more
    delayed,    // by a time that is constant or grows slowly
    emptied,
    unsealed,  // a block of the intruder's own making
    foreign,   // the same, sealed with the key of another cluster
    count_
};
inline constexpr std::size_t intrusion_count = static_cast<std::size_t>(intrusion::count_);
const char* name_of(intrusion which) noexcept;
// By intrusion: the number of blocks that were read with it.
using intrusion_counts = std::array<std::uint64_t, intrusion_count>;

class sim_intruder {
  public:
    // Encodes the block that would do most harm if `reader` believed it in `slot`.
    using forger = std::function<void(format::slot_index reader, format::slot_index slot,
                                      std::span<std::byte> block, const format::sealer& as)>;
    struct options {
        format::geometry geometry;
        format::uuid volume_uuid{};
        format::block_kind table = format::block_kind::table;  // the node table includes the logs
        format::slot_index nodes = 0;                          // they have the first slots
        std::uint64_t longest_ns = 0;                          // of an intrusion, and of a delay
        forger forge;
    };

    // Becomes the watcher of the volume, which must outlive it.
    sim_intruder(sim_volume& volume, options chosen, std::uint64_t seed);
    ~sim_intruder();
    sim_intruder(const sim_intruder&) = delete;
    sim_intruder& operator=(const sim_intruder&) = delete;

    // Begins an intrusion, for one or all readers and slots.
    void strike();
    // Call when a daemon starts: it knows nothing yet, and is easiest to deceive.
    void ambush(format::slot_index reader);
    // Call with the bytes of each read, before the reader gets them.
    void change(format::slot_index reader, std::uint64_t offset, std::span<std::byte> bytes);
    // Ends all intrusions for good. The table stays as one of the readers has seen it.
    void leave();
    const intrusion_counts& counts() const noexcept { return counts_; }

  private:
    struct version {
        std::uint64_t written_ns = 0;
        std::vector<std::byte> bytes;
    };
    // What one reader finds in one slot.
    struct view {
        intrusion what = intrusion::hidden;
        std::uint64_t since_ns = 0;
        std::uint64_t until_ns = 0;
        std::uint64_t past_ns = 0;            // the time that is shown at since_ns
        std::vector<std::uint64_t> steps_ns;  // ending: the times still to be shown, the last first
        std::uint64_t chance = 0;
    };

    std::uint64_t now_ns() const noexcept { return volume_->clock().now_ns(); }
    std::uint64_t place_of(format::slot_index slot) const noexcept;
    std::optional<format::slot_index> slot_at(std::uint64_t offset) const noexcept;
    void record(std::uint64_t offset, std::size_t bytes);
    view draw(intrusion what);
    void begin(view chosen, format::slot_index reader, format::slot_index slot);
    std::vector<std::uint64_t> draw_ending(format::slot_index slot);
    std::uint64_t shown_ns(view& seen, bool is_table) const;
    void put_version(std::uint64_t offset, std::uint64_t at_ns, std::span<std::byte> block) const;
    void flip(const view& seen, format::block_kind kind, std::span<std::byte> from) const;
    void move(const view& seen, format::slot_index slot, std::span<std::byte> block) const;

    sim_volume* volume_;
    options options_;
    sim_random random_;
    std::uint64_t begun_ns_;
    format::sealer unsealed_;
    format::sealer foreign_;
    std::map<std::uint64_t, std::vector<version>> history_;                    // by offset
    std::map<std::pair<format::slot_index, format::slot_index>, view> views_;  // by reader and slot
    intrusion_counts counts_{};
    bool has_left_ = false;
};

}  // namespace diskhb::test
