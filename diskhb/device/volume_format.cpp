// SPDX-License-Identifier: BSD-3-Clause
#include "device/volume_format.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "format/program_version.hpp"

namespace diskhb::device {
namespace {

using boost::system::error_code;

constexpr std::uint64_t chunk_bytes_max = 1 << 20;
// RAID metadata and the backup partition table are within this distance of the end of a device (128
// KiB for md 0.90).
constexpr std::uint64_t cleared_tail_bytes = 256 << 10;

class volume_writer {
  public:
    volume_writer(block_device& device, const format::superblock& content,
                  const format_options& options, std::vector<extent> clear)
        : content_(content),
          options_(options),
          queue_(device.make_queue(1)),
          zeros_(std::make_unique<aligned_buffer>(chunk_bytes_max)),
          work_(std::make_unique<aligned_buffer>(chunk_bytes_max)),
          clear_(std::move(clear)) {
        for (const extent& each : clear_) {
            all_bytes_ += 2 * each.bytes;
        }
    }

    // Clears the extents, then writes a superblock at each offset.
    error_code run(const std::vector<std::uint64_t>& offsets) {
        error_code error = over_all_extents(operation::write);
        error = error ? error : flush();
        error = error ? error : over_all_extents(operation::read);
        for (const std::uint64_t offset : offsets) {
            error = error ? error : write_superblock(offset);
            error = error ? error : flush();
        }
        if (error == errc::timed_out) {
            // The queue and the buffers are leaked on purpose: the kernel may still access them.
            [[maybe_unused]] auto* const kept = queue_.release();
            [[maybe_unused]] auto* const zeros = zeros_.release();
            [[maybe_unused]] auto* const work = work_.release();
        }
        return error;
    }

  private:
    error_code flush() { return options_.flush ? options_.flush() : error_code(); }

    error_code over_all_extents(operation what) {
        error_code error;
        for (const extent& each : clear_) {
            for (std::uint64_t at = 0; at < each.bytes && !error; at += chunk_bytes_max) {
                const std::uint64_t bytes = std::min(chunk_bytes_max, each.bytes - at);
                error = what == operation::write ? clear(each.offset + at, bytes)
                                                 : expect_zeros(each.offset + at, bytes);
                done_bytes_ += bytes;
                if (options_.progress) {
                    options_.progress(done_bytes_, all_bytes_);
                }
            }
        }
        return error;
    }

    error_code clear(std::uint64_t offset, std::uint64_t bytes) {
        return transfer(*queue_, {operation::write, offset, zeros_->span().first(bytes), 0},
                        options_.timeout);
    }

    error_code read(std::uint64_t offset, std::span<std::byte> into) {
        // Prefill the buffer to detect a read that transfers nothing.
        std::ranges::fill(into, std::byte{0x5a});
        return transfer(*queue_, {operation::read, offset, into, 0}, options_.timeout);
    }

    error_code expect_zeros(std::uint64_t offset, std::uint64_t bytes) {
        const auto found = work_->span().first(bytes);
        if (const auto error = read(offset, found)) {
            return error;
        }
        const bool zero =
            std::ranges::all_of(found, [](std::byte each) { return each == std::byte{0}; });
        return zero ? error_code() : error_code(errc::io_failed);
    }

    error_code write_superblock(std::uint64_t offset) {
        const auto block = work_->span().first(content_.geometry.block_bytes);
        format::encode_superblock(block, content_, offset);
        if (const auto error =
                transfer(*queue_, {operation::write, offset, block, 0}, options_.timeout)) {
            return error;
        }
        if (const auto error = read(offset, block)) {
            return error;
        }
        const auto found = format::decode_superblock(block, offset);
        return found && *found == content_ ? error_code() : error_code(errc::io_failed);
    }

