// SPDX-License-Identifier: BSD-3-Clause
#include "device/volume.hpp"
#include "device/key_file.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace diskhb::device {
namespace {

using format::block_bytes_max;
using format::block_bytes_min;

// Reads that timed out. The kernel may still write into their buffers, so the buffers are kept
// until the I/O completes, which may never happen. One list per thread, because a queue belongs to
// its thread.
class hanging_reads {
  public:
    struct read {
        std::unique_ptr<queue> on;
        std::unique_ptr<aligned_buffer> into;
    };

    ~hanging_reads() {
        for (read& left : reads_) {
            // The buffer is leaked on purpose: the I/O may outlive the thread.
            [[maybe_unused]] auto* const buffer = left.into.release();
        }
    }

    void keep(read hanging) { reads_.push_back(std::move(hanging)); }

    bool has_room() {
        std::erase_if(reads_, [](read& hanging) {
            std::array<completion, 1> done{};
            return hanging.on->reap(done) == 1;
        });
        return reads_.size() < reads_max;
    }

  private:
    static constexpr std::size_t reads_max = 4;
    std::vector<read> reads_;
};

thread_local hanging_reads hanging;

result<std::unique_ptr<aligned_buffer>> read_bytes(block_device& device, std::uint64_t offset,
                                                   std::size_t bytes,
                                                   std::chrono::nanoseconds timeout) {
    if (!hanging.has_room()) {
        return errc::timed_out;
    }
    hanging_reads::read parts{device.make_queue(1), std::make_unique<aligned_buffer>(bytes)};
    const auto error =
        transfer(*parts.on, {operation::read, offset, parts.into->span(), 0}, timeout);
    if (error == errc::timed_out) {
        hanging.keep(std::move(parts));
    }
    if (error) {
        return error;
    }
    return std::move(parts.into);
}

// Whether the error means that the superblock is valid but not supported by this program. In that
// case, the superblock copy must not be used instead.
bool is_of_another_program(const boost::system::error_code& error) noexcept {
    return error == errc::format_1 || error == errc::other_version || unknown_feature_bit(error);
}

std::uint64_t round_down(std::uint64_t bytes, std::uint64_t unit) noexcept {
    return bytes / unit * unit;
}

result<std::unique_ptr<aligned_buffer>> read_head(block_device& device,
                                                  std::chrono::nanoseconds timeout) {
    const std::uint64_t bytes = std::min<std::uint64_t>(
        superblock_head_bytes, round_down(device.size_bytes(), device.block_bytes()));
    if (bytes < block_bytes_min) {
        return errc::bad_magic;  // too small for a superblock
    }
    return read_bytes(device, 0, bytes, timeout);
}

result<format::superblock> read_first(block_device& device, std::chrono::nanoseconds timeout,
                                      superblock_decoder decode) {
    const auto head = read_head(device, timeout);
    if (!head) {
        return head.error();
    }
    return decode((*head)->span(), 0);
}

// Reads the superblock copy at the offset given by the first superblock's geometry.
result<format::superblock> read_copy(block_device& device, const format::geometry& geometry,
                                     std::chrono::nanoseconds timeout, superblock_decoder decode) {
    const std::uint64_t offset = geometry.superblock_copy_offset();
    if (device.size_bytes() < geometry.volume_bytes ||
        device.block_bytes() > geometry.block_bytes) {
        return errc::truncated;
    }
    const auto block = read_bytes(device, offset, geometry.block_bytes, timeout);
    if (!block) {
        return block.error();
    }
    return decode((*block)->span(), offset);
}

result<format::superblock> search_copy(block_device& device, std::chrono::nanoseconds timeout,
                                       superblock_decoder decode) {
    const std::uint64_t offset = superblock_tail_offset(device.size_bytes());
    const std::uint64_t end = round_down(device.size_bytes(), device.block_bytes());
    if (end - offset < block_bytes_min) {
        return errc::bad_magic;
    }
    const auto tail = read_bytes(device, offset, end - offset, timeout);
    if (!tail) {
        return tail.error();
    }
    return find_superblock_copy((*tail)->span(), device.size_bytes(), decode);
}

}  // namespace

const result<format::superblock>& superblock_pair::either() const noexcept {
    const bool is_final = first.has_value() || is_of_another_program(first.error());
    return is_final || !copy.has_value() ? first : copy;
}

