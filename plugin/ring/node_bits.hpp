// SPDX-License-Identifier: BSD-3-Clause
// A set of knet's node ids, which one thread changes while others read it without a lock.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace diskhb::ring {

class node_bits {
  public:
    void set(std::uint32_t node_id, bool is_so) noexcept {
        if (node_id / 64 < words_.size() && contains(node_id) != is_so) {
            words_[node_id / 64] ^= std::uint64_t{1} << node_id % 64;
        }
    }
    bool contains(std::uint32_t node_id) const noexcept {
        return node_id / 64 < words_.size() &&
               (words_[node_id / 64].load(std::memory_order_relaxed) >> node_id % 64 & 1U) != 0;
    }

  private:
    std::array<std::atomic<std::uint64_t>, 1024> words_{};
};

}  // namespace diskhb::ring
