// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/volume_access.hpp"

#include <algorithm>

namespace diskhb::cli {
namespace {

device::opened_volume open_as(const std::string& path, const std::string& cluster_name,
                              device::volume_use use) {
    using access = device::path_source::access;
    device::path_source source(
        path, use == device::volume_use::writing ? access::read_write : access::read_only);
    auto opened = device::open_volume(source, cluster_name, io_timeout, use);
    if (!opened) {
        throw volume_error(path, opened.error());
    }
    return std::move(*opened);
}

}  // namespace

std::unique_ptr<device::block_device> open_device(const std::string& path,
                                                  device::path_source::access mode) {
    auto opened = device::path_source(path, mode).open();
    if (!opened) {
        throw volume_error(path, opened.error());
    }
    return std::move(*opened);
}

device::opened_volume open_for_reading(const std::string& path, const std::string& cluster_name) {
    return open_as(path, cluster_name, device::volume_use::reading);
}

device::opened_volume open_with_key(const std::string& path, const volume_key& key,
                                    device::volume_use use, const std::string& cluster_name) {
    auto opened = open_as(path, cluster_name, use);
    if (const auto problem = try_key(path, opened.superblock, key)) {
        throw setup_error(*problem);
    }
    return opened;
}

std::optional<setup_error> try_key(const std::string& path, format::superblock& volume,
                                   const volume_key& key) {
    const auto error = device::unlock(volume, key);
    const bool is_usual = key.file == key_file_default || !volume.is_sealed();
    return error ? std::optional(volume_error(is_usual ? path : path + ", with " + key.file, error))
                 : std::nullopt;
}

volume_io::volume_io(std::string path, device::block_device& device, std::size_t bytes_max)
    : path_(std::move(path)),
      queue_(device.make_queue(1)),
      buffer_(std::make_unique<device::aligned_buffer>(bytes_max)) {}

volume_io::~volume_io() = default;

std::span<const std::byte> volume_io::read(std::uint64_t offset, std::size_t bytes) {
    return transfer(device::operation::read, offset, bytes);
}

void volume_io::write(std::uint64_t offset, std::span<const std::byte> bytes) {
    std::ranges::copy(bytes, buffer_->span().begin());
    transfer(device::operation::write, offset, bytes.size());
}

std::span<std::byte> volume_io::transfer(device::operation what, std::uint64_t offset,
                                         std::size_t bytes) {
    const auto into = buffer_->span().first(bytes);
    const auto error = device::transfer(*queue_, {what, offset, into, 0}, io_timeout);
    if (error == errc::timed_out) {
        // Leak the queue and the buffer: the kernel may still write to the buffer.
        [[maybe_unused]] auto* const queue = queue_.release();
        [[maybe_unused]] auto* const buffer = buffer_.release();
    }
    if (error) {
        throw volume_error(path_, error);
    }
    return into;
}

}  // namespace diskhb::cli
