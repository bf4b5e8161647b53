// SPDX-License-Identifier: BSD-3-Clause
// Permission for a copier to write to its target, granted when a read has found the copied volume's
// superblock there (doc/design/replication.md, "Still the right target"). Each read permits writes
// for a limited time and up to a limited number of bytes, both counted from the start of the read.
// The second limit applies even if the clock stopped. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

namespace diskhb::copy {

struct proof_limits {
    std::uint64_t valid_ns = 1'000'000'000;  // write window from the start of a superblock read
    std::uint64_t bytes = 16 << 20;          // write budget from the start of a superblock read
};

class target_proof {
  public:
    explicit target_proof(const proof_limits& limits) noexcept : limits_(limits) {}

    // Call on_read() when a read of the target's superblock begins, and on_read_done() when it
    // completes. `is_right`: whether the read found the right superblock.
    void on_read(std::uint64_t now_ns) noexcept {
        is_reading_ = true;
        read_begun_ns_ = now_ns;
        written_since_read_ = 0;
    }
    void on_read_done(bool is_right) noexcept {
        is_reading_ = false;
        until_ns_ = is_right ? read_begun_ns_ + limits_.valid_ns : 0;
        bytes_left_ = is_right ? limits_.bytes - std::min(limits_.bytes, written_since_read_) : 0;
    }
    void forget() noexcept {
        until_ns_ = 0;
        bytes_left_ = 0;
    }

    bool allows(std::uint64_t bytes, std::uint64_t now_ns) const noexcept {
        return now_ns <= until_ns_ && bytes <= bytes_left_;
    }
    // Whether to start the next superblock read now, early enough that continuous writes do not
    // have to wait for it.
    bool wants_read(std::uint64_t now_ns) const noexcept {
        return !is_reading_ &&
               (now_ns + limits_.valid_ns / 2 >= until_ns_ || bytes_left_ < limits_.bytes / 2);
    }
    void on_write(std::uint64_t bytes) noexcept {
        bytes_left_ -= std::min(bytes_left_, bytes);
        written_since_read_ += bytes;
    }
    bool is_reading() const noexcept { return is_reading_; }
    // How long the current superblock read has been pending; 0 if none is in flight.
    std::uint64_t pending_ns(std::uint64_t now_ns) const noexcept {
        return is_reading_ && now_ns > read_begun_ns_ ? now_ns - read_begun_ns_ : 0;
    }

  private:
    proof_limits limits_;
    bool is_reading_ = false;
    std::uint64_t read_begun_ns_ = 0;
    std::uint64_t until_ns_ = 0;
    std::uint64_t bytes_left_ = 0;
    std::uint64_t written_since_read_ = 0;
};

}  // namespace diskhb::copy
