// SPDX-License-Identifier: BSD-3-Clause
#include "ring_pair.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

#include "base/bytes.hpp"
#include "device/volume.hpp"
#include "device/volume_format.hpp"
#include "format/seal_key.hpp"

namespace diskhb::bench {
namespace {

using namespace std::chrono_literals;

constexpr const char* secret = "the key of a benchmark, which protects nothing";

[[noreturn]] void fail(const std::string& path, const boost::system::error_code& error) {
    throw setup_error(exit_volume, fmt::format("{}: {}", path, error.message()));
}

bool hears(const node& from, std::uint32_t id) {
    for (const auto& peer : from.statistics().peers) {
        if (peer.node_id == id) {
            return peer.state == peer_state::alive && peer.acknowledges_us;
        }
    }
    return false;
}

}  // namespace

void make_volume(const std::string& path, std::uint16_t slots, std::uint64_t log_bytes,
                 bool is_sealed) {
    auto device = device::path_source(path, device::path_source::access::read_write).open();
    if (!device) {
        fail(path, device.error());
    }
    const auto geometry = format::make_geometry(4096, slots, log_bytes, (*device)->size_bytes());
    if (!geometry) {
        fail(path, geometry.error());
    }
    // Writes the logs once, so that the measurement does not include the allocation of a file's
    // blocks.
    const device::format_options options{.fill_rings = true, .flush = {}, .progress = {}};
    auto content = device::make_superblock("bench", *geometry, format::uuid{1}, 0);
    if (is_sealed) {
        format::seal_superblock(content, format::parse_keys(secret)->back());
    }
    if (const auto error = device::write_volume(**device, content, options)) {
        fail(path, error);
    }
}

node_options options_for(const ring_options& settings, std::uint32_t id) {
    node_options chosen;
    chosen.node_id = id;
    chosen.cluster_name = "bench";
    chosen.backend = settings.backend == "uring"   ? io_backend::uring
                     : settings.backend == "posix" ? io_backend::posix
                                                   : io_backend::automatic;
    chosen.poll_hot = std::chrono::microseconds(settings.poll_hot_us);
    chosen.poll_idle = std::chrono::microseconds(settings.poll_idle_us);
    chosen.hot_time = std::chrono::microseconds(settings.hot_time_us);
    chosen.beat_interval = std::chrono::milliseconds(settings.beat_ms);
    chosen.batch_bytes = settings.batch_bytes;
    chosen.key.secret = settings.is_sealed ? secret : "";
    return chosen;
}

ring_pair::ring_pair(const ring_options& settings, on_datagram sink) {
    auto one = options_for(settings, 1);
    auto two = options_for(settings, 2);
    one.peers = {2};
    two.peers = {1};
    two.receive_bytes = 0;
    two.on_datagram = [deliver = std::move(sink)](std::uint32_t, std::span<const std::byte> got) {
        deliver(got);
    };
    sender_ = std::make_unique<node>(settings.volume, one);
    receiver_ = std::make_unique<node>(settings.volume, two);
    sender_->start();
    receiver_->start();
    for (int turn = 0; turn < 300; ++turn) {
        if (hears(*sender_, 2) && hears(*receiver_, 1)) {
            return;
        }
        std::this_thread::sleep_for(100ms);
    }
    throw setup_error(exit_failed, fmt::format("{}: the nodes do not hear each other; node 1: {}",
                                               settings.volume, sender_->statistics().ring_error));
}

bare_device::bare_device(const std::string& volume, std::uint16_t slot)
    : volume_(volume), buffer_(transfer_bytes_max) {
    device::path_source source(volume, device::path_source::access::read_only);
    const auto opened = device::open_volume(source, "bench", 10s);
    if (!opened) {
        fail(volume, opened.error());
    }
    room_offset_ = opened->superblock.geometry.log_offset(slot);
    room_bytes_ = opened->superblock.geometry.log_bytes;
    fd_ = ::open(volume.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC);
    check(fd_, static_cast<std::size_t>(fd_));
}

bare_device::~bare_device() { ::close(fd_); }

void bare_device::write(std::size_t bytes) {
    check(::pwrite(fd_, buffer_.span().data(), bytes, next_offset(bytes)), bytes);
}

void bare_device::read(std::size_t bytes) {
    check(::pread(fd_, buffer_.span().data(), bytes, next_offset(bytes)), bytes);
}

void bare_device::write_stamp(std::uint64_t stamp) {
    store(buffer_.span(), 0, stamp);
    position_ = 0;
    write(4096);
}

std::uint64_t bare_device::read_stamp() {
    position_ = 0;
    read(4096);
    return load<std::uint64_t>(buffer_.span(), 0);
}

off_t bare_device::next_offset(std::size_t bytes) noexcept {
    position_ = position_ + bytes <= room_bytes_ ? position_ : 0;
    const auto offset = static_cast<off_t>(room_offset_ + position_);
    position_ += bytes;
    return offset;
}

void bare_device::check(ssize_t moved, std::size_t bytes) const {
    if (moved < 0 || static_cast<std::size_t>(moved) != bytes) {
        fail(volume_, {moved < 0 ? errno : EIO, boost::system::system_category()});
    }
}

}  // namespace diskhb::bench
