// SPDX-License-Identifier: BSD-3-Clause
// Detects, from another node's blocks, that our own clock was stopped for a while. A virtual
// machine cannot detect in any other way that it was paused. No I/O; not thread-safe.
//
// Every block contains the time on its writer's clock, and acknowledges a block of ours that the
// writer had read. The writer therefore created its block after we created ours, and before we read
// the writer's block. On our clock, these two times limit how far apart two blocks from one writer
// can be. If they are further apart by the writer's clock, our clock was stopped, no matter how
// slow the I/O was.
#pragma once

#include <cstdint>
#include <vector>

namespace diskhb::quorumd {

class clock_witness {
  public:
    struct testimony {
        std::uint64_t incarnation = 0;
        std::uint64_t clock_ns = 0;  // creation time, by the writer's clock
        // When we created the block of ours that this block acknowledges; 0 if it acknowledges
        // none.
        std::uint64_t not_before_ns = 0;
        std::uint64_t read_ns = 0;  // when we read this block
    };
    // Records a block that is newer than all previous blocks from its writer. Returns the minimum
    // time for which our clock was stopped; 0 if it was not. `spacing_ns`: minimum time between the
    // blocks that are kept for comparison.
    std::uint64_t hear(const testimony& block, std::uint64_t spacing_ns);
    void forget() noexcept { marks_.clear(); }

  private:
    static constexpr std::size_t marks_max = 8;
    struct mark {
        std::uint64_t theirs_ns = 0;
        std::uint64_t ours_ns = 0;  // by our clock, the block was created no earlier than this
    };
    std::uint64_t incarnation_ = 0;
    std::vector<mark> marks_;
};

}  // namespace diskhb::quorumd
