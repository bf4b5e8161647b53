// SPDX-License-Identifier: BSD-3-Clause
// The ring and the baseline each use one thread that writes to the device and one that reads from
// it. The slower thread determines the result. The ring also has a thread that submits the
// datagrams.
#include <algorithm>
#include <atomic>
#include <cstring>
#include <functional>
#include <thread>

#include "base/crc32c.hpp"
#include "measurements.hpp"
#include "measuring.hpp"

namespace diskhb::bench {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t log_bytes = 16 << 20;
constexpr auto settling = 200ms;  // first part of each measurement, which does not count

double mib_per_s(std::uint64_t bytes, std::uint64_t time_ns) {
    return static_cast<double>(bytes) / (1 << 20) / (static_cast<double>(time_ns) / 1e9);
}

void flood(node& from, std::size_t payload_bytes, std::stop_token stop) {
    expect_exact_sleeps();
    const std::vector<std::byte> payload(payload_bytes);
    while (!stop.stop_requested()) {
        if (from.submit(2, packet_type::bulk, payload) == errc::full) {
            std::this_thread::sleep_for(100us);
        }
    }
}

nlohmann::json ring_stretch(ring_pair& pair, const std::atomic<std::uint64_t>& delivered_bytes,
                            const round_options& rounds, std::size_t payload_bytes) {
    std::jthread sender([&](std::stop_token stop) { flood(pair.sender(), payload_bytes, stop); });
    std::this_thread::sleep_for(settling);
    const auto sender_before = pair.sender().statistics();
    const auto receiver_before = pair.receiver().statistics();
    const std::uint64_t start_bytes = delivered_bytes;
    const std::uint64_t start_ns = now_ns();
    std::this_thread::sleep_for(std::chrono::milliseconds(rounds.stretch_ms));
    const std::uint64_t bytes = delivered_bytes - start_bytes;
    const std::uint64_t time_ns = now_ns() - start_ns;
    const auto sender_after = pair.sender().statistics();
    const auto receiver_after = pair.receiver().statistics();
    const auto sent = [&](counter which) { return sender_after[which] - sender_before[which]; };
    const auto got = [&](counter which) { return receiver_after[which] - receiver_before[which]; };
    return {{"mib_per_s", mib_per_s(bytes, time_ns)},
            {"datagrams_per_s", static_cast<double>(got(counter::frames_delivered)) * 1e9 /
                                    static_cast<double>(time_ns)},
            {"frames_written", sent(counter::frames_written)},
            {"frames_delivered", got(counter::frames_delivered)},
            {"dropped_full", sent(counter::dropped_full)},
            {"dropped_expired",
             sent(counter::dropped_expired_send) + got(counter::dropped_expired_receive)},
            {"lost_lapped", got(counter::lost_lapped)},
            {"ring_writes", sent(counter::ring_writes)},
            {"ring_reads", got(counter::ring_reads)},
            {"table_reads", got(counter::table_reads)},
            {"bytes_written", sent(counter::bytes_written)},
            {"bytes_read", got(counter::bytes_read)}};
}

// The mean size of the writes in a result of ring_stretch, in whole blocks.
std::size_t write_bytes_of(const nlohmann::json& stretch) {
    const auto writes = std::max<std::size_t>(stretch["ring_writes"].get<std::size_t>(), 1);
    const std::size_t mean = stretch["bytes_written"].get<std::size_t>() / writes;
    return std::clamp<std::size_t>(mean / 4096 * 4096, 4096, bare_device::transfer_bytes_max);
}

// Calls `transfer` repeatedly for rounds.stretch_ms and returns the throughput in MiB/s.
template <class Transfer>
double rate_of(const round_options& rounds, std::size_t bytes, Transfer transfer) {
    const auto settled_ns = now_ns() + std::chrono::nanoseconds(settling).count();
    while (now_ns() < settled_ns) {
        transfer(bytes);
    }
    const std::uint64_t start_ns = now_ns();
    std::uint64_t moved_bytes = 0;
    while (now_ns() < start_ns + rounds.stretch_ms * 1'000'000ULL) {
        transfer(bytes);
        moved_bytes += bytes;
    }
    return mib_per_s(moved_bytes, now_ns() - start_ns);
}

template <class Write, class Read>
nlohmann::json device_stretch(const round_options& rounds, std::size_t bytes, Write write,
                              Read read) {
    double write_rate = 0;
    double read_rate = 0;
    {
        const std::jthread writer([&] { write_rate = rate_of(rounds, bytes, write); });
        read_rate = rate_of(rounds, bytes, read);
    }
    return {{"mib_per_s", std::min(write_rate, read_rate)},
            {"block_bytes", bytes},
            {"write_mib_per_s", write_rate},
            {"read_mib_per_s", read_rate}};
}

// Adds the steps that the ring needs for each batch: a copy into the send queue, a checksum at
// each end, and a write and a read of the table.
nlohmann::json steps_stretch(bare_device& written, bare_device& read, const round_options& rounds,
                             std::size_t bytes) {
    const std::vector<std::byte> queue(2 * node_options().queue_bytes, std::byte{1});
    std::size_t batches = 0;
    const auto write_batch = [&](std::size_t size) {
        const auto batch = written.buffer().first(size);
        std::memcpy(batch.data(), &queue[batches++ % (queue.size() / size) * size], size);
        crc32c().update(batch);
        written.write(size);
        written.write(4096);
    };
    const auto read_batch = [&](std::size_t size) {
        read.read(4096);
        read.read(size);
        crc32c().update(read.buffer().first(size));
    };
    return device_stretch(rounds, bytes, write_batch, read_batch);
}

}  // namespace

nlohmann::json measure_throughput(const ring_options& ring, const round_options& rounds,
                                  std::size_t payload_bytes) {
    make_volume(ring.volume, 4, log_bytes, ring.is_sealed);
    std::atomic<std::uint64_t> delivered_bytes = 0;
    bare_device written(ring.volume, 2);
    bare_device read(ring.volume, 2);
    ring_pair pair(ring, [&](std::span<const std::byte> got) { delivered_bytes += got.size(); });
    const auto found = run_rounds(rounds.rounds, [&] {
        nlohmann::json row = {{"ring", ring_stretch(pair, delivered_bytes, rounds, payload_bytes)}};
        const std::size_t bytes = write_bytes_of(row["ring"]);
        row["device"] =
            device_stretch(rounds, bytes, std::bind_front(&bare_device::write, &written),
                           std::bind_front(&bare_device::read, &read));
        row["steps"] = steps_stretch(written, read, rounds, bytes);
        return row;
    });
    return {{"payload_bytes", payload_bytes}, {"rounds", found}};
}

}  // namespace diskhb::bench
