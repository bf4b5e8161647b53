// SPDX-License-Identifier: BSD-3-Clause
// The device behind a quorum volume: performs the I/O that volume_guard requests. Not thread-safe;
// blocks for as long as the device does.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.hpp"
#include "device/block_device.hpp"
#include "plugin/quorum/volume/volume_guard.hpp"
#include "plugin/volume/device_identity.hpp"

namespace diskhb::quorumd {

class disk_volume {
  public:
    disk_volume(const disk_options& options, std::unique_ptr<device::device_source> source,
                std::function<volume::device_report()> identify,
                std::shared_ptr<volume_claims> claims, std::shared_ptr<const clock> clock);

    bool is_open() const noexcept { return guard_.is_open(); }
    // open(), read() and write() return whether they succeeded. On failure the volume is closed,
    // and failure() returns the reason.
    bool open() { return perform(volume_request::open, nullptr); }
    bool read() { return perform(volume_request::read, nullptr); }
    bool write(const format::quorum_block& block) { return perform(volume_request::write, &block); }
    const std::optional<disk_failure>& failure() const noexcept { return guard_.failure(); }

    const format::uuid& uuid() const noexcept { return guard_.superblock().volume_uuid; }
    // The result of the last read: slots_max entries, which are empty for slots
    // that this volume does not have.
    std::span<const sighting> table() const noexcept { return table_; }
    // The owners of the slots. REQUIRES: is_open().
    const format::slot_map& slots() const noexcept { return reader_->slots(); }
    // Number of blocks read that were neither empty nor torn, but belonged to another volume, slot
    // or version, had no valid seal, or had a field out of range.
    std::uint64_t blocks_rejected() const noexcept { return blocks_rejected_; }

  private:
    bool perform(volume_request what, const format::quorum_block* block);
    volume_step open_device();
    volume_step read_table();
    volume_step read_superblock();
    volume_step write_block(const format::quorum_block& block);
    void count_rejected(std::span<const sighting> shown) noexcept;
    void close() noexcept;

    std::unique_ptr<device::device_source> source_;
    std::function<volume::device_report()> identify_;
    std::shared_ptr<const clock> clock_;
    volume_guard guard_;
    volume_key key_;

    std::unique_ptr<device::block_device> device_;
    std::unique_ptr<device::queue> queue_;
    std::optional<table_reader> reader_;
    std::optional<device::aligned_buffer> table_bytes_;
    std::optional<device::aligned_buffer> block_bytes_;
    std::vector<sighting> table_;
    std::uint64_t blocks_rejected_ = 0;
};

}  // namespace diskhb::quorumd
