// SPDX-License-Identifier: BSD-3-Clause
// Stores message payloads until they are no longer referenced, in large chunks that are reused.
// With one allocation per message, the heap would keep returning memory to the system, which costs
// more than copying the data. Not thread-safe, and neither are the references that it returns.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>
#include <vector>

#include "base/crc32c.hpp"
#include "channel/wire.hpp"

namespace diskhb::channels {

class payload_store {
  public:
    struct kept {
        std::shared_ptr<const std::byte[]> bytes;
        std::size_t size = 0;
        std::uint32_t crc = 0;  // CRC32C
    };

    // Copies a message of up to max_message_bytes. Its space is reused once no message in
    // the same chunk is referenced any longer, so messages should be released in the order
    // in which they were added.
    kept copy(std::span<const std::byte> message) {
        auto* const to = place_for(message.size());
        crc32c sum;
        for (std::size_t at = 0; at < message.size(); at += step_bytes) {
            const auto part = message.subspan(at, std::min(step_bytes, message.size() - at));
            std::memcpy(to + at, part.data(), part.size());
            sum.update({to + at, part.size()});
        }
        return {{chunks_[current_], to}, message.size(), sum.value()};
    }

  private:
    static constexpr std::size_t chunk_bytes = max_message_bytes;
    // Small enough that the data is still in the L1 cache when its checksum is computed.
    static constexpr std::size_t step_bytes = 8 * 1024;

    std::byte* place_for(std::size_t size) {
        if (!chunks_.empty() && chunks_[current_].use_count() == 1) {
            used_bytes_ = 0;  // the chunk is no longer referenced
        }
        if (chunks_.empty() || used_bytes_ + size > chunk_bytes) {
            next_chunk();
        }
        auto* const place = chunks_[current_].get() + used_bytes_;
        used_bytes_ += size;
        return place;
    }

    // Reuses the oldest chunk if it is free, otherwise adds one.
    void next_chunk() {
        const auto oldest = chunks_.empty() ? 0 : (current_ + 1) % chunks_.size();
        if (chunks_.empty() || chunks_[oldest].use_count() > 1) {
            const auto behind = chunks_.empty() ? 0 : current_ + 1;
            chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(behind),
                           std::make_unique_for_overwrite<std::byte[]>(chunk_bytes));
            current_ = behind;
        } else {
            current_ = oldest;
        }
        used_bytes_ = 0;
    }

    std::vector<std::shared_ptr<std::byte[]>> chunks_;  // a ring buffer, in order of use
    std::size_t current_ = 0;
    std::size_t used_bytes_ = 0;  // bytes used in the current chunk
};

}  // namespace diskhb::channels
