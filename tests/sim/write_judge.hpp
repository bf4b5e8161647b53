// SPDX-License-Identifier: BSD-3-Clause
// Checks what one node writes to its slot. Each write must be an intact block of this node, for the
// volume that it found at its start. No frame may be older than the TTL, by the node's clock, when
// it is first written. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "format/sealer.hpp"
#include "format/superblock.hpp"
#include "oracle.hpp"

namespace diskhb::sim {

class write_judge {
  public:
    write_judge(oracle& judge, std::uint32_t node_id, std::uint64_t ttl_ns)
        : judge_(&judge), node_id_(node_id), ttl_ns_(ttl_ns) {}

    // Called before the first write of a process.
    void on_volume(const format::superblock& found) {
        volume_ = found;
        sealer_.emplace(found);
    }
    const format::sealer& sealer() const { return *sealer_; }

    // now_ns: by the node's clock.
    void on_write(std::span<const std::byte> bytes, std::uint64_t now_ns);

  private:
    void on_frames(std::uint64_t incarnation, std::uint64_t first_sequence,
                   std::span<const std::byte> frames, std::uint64_t now_ns);

    oracle* judge_;
    std::uint32_t node_id_;
    std::uint64_t ttl_ns_;
    format::superblock volume_;
    std::optional<format::sealer> sealer_;
    std::uint64_t incarnation_ = 0;
    std::optional<std::uint64_t> next_sequence_;  // of the first frame not yet written
};

}  // namespace diskhb::sim
