// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/volume_meter.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <random>
#include <thread>

#include "device/volume_format.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::cli {
namespace {

using std::chrono::steady_clock;

constexpr auto pace = std::chrono::milliseconds(2);
constexpr auto progress_interval = std::chrono::milliseconds(100);

std::uint64_t since_ns(steady_clock::time_point start) {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::nanoseconds>(steady_clock::now() - start).count());
}

// Writes to the scratch block as long as the volume's first superblock is unchanged.
class scratch_writer {
  public:
    scratch_writer(const std::string& path, const format::superblock& volume)
        : path_(path),
          volume_(volume),
          device_(open_device(path, device::path_source::access::read_write)),
          access_(path, *device_, volume.geometry.block_bytes),
          block_(volume.geometry.block_bytes) {
        // Random data, since storage may treat zeros or compressible data differently from a beat.
        std::mt19937 random{1};
        std::ranges::generate(block_, [&] { return static_cast<std::byte>(random()); });
    }

    // Returns how long the write took, in ns.
    std::uint64_t write() {
        const auto head = access_.read(0, volume_.geometry.block_bytes);
        const auto now = format::decode_superblock(head, 0);
        // If the volume was reformatted with a different geometry, the previous scratch block may
        // now belong to a node.
        if (!now || *now != volume_) {
            throw setup_error(exit_volume,
                              fmt::format("{}: the first superblock has changed since "
                                          "the volume was opened; nothing more was written",
                                          path_));
        }
        const auto start = steady_clock::now();
        access_.write(volume_.geometry.scratch_offset(), block_);
        return since_ns(start);
    }

  private:
    const std::string path_;
    const format::superblock volume_;
    std::unique_ptr<device::block_device> device_;
    volume_io access_;
    std::vector<std::byte> block_;
};

// An unformatted device gets the node table that `diskhb format` would give it.
device::opened_volume open_even_unformatted(const std::string& path) {
    device::opened_volume opened{open_device(path, device::path_source::access::read_only), {}, {}};
    const auto found = device::read_superblocks(*opened.device, io_timeout).either();
    const auto block_bytes = std::max(format::block_bytes_min, opened.device->block_bytes());
    const auto geometry = format::make_geometry(
        block_bytes, 16, device::smallest_ring_bytes(block_bytes), opened.device->size_bytes());
    if (found || !geometry ||
        (found.error() != errc::empty_block && found.error() != errc::bad_magic)) {
        return open_for_reading(path);
    }
    opened.superblock.geometry = *geometry;
    return opened;
}

}  // namespace

io_times summarise_times(std::vector<std::uint64_t> times_ns) {
    if (times_ns.empty()) {
        return {};
    }
    std::sort(times_ns.begin(), times_ns.end());
    const auto at_share_us = [&](double share) {
        const auto last = static_cast<double>(times_ns.size() - 1);
        return static_cast<double>(times_ns[static_cast<std::size_t>(share * last + 0.5)]) / 1000;
    };
    io_times times{times_ns.size(), at_share_us(0.5), at_share_us(0.99), at_share_us(0.999),
                   at_share_us(1)};
    // The steps get smaller towards the longest times, which decide the timers.
    for (auto rest = times_ns.size(); rest != 0; rest = rest * 9 / 10) {
        const auto index = times_ns.size() - rest;
        times.distribution.push_back({static_cast<double>(index) / static_cast<double>(times.count),
                                      static_cast<double>(times_ns[index]) / 1000});
    }
    return times;
}

volume_times measure_volume(const meter_options& settings) {
    const auto opened = settings.may_be_unformatted ? open_even_unformatted(settings.path)
                                                    : open_for_reading(settings.path);
    const auto& geometry = opened.superblock.geometry;
    volume_io reader(settings.path, *opened.device, geometry.table_bytes());
    std::optional<scratch_writer> writer;
    if (!settings.read_only && !opened.first_block.empty()) {
        writer.emplace(settings.path, opened.superblock);
    }
    std::vector<std::uint64_t> read_ns;
    std::vector<std::uint64_t> write_ns;
    const auto begin = steady_clock::now();
    auto shown = begin;
    for (auto now = begin; now < begin + settings.time; now = steady_clock::now()) {
        reader.read(geometry.table_offset(), geometry.table_bytes());
        read_ns.push_back(since_ns(now));
        if (writer) {
            write_ns.push_back(writer->write());
        }
        if (settings.progress && now - shown >= progress_interval) {
            shown = now;
            if (!settings.progress(
                    std::chrono::duration_cast<std::chrono::milliseconds>(now - begin))) {
                break;
            }
        }
        std::this_thread::sleep_until(now + pace);
    }
    const auto duration = steady_clock::now() - begin;
    volume_times found{opened.superblock, summarise_times(std::move(read_ns)), std::nullopt,
                       duration};
    if (writer) {
        found.write = summarise_times(std::move(write_ns));
    }
    return found;
}

}  // namespace diskhb::cli
