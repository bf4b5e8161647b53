// SPDX-License-Identifier: BSD-3-Clause
// Records when our recent table blocks (beats) were encoded. The flusher thread records the times,
// and the receiver threads query them: a peer's block that echoes one of our beats was encoded
// later than that beat. All memory is allocated at construction; the lock is held only briefly.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "base/priority_mutex.hpp"

namespace diskhb::log {

class beat_log {
  public:
    static constexpr std::uint64_t recent_beats = 4096;
    static constexpr std::uint64_t sparse_beats = 64;  // older beats: only every 64th is kept
    static constexpr std::uint64_t sparse_entries = 4096;

    // Starts a new incarnation of this node and discards all earlier beats. Flusher thread only.
    void begin(std::uint64_t incarnation) noexcept {
        const std::lock_guard guard(lock_);
        incarnation_ = incarnation;
        latest_ = 0;
        kept_->recent.fill({});
        kept_->sparse.fill({});
    }
    // Records that this beat of the current incarnation was encoded at now_ns by our clock. Flusher
    // thread only.
    void on_encoded(std::uint64_t beat, std::uint64_t now_ns) noexcept {
        const std::lock_guard guard(lock_);
        latest_ = beat;
        kept_->recent[beat % recent_beats] = {beat, now_ns};
        if (beat % sparse_beats == 0) {
            kept_->sparse[beat / sparse_beats % sparse_entries] = {beat, now_ns};
        }
    }

    // Lower bound on the time when we encoded that beat: exact for the last recent_beats beats; for
    // an older beat, the time of the beat with its number rounded down to a multiple of
    // sparse_beats. nullopt for another incarnation, or if the beat was never written or is no
    // longer recorded. Thread-safe.
    std::optional<std::uint64_t> encoded_ns(std::uint64_t incarnation,
                                            std::uint64_t beat) const noexcept {
        const std::lock_guard guard(lock_);
        if (incarnation == 0 || incarnation != incarnation_) {
            return std::nullopt;
        }
        const entry& exact = kept_->recent[beat % recent_beats];
        if (exact.time_ns != 0 && exact.beat == beat) {
            return exact.time_ns;
        }
        const std::uint64_t before = beat / sparse_beats * sparse_beats;
        const entry& rough = kept_->sparse[before / sparse_beats % sparse_entries];
        // If `exact` contains a later beat, the requested beat was written, but its entry has been
        // reused. Otherwise, the requested beat has not been written yet.
        const bool was_written = exact.time_ns != 0 && exact.beat > beat;
        if (was_written && rough.time_ns != 0 && rough.beat == before) {
            return rough.time_ns;
        }
        return std::nullopt;
    }

    // Whether a peer that echoes this beat has read a block that we have not written yet. Then our
    // machine was restored from a snapshot and has forgotten the block. Thread-safe.
    bool is_from_future(std::uint64_t incarnation, std::uint64_t beat) const noexcept {
        const std::lock_guard guard(lock_);
        return incarnation != 0 && incarnation == incarnation_ && beat > latest_;
    }

    // Whether this is our present incarnation. Thread-safe.
    bool is_present(std::uint64_t incarnation) const noexcept {
        const std::lock_guard guard(lock_);
        return incarnation != 0 && incarnation == incarnation_;
    }

    std::size_t memory_bytes() const noexcept { return sizeof(entries); }

  private:
    struct entry {
        std::uint64_t beat = 0;
        std::uint64_t time_ns = 0;  // 0: unused entry
    };
    struct entries {
        std::array<entry, recent_beats> recent{};
        std::array<entry, sparse_entries> sparse{};
    };

    mutable priority_mutex lock_;
    std::uint64_t incarnation_ = 0;
    std::uint64_t latest_ = 0;  // newest beat of this incarnation
    std::unique_ptr<entries> kept_ = std::make_unique<entries>();
};

}  // namespace diskhb::log
