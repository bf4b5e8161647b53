// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/disk_volume.hpp"

#include <algorithm>
#include <utility>

#include "device/exclusive_hold.hpp"
#include "device/volume.hpp"

namespace diskhb::quorumd {

namespace {

// This timeout has no effect: I/O uses pread(2) and pwrite(2), which return only when the device
// responds.
constexpr auto timeout = std::chrono::hours(24);

}  // namespace

disk_volume::disk_volume(const disk_options& options, std::unique_ptr<device::device_source> source,
                         std::function<volume::device_report()> identify,
                         std::shared_ptr<volume_claims> claims, std::shared_ptr<const clock> clock)
    : source_(std::move(source)),
      identify_(std::move(identify)),
      clock_(std::move(clock)),
      guard_(options, std::move(claims)),
      key_(options.key),
      table_(format::slots_max) {}

bool disk_volume::perform(volume_request what, const format::quorum_block* block) {
    volume_step next = guard_.begin(what, clock_->now_ns());
    while (true) {
        switch (next) {
            case volume_step::open:
                next = open_device();
                break;
            case volume_step::read_table:
                next = read_table();
                break;
            case volume_step::read_superblock:
                next = read_superblock();
                break;
            case volume_step::write_block:
                next = write_block(*block);
                break;
            case volume_step::done:
                return true;
            case volume_step::failed:
                close();
                return false;
        }
    }
}

void disk_volume::close() noexcept {
    queue_.reset();
    reader_.reset();
    device_.reset();
    std::fill(table_.begin(), table_.end(), sighting{});
}

volume_step disk_volume::open_device() {
    close();
    const volume::device_report device = identify_();
    if (!device.refusal.empty()) {
        return guard_.refuse(exit_volume, device.refusal, clock_->now_ns());
    }
    auto opened = device::open_volume(*source_, "", timeout, device::volume_use::writing, key_);
    if (!opened) {
        return guard_.io_failed(opened.error(), clock_->now_ns());
    }
    const auto& found = opened->superblock;
    key_.allows_unsealed =
        key_.allows_unsealed && !found.is_sealed();  // once sealed, always sealed
    reader_.emplace(found.geometry, format::sealer(found));
    table_bytes_.emplace(found.geometry.table_bytes());
    block_bytes_.emplace(found.geometry.block_bytes);
    device_ = std::move(opened->device);
    device::hold_exclusively(*device_);
    queue_ = device_->make_queue(1);
    return guard_.opened(found, device.identity);
}

volume_step disk_volume::read_table() {
    const auto error =
        device::transfer(*queue_,
                         {device::operation::read, guard_.superblock().geometry.quorum_offset(),
                          table_bytes_->span(), 0},
                         timeout);
    if (error) {
        return guard_.io_failed(error, clock_->now_ns());
    }
    const auto shown = reader_->read(table_bytes_->span());
    count_rejected(shown);
    std::copy(shown.begin(), shown.end(), table_.begin());
    return guard_.read_table(table_, reader_->slots(), clock_->now_ns());
}

// Counts each rejected block once, when it first appears.
void disk_volume::count_rejected(std::span<const sighting> shown) noexcept {
    const auto& superblock = guard_.superblock();
    const std::size_t block_bytes = superblock.geometry.block_bytes;
    for (format::slot_index slot = 0; slot < shown.size(); ++slot) {
        if (shown[slot].what != sighting::kind::unreadable || shown[slot].same_as(table_[slot])) {
            continue;
        }
        const auto block = std::as_const(*table_bytes_).span().subspan(slot * block_bytes);
        const auto content = format::decode_quorum(block.first(block_bytes), superblock.geometry,
                                                   reader_->sealer(), slot);
        blocks_rejected_ += content || content.error() != errc::torn ? 1 : 0;
    }
}

// Reads the superblock. If it is damaged, reads the backup superblock at the end of the volume.
volume_step disk_volume::read_superblock() {
    const std::uint64_t issued_ns = clock_->now_ns();
    const auto error =
        device::transfer(*queue_, {device::operation::read, 0, block_bytes_->span(), 0}, timeout);
    if (error) {
        return guard_.io_failed(error, clock_->now_ns());
    }
    auto found = format::decode_superblock(block_bytes_->span(), 0);
    if (!found) {
        found = device::read_superblocks(*device_, timeout).best();
    }
    return found ? guard_.read_superblock(*found, issued_ns, clock_->now_ns())
                 : guard_.io_failed(found.error(), clock_->now_ns());
}

volume_step disk_volume::write_block(const format::quorum_block& block) {
    const auto& superblock = guard_.superblock();
    format::quorum_block content = block;
    content.device = guard_.identity();
    // A member may have no slot on this volume.
    content.ring_members = block.ring_members.within(superblock.geometry.slots);
    content.value.members = block.value.members.within(superblock.geometry.slots);
    content.record.heirs = block.record.heirs.within(superblock.geometry.slots);
    format::encode_quorum(block_bytes_->span(), superblock.geometry, reader_->sealer(), content, {},
                          guard_.slot());
    const auto error = device::transfer(
        *queue_,
        {device::operation::write, superblock.geometry.quorum_offset(guard_.slot()),
         block_bytes_->span(), 0},
        timeout);
    return error ? guard_.io_failed(error, clock_->now_ns()) : guard_.written();
}

}  // namespace diskhb::quorumd
