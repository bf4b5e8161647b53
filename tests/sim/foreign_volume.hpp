// SPDX-License-Identifier: BSD-3-Clause
// Replaces the send volume of running nodes for a while, then puts it back. Checks that no node
// begins to write more blocks to the replacement than doc/design/engine.md allows ("Still our
// volume").
#pragma once

#include <memory>
#include <vector>

#include "virtual_node.hpp"

namespace diskhb::sim {

// Content of the replacement.
enum class foreign_content {
    formatted,  // a diskhb volume with another uuid, otherwise zeros
    other,      // not a diskhb volume: random bytes
};

class foreign_volume {
  public:
    foreign_volume(test::sim_ring& ring, oracle& judge, std::uint64_t seed);

    void begin(foreign_content what, const std::vector<std::unique_ptr<virtual_node>>& nodes);
    // Puts the old volume back, if begin() has replaced it.
    void end(const std::vector<std::unique_ptr<virtual_node>>& nodes);
    bool is_there() const { return ring_->is_foreign(); }
    // Maximum number of blocks that any node began to write to the replacement between begin() and
    // end().
    std::uint64_t blocks_most() const { return blocks_most_; }

  private:
    std::uint64_t changed_blocks() const;

    test::sim_ring* ring_;
    oracle* judge_;
    test::sim_random random_;
    std::vector<std::byte> content_;
    std::uint64_t blocks_most_ = 0;
};

}  // namespace diskhb::sim
