// SPDX-License-Identifier: BSD-3-Clause
// Derives from one volume what a node can know about its own clock: examines the table blocks that
// the node reads there and finds those that show that the clock has stopped for a while. Implements
// only the rule of diskhb/doc/design/format.md ("Rules for readers", 4), independently of the
// engine under test. All times are by the node's clock. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "format/superblock.hpp"
#include "format/table_block.hpp"
#include "log/age_bound.hpp"

namespace diskhb::sim {

class clock_witness {
  public:
    clock_witness(std::uint32_t node_id, const format::superblock& volume, log::block_source source)
        : own_slot_(static_cast<format::slot_index>(node_id - 1)),
          volume_(&volume),
          sealer_(volume),
          source_(source) {}

    // Call when a new process of the node starts to read these peers.
    void begin(const std::vector<std::uint32_t>& peers);

    // Call when the node writes this table block.
    void on_own_block(const format::table_header& written);

    struct news {
        std::vector<format::table_header> blocks;  // blocks that the node had not read before
        // Whether one of these blocks shows that the node's clock has stopped.
        bool stood_still = false;
    };
    // Call when a read of the node table has completed.
    news on_table(std::uint64_t offset, std::span<const std::byte> read, std::uint64_t now_ns);

  private:
    struct sight {
        format::table_header block;     // incarnation 0: no block has been read yet
        std::uint64_t unseen_ns = 0;    // the block was not visible yet at this time
        std::uint64_t earliest_ns = 0;  // the block was encoded after this time; 0: unknown
    };
    struct peer {
        sight last;
        sight newcomer;               // first block of another incarnation
        std::uint64_t unseen_ns = 0;  // the next block was not visible yet at this time
    };

    void follow(peer& followed, const sight& seen) const;
    std::uint64_t echoed_ns(const format::table_view& seen) const;
    static bool shows_standstill(const sight& last, const format::table_header& next,
                                 std::uint64_t now_ns);

    format::slot_index own_slot_;
    const format::superblock* volume_;
    format::sealer sealer_;
    log::block_source source_;
    std::map<format::slot_index, peer> peers_;
    std::uint64_t read_ns_ = 0;  // end of the last read
    std::uint64_t own_incarnation_ = 0;
    // By beat: when the node encoded its table block.
    std::map<std::uint64_t, std::uint64_t> own_beats_;
};

}  // namespace diskhb::sim
