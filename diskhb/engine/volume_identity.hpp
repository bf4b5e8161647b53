// SPDX-License-Identifier: BSD-3-Clause
// Remembers which volume an open device contained when it was accepted, and checks whether the
// first block of the device still belongs to that volume (doc/design/engine.md, "Still our
// volume"). Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "device/block_device.hpp"
#include "engine/volume_loss.hpp"
#include "engine/write_proof.hpp"
#include "format/superblock.hpp"

namespace diskhb::engine {

// Whether `found` is the superblock of the volume with this uuid and geometry.
inline bool is_of_volume(const format::superblock& found, const format::uuid& uuid,
                         const format::geometry& geometry) noexcept {
    return found.volume_uuid == uuid && found.geometry == geometry;
}

class volume_identity {
  public:
    volume_identity() = default;
    // `first_block` contains the bytes that were read at offset 0 when the superblock was accepted;
    // `place` identifies the open device.
    volume_identity(const format::superblock& accepted, std::span<const std::byte> first_block,
                    const device::device_place& place);

    // Whether these bytes, read at offset 0, belong to the accepted volume: they are unchanged, or
    // they are an intact superblock with the same uuid and geometry.
    bool matches(std::span<const std::byte> first_block);
    // Error text that contains the expected uuid and what was found instead. Call after matches()
    // has returned false.
    std::string describe_change(std::span<const std::byte> first_block) const;
    // Confirms `proof` if the bytes match; the last three arguments are those of
    // write_proof::confirm(). Otherwise revokes it, and returns why the volume is lost.
    std::optional<volume_loss> verify(std::span<const std::byte> first_block, write_proof& proof,
                                      write_proof::reader by, std::uint64_t blocks_begun_before,
                                      std::uint64_t read_done_ns);

    const device::device_place& place() const noexcept { return place_; }

  private:
    format::uuid uuid_{};
    format::geometry geometry_;
    std::vector<std::byte> bytes_;
    device::device_place place_;
};

// Error text that contains the expected uuid and the uuid found.
std::string describe_other_volume(const format::uuid& expected, const format::superblock& found);

}  // namespace diskhb::engine
