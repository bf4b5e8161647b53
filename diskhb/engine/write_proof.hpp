// SPDX-License-Identifier: BSD-3-Clause
// Permission for the flusher to write, granted when a read has found our superblock on the device
// being written to (doc/design/engine.md, "Still our volume"). Each read permits writes for a
// limited time and a limited number of blocks; the second limit applies even if the clock stopped.
// Thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <mutex>

#include "base/priority_mutex.hpp"
#include "device/block_device.hpp"

namespace diskhb::engine {

struct proof_limits {
    std::uint64_t interval_ns = 0;  // how long after a superblock read a write may still begin
    std::uint64_t blocks = 0;       // write budget, counted from the start of a superblock read
};

class write_proof {
  public:
    enum class reader : std::size_t { receiver, flusher };

    explicit write_proof(const proof_limits& limits) noexcept : limits_(limits) {}

    // Number of blocks whose write has begun. Call this before starting a read, and pass the result
    // to confirm() if the read finds our superblock.
    std::uint64_t blocks_begun() const noexcept {
        const std::lock_guard guard(lock_);
        return blocks_begun_;
    }
    void confirm(reader by, const device::device_place& place, std::uint64_t blocks_begun_before,
                 std::uint64_t read_done_ns) noexcept {
        const std::lock_guard guard(lock_);
        proofs_[static_cast<std::size_t>(by)] = {place, read_done_ns + limits_.interval_ns,
                                                 blocks_begun_before + limits_.blocks};
    }
    // Call when a read has found something other than our superblock.
    void revoke() noexcept {
        const std::lock_guard guard(lock_);
        proofs_ = {};
    }

    // Whether a write of this many blocks to this device may begin now.
    bool allows(const device::device_place& place, std::uint64_t blocks,
                std::uint64_t now_ns) const noexcept {
        const std::lock_guard guard(lock_);
        return std::any_of(proofs_.begin(), proofs_.end(), [&](const proof& each) {
            return each.place.is_known() && each.place == place && now_ns <= each.until_ns &&
                   blocks_begun_ + blocks <= each.blocks_end;
        });
    }
    // Call when a write of this many blocks begins.
    void on_write(std::uint64_t blocks) noexcept {
        const std::lock_guard guard(lock_);
        blocks_begun_ += blocks;
    }
    const proof_limits& limits() const noexcept { return limits_; }

  private:
    struct proof {
        device::device_place place;
        std::uint64_t until_ns = 0;
        std::uint64_t blocks_end = 0;
    };

    const proof_limits limits_;
    mutable priority_mutex lock_;
    std::uint64_t blocks_begun_ = 0;
    std::array<proof, 2> proofs_{};
};

}  // namespace diskhb::engine
