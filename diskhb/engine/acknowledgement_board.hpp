// SPDX-License-Identifier: BSD-3-Clause
// Records how far we have read each peer's log. The receivers update the entries; the flusher
// copies them into the next table block, so that acknowledgements travel with the data.
// Thread-safe.
#pragma once

#include <algorithm>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "base/priority_mutex.hpp"
#include "engine/send_queue.hpp"
#include "format/table_block.hpp"

namespace diskhb::engine {

class acknowledgement_board {
  public:
    explicit acknowledgement_board(std::size_t slots) : entries_(slots) {}

    void set(format::slot_index peer, const format::acknowledgement& read) noexcept {
        const std::lock_guard guard(lock_);
        entries_[peer] = read;
    }

    // Clears all entries when our incarnation ends: the next one has not read anything yet. This
    // includes the entries of peers whose receiver is stuck in volume I/O and cannot clear them.
    void forget() noexcept {
        const std::lock_guard guard(lock_);
        std::fill(entries_.begin(), entries_.end(), format::acknowledgement());
    }

    // Requests that a table block be written no later than by_ns. Wakes the flusher unless a table
    // block was already requested for that time or earlier.
    void want_by(std::uint64_t by_ns) noexcept {
        std::shared_ptr<waker> to_wake;
        {
            const std::lock_guard guard(lock_);
            if (wanted_by_ns_ && *wanted_by_ns_ <= by_ns) {
                return;
            }
            wanted_by_ns_ = by_ns;
            to_wake = flusher_;
        }
        if (to_wake) {
            to_wake->wake();
        }
    }

    void set_flusher(std::shared_ptr<waker> flusher) {
        const std::lock_guard guard(lock_);
        flusher_ = std::move(flusher);
    }

    std::optional<std::uint64_t> wanted_by_ns() const noexcept {
        const std::lock_guard guard(lock_);
        return wanted_by_ns_;
    }

    // Copies all entries for a table block that is about to be written, and clears the request made
    // by want_by().
    void take(std::span<format::acknowledgement> out) noexcept {
        const std::lock_guard guard(lock_);
        std::copy(entries_.begin(), entries_.end(), out.begin());
        wanted_by_ns_.reset();
    }

  private:
    mutable priority_mutex lock_;
    std::vector<format::acknowledgement> entries_;
    std::optional<std::uint64_t> wanted_by_ns_;
    std::shared_ptr<waker> flusher_;
};

}  // namespace diskhb::engine
