// SPDX-License-Identifier: BSD-3-Clause
// Shared by the fuzz targets of the volume format: the identity and geometry that a valid input
// must match, and a function that makes the checksum of an input correct.
#pragma once

#include <functional>
#include <vector>

#include "base/bytes.hpp"
#include "base/crc32c.hpp"
#include "format/envelope.hpp"
#include "target.hpp"

namespace diskhb::fuzz {

inline constexpr format::uuid cluster = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
inline constexpr format::slot_index slot = 1;
inline constexpr std::uint64_t incarnation = 0x1234;
inline constexpr std::uint64_t position = 8192;

inline format::geometry geometry() {
    return format::make_geometry(4096, 4, format::log_bytes_min, 1 << 24).value();
}

namespace superblock {
std::vector<buffer> seeds();
}
namespace table_block {
std::vector<buffer> seeds();
}
namespace quorum_block {
std::vector<buffer> seeds();
}
namespace batch {
std::vector<buffer> seeds();
}

// A complete volume: three nodes whose logs wrap around, and one unused slot.
buffer volume_image();

// Calls `decode` with the input as it is, and again with correct magic, version, length and
// checksum, since a fuzzer does not find a correct CRC by chance. The buffer is exactly as long as
// the input, so that AddressSanitizer detects reads beyond it.
inline void with_and_without_repair(input given, std::span<const char, 8> magic,
                                    const std::function<void(std::span<const std::byte>)>& decode) {
    auto bytes = copy_of(given);
    const auto size = bytes.size();
    decode(bytes);
    if (size < format::envelope_bytes) {
        return;
    }
    const std::span<std::byte> all(bytes);
    store_bytes(all, 0, std::as_bytes(magic));
    store(all, 8, format::format_version);
    const auto length = load<std::uint32_t>(all, 12);
    // The length field of the input is kept if it is valid.
    const bool keep = length >= format::envelope_bytes && length <= size;
    const std::size_t covered = keep ? length : size;
    store(all, 12, static_cast<std::uint32_t>(covered));
    store_zeros(all, 64, 4);
    crc32c sum;
    sum.update(all.first(covered));
    store(all, 64, sum.value());
    decode(bytes);
}

}  // namespace diskhb::fuzz