std::uint64_t superblock_tail_offset(std::uint64_t device_bytes) noexcept {
    const std::uint64_t end = round_down(device_bytes, block_bytes_max);
    return end < block_bytes_max ? 0 : end - block_bytes_max;
}

result<format::superblock> find_superblock_copy(std::span<const std::byte> tail,
                                                std::uint64_t device_bytes,
                                                superblock_decoder decode) {
    const std::uint64_t tail_offset = superblock_tail_offset(device_bytes);
    boost::system::error_code likely = errc::empty_block;
    for (std::uint64_t block_bytes = block_bytes_min; block_bytes <= block_bytes_max;
         block_bytes *= 2) {
        const std::uint64_t end = round_down(device_bytes, block_bytes);
        if (end < block_bytes || end - block_bytes < tail_offset ||
            end - tail_offset > tail.size()) {
            continue;
        }
        const std::uint64_t offset = end - block_bytes;
        auto found = decode(tail.subspan(offset - tail_offset, block_bytes), offset);
        if (found) {
            return found;
        }
        // Prefer the error from a damaged superblock to that from locations that never contained
        // one.
        if (found.error() != errc::empty_block && found.error() != errc::bad_magic) {
            likely = found.error();
        }
    }
    return likely;
}

bool may_copy_stand_for(const boost::system::error_code& first) noexcept {
    return first == errc::torn || first == errc::malformed || first == errc::misplaced;
}

superblock_pair read_superblocks(block_device& device, std::chrono::nanoseconds timeout,
                                 superblock_decoder decode) {
    auto first = read_first(device, timeout, decode);
    if (!first && first.error() == errc::timed_out) {
        return {first, first};  // a second read would double the time that the caller allows
    }
    auto copy = first ? read_copy(device, first->geometry, timeout, decode)
                      : search_copy(device, timeout, decode);
    return {std::move(first), std::move(copy)};
}

boost::system::error_code check_superblock(const format::superblock& found,
                                           std::uint64_t device_bytes,
                                           std::uint32_t device_block_bytes,
                                           const std::string& cluster_name,
                                           volume_use use) noexcept {
    if (device_bytes < found.geometry.volume_bytes) {
        return errc::truncated;
    }
    if (device_block_bytes > found.geometry.block_bytes) {
        return errc::malformed;
    }
    if (!cluster_name.empty() && cluster_name != found.cluster_name) {
        return errc::wrong_cluster;
    }
    return use == volume_use::writing ? format::check_writable(found) : boost::system::error_code();
}

result<opened_volume> open_volume(device_source& source, const std::string& cluster_name,
                                  std::chrono::nanoseconds timeout, volume_use use) {
    if (!hanging.has_room()) {
        return errc::timed_out;
    }
    auto device = source.open();
    if (!device) {
        return device.error();
    }
    const auto head = read_head(**device, timeout);
    if (!head) {
        return head.error();
    }
    auto found = format::decode_superblock((*head)->span(), 0);
    if (!found && may_copy_stand_for(found.error())) {
        if (auto copy = search_copy(**device, timeout, format::decode_superblock)) {
            found = std::move(copy);
        }
    }
    if (!found) {
        return found.error();
    }
    if (const auto error = check_superblock(*found, (*device)->size_bytes(),
                                            (*device)->block_bytes(), cluster_name, use)) {
        return error;
    }
    const auto first_block =
        (*head)->span().first(std::min<std::size_t>((*head)->size(), found->geometry.block_bytes));
    return opened_volume{
        std::move(*device), std::move(*found), {first_block.begin(), first_block.end()}};
}

result<opened_volume> open_volume(device_source& source, const std::string& cluster_name,
                                  std::chrono::nanoseconds timeout, volume_use use,
                                  const volume_key& key) {
    auto opened = open_volume(source, cluster_name, timeout, use);
    if (const auto error = opened ? unlock(opened->superblock, key) : opened.error()) {
        return error;
    }
    return opened;
}

result<format::slot_map> read_slots(block_device& device, const format::superblock& volume,
                                    format::block_kind kind, std::chrono::nanoseconds timeout) {
    const format::geometry& geometry = volume.geometry;
    const std::uint64_t offset =
        kind == format::block_kind::table ? geometry.table_offset() : geometry.quorum_offset();
    const auto table = read_bytes(device, offset, geometry.table_bytes(), timeout);
    if (!table) {
        return table.error();
    }
    format::slot_map slots(geometry.slots);
    slots.note_table((*table)->span(), kind, geometry, format::sealer(volume));
    return slots;
}

}  // namespace diskhb::device