    const format::superblock& content_;
    const format_options& options_;
    std::unique_ptr<queue> queue_;
    std::unique_ptr<aligned_buffer> zeros_;
    std::unique_ptr<aligned_buffer> work_;
    std::vector<extent> clear_;
    std::uint64_t done_bytes_ = 0;
    std::uint64_t all_bytes_ = 0;
};

}  // namespace

std::vector<extent> extents_to_clear(const format::geometry& geometry, std::uint64_t device_bytes,
                                     bool fill_rings) {
    std::vector<extent> all;
    // Clear the first superblock first: without it, the rest of an earlier volume is ignored.
    all.push_back({0, geometry.logs_offset()});
    const std::uint64_t end = device_bytes / geometry.block_bytes * geometry.block_bytes;
    all.push_back({end - cleared_tail_bytes, cleared_tail_bytes});
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        all.push_back({geometry.log_offset(slot),
                       fill_rings ? geometry.log_bytes : std::uint64_t{geometry.block_bytes}});
    }
    return all;
}

std::uint64_t needed_bytes(std::uint32_t block_bytes, std::uint16_t slots,
                           std::uint64_t log_bytes) noexcept {
    return format::geometry{block_bytes, slots, log_bytes, 0}.needed_bytes();
}

std::uint64_t smallest_ring_bytes(std::uint32_t block_bytes) noexcept {
    constexpr std::uint64_t ample_bytes = 8 * format::log_bytes_max;
    std::uint64_t log_bytes = format::log_bytes_min;
    while (log_bytes < format::log_bytes_max &&
           !format::make_geometry(block_bytes, format::slots_min, log_bytes, ample_bytes)) {
        log_bytes *= 2;
    }
    return log_bytes;
}

std::optional<std::uint64_t> largest_ring_bytes(std::uint32_t block_bytes, std::uint16_t slots,
                                                std::uint64_t device_bytes) noexcept {
    for (std::uint64_t log_bytes = default_ring_bytes_max; log_bytes >= format::log_bytes_min;
         log_bytes /= 2) {
        if (format::make_geometry(block_bytes, slots, log_bytes, device_bytes)) {
            return log_bytes;
        }
    }
    return std::nullopt;
}

format::superblock make_superblock(const std::string& cluster_name,
                                   const format::geometry& geometry, format::uuid random,
                                   std::uint64_t now_s) {
    random[6] = static_cast<std::uint8_t>((random[6] & 0x0f) | 0x40);
    random[8] = static_cast<std::uint8_t>((random[8] & 0x3f) | 0x80);
    format::superblock made;
    made.volume_uuid = random;
    made.cluster_name = cluster_name;
    made.geometry = geometry;
    made.formatted_at_s = now_s;
    made.program_version = format::program_version();
    return made;
}

boost::system::error_code write_volume(block_device& device, const format::superblock& content,
                                       const format_options& options) {
    auto clear = extents_to_clear(content.geometry, device.size_bytes(), options.fill_rings);
    // Before the earlier superblock, so that a format that is interrupted finds the logs again.
    if (const auto& earlier = options.erased) {
        const std::uint64_t block = content.geometry.block_bytes;
        const std::uint64_t begin = earlier->table_offset() / block * block;
        const std::uint64_t logs_end = earlier->logs_offset() + earlier->slots * earlier->log_bytes;
        const std::uint64_t end =
            std::min(logs_end + block - 1, device.size_bytes()) / block * block;
        clear.insert(clear.begin(), {begin, end - std::min(begin, end)});
    }
    return volume_writer(device, content, options, std::move(clear))
        .run({content.geometry.superblock_copy_offset(), 0});
}

format::superblock upgraded(format::superblock content) {
    content.version = format::format_version;
    return content;
}

boost::system::error_code upgrade_volume(block_device& device, const superblock_pair& found,
                                         const format_options& options) {
    const format::superblock content = upgraded(*found.best());
    const format::geometry& geometry = content.geometry;
    std::vector<extent> clear;
    if (found.best()->version != content.version) {
        clear.push_back({geometry.table_offset(), 2 * geometry.table_bytes()});
        for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
            clear.push_back({geometry.log_offset(slot), geometry.block_bytes});
        }
    }
    // The superblock that the content comes from is overwritten last.
    std::vector<std::uint64_t> offsets;
    if (!found.copy || *found.copy != content) {
        offsets.push_back(geometry.superblock_copy_offset());
    }
    if (!found.first || *found.first != content) {
        offsets.insert(found.first ? offsets.end() : offsets.begin(), 0);
    }
    return volume_writer(device, content, options, std::move(clear)).run(offsets);
}

}  // namespace diskhb::device
