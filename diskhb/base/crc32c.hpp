// SPDX-License-Identifier: BSD-3-Clause
// CRC32C (Castagnoli, RFC 3720 appendix B.4; "123456789" gives 0xe3069283) over consecutive spans,
// computed by ISA-L. An object must not be shared between threads.
#pragma once

#include <isa-l/crc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace diskhb {

class crc32c {
  public:
    void update(std::span<const std::byte> bytes) noexcept {
        // ISA-L takes the length as an int. It also takes a non-const pointer, but only reads the
        // data.
        constexpr std::size_t chunk_bytes = 1 << 30;
        while (!bytes.empty()) {
            const std::size_t size = std::min(bytes.size(), chunk_bytes);
            auto* data = reinterpret_cast<unsigned char*>(const_cast<std::byte*>(bytes.data()));
            state_ = crc32_iscsi(data, static_cast<int>(size), state_);
            bytes = bytes.subspan(size);
        }
    }
    std::uint32_t value() const noexcept { return ~state_; }

  private:
    // ISA-L leaves the initial and final inversion to the caller.
    std::uint32_t state_ = 0xffffffff;
};

inline std::uint32_t crc32c_of(std::span<const std::byte> bytes) noexcept {
    crc32c sum;
    sum.update(bytes);
    return sum.value();
}

}  // namespace diskhb
