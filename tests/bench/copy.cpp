// SPDX-License-Identifier: BSD-3-Clause
// Measures the throughput and the lag of copying a slot to another device. The baseline for the
// throughput is plain reading and writing of blocks of the same size, one or several at a time. The
// baseline for the lag is one read and one write.
#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <thread>

#include "copy/copy_job.hpp"
#include "device/volume.hpp"
#include "measurements.hpp"
#include "measuring.hpp"

namespace diskhb::bench {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t log_bytes = 16 << 20;
constexpr std::size_t payload_bytes = 65536;
constexpr std::size_t block_bytes = 256 * 1024;  // size of the copier's largest I/O
constexpr unsigned blocks_at_once = 16;          // number of concurrent writes of the copier
constexpr std::uint16_t spare_slot = 2;          // the baselines use the log of this slot
constexpr auto settling = 300ms;

std::uint64_t ring_bytes_written(const node& writer) {
    const auto now = writer.statistics();
    return now[counter::bytes_written] - 4096 * now[counter::table_writes];
}

// Lets node 1 write as fast as its data is copied, at most half a log ahead of the copy. Node 1
// also writes while the baselines are measured, so that the CPU load is comparable.
template <class Copied>
void feed(node& writer, Copied copied_bytes, std::stop_token stop) {
    expect_exact_sleeps();
    const std::vector<std::byte> payload(payload_bytes);
    const std::uint64_t copied_before = copied_bytes();
    const std::uint64_t written_before = ring_bytes_written(writer);
    while (!stop.stop_requested()) {
        const std::uint64_t copied = copied_bytes() - copied_before;
        const std::uint64_t written = ring_bytes_written(writer) - written_before;
        if (written > copied + log_bytes / 2 ||
            writer.submit(2, packet_type::bulk, payload) == errc::full) {
            std::this_thread::sleep_for(200us);
        }
    }
}

double mib_per_s(std::uint64_t bytes, std::uint64_t start_ns) {
    return static_cast<double>(bytes) / (1 << 20) /
           (static_cast<double>(now_ns() - start_ns) / 1e9);
}

nlohmann::json copy_stretch(node& writer, copy::copy_job& job, const round_options& rounds) {
    const auto copied_bytes = [&job] { return job.status().counters.ring_bytes_written; };
    const std::jthread feeder([&](std::stop_token stop) { feed(writer, copied_bytes, stop); });
    std::this_thread::sleep_for(settling);
    const auto before = job.status().counters;
    const std::uint64_t start_ns = now_ns();
    std::this_thread::sleep_for(std::chrono::milliseconds(rounds.stretch_ms));
    const auto after = job.status().counters;
    return {
        {"mib_per_s", mib_per_s(after.ring_bytes_written - before.ring_bytes_written, start_ns)},
        {"announced", after.blocks_announced - before.blocks_announced},
        {"laps", after.laps - before.laps}};
}

// `transfer` copies one or more blocks and returns the number of bytes that have arrived.
template <class Transfer>
nlohmann::json by_hand_stretch(node& writer, const round_options& rounds, Transfer transfer) {
    std::atomic<std::uint64_t> copied{0};
    const std::jthread feeder([&](std::stop_token stop) {
        feed(writer, [&copied] { return copied.load(std::memory_order_relaxed); }, stop);
    });
    const std::uint64_t start_ns = now_ns();
    while (now_ns() < start_ns + rounds.stretch_ms * 1'000'000ULL) {
        copied.fetch_add(transfer(), std::memory_order_relaxed);
    }
    return {{"mib_per_s", mib_per_s(copied.load(std::memory_order_relaxed), start_ns)}};
}

// Works like dd: reads one block, writes it, then reads the next.
nlohmann::json dd_stretch(node& writer, bare_device& from, bare_device& to,
                          const round_options& rounds) {
    return by_hand_stretch(writer, rounds, [&] {
        from.read(block_bytes);
        to.write(block_bytes);
        return block_bytes;
    });
}

// Works like nbdcopy: keeps as many writes in flight as the copier does.
class wide_writer {
  public:
    explicit wide_writer(const std::string& target) {
        device::path_source source(target, device::path_source::access::read_write,
                                   device::backend::uring);
        auto opened = device::open_volume(source, "bench", 10s);
        if (!opened) {
            throw setup_error(exit_failed, target + ": " + opened.error().message());
        }
        device_ = std::move(opened->device);
        queue_ = device_->make_queue(blocks_at_once);
        offset_ = opened->superblock.geometry.log_offset(spare_slot);
    }

    // Fills the queue, waits until at least one write has completed, and returns the number of
    // bytes written.
    std::uint64_t copy(bare_device& from) {
        while (in_flight_ < blocks_at_once) {
            from.read(block_bytes);
            queue_->submit({device::operation::write, offset_ + position_ % log_bytes,
                            buffer_.span().first(block_bytes), 0});
            position_ += block_bytes;
            ++in_flight_;
        }
        return reap();
    }
    void finish() {
        while (in_flight_ > 0) {
            reap();
        }
    }

  private:
    std::uint64_t reap() {
        std::array<device::completion, blocks_at_once> done;
        std::size_t count = 0;
        while (count == 0) {
            queue_->wait(1s);
            count = queue_->reap(done);
        }
        in_flight_ -= static_cast<unsigned>(count);
        if (std::any_of(done.begin(), done.begin() + static_cast<std::ptrdiff_t>(count),
                        [](const device::completion& each) { return each.error != 0; })) {
            throw setup_error(exit_failed, "writing by hand failed");
        }
        return count * block_bytes;
    }

    std::unique_ptr<device::block_device> device_;
    device::aligned_buffer buffer_{block_bytes};
    std::unique_ptr<device::queue> queue_;
    std::uint64_t offset_ = 0;
    std::uint64_t position_ = 0;
    unsigned in_flight_ = 0;
};

nlohmann::json wide_stretch(node& writer, bare_device& from, const std::string& target,
                            const round_options& rounds) {
    wide_writer to(target);
    auto found = by_hand_stretch(writer, rounds, [&] { return to.copy(from); });
    to.finish();
    return found;
}

template <class Transfer>
nlohmann::json times_of(unsigned count, Transfer transfer) {
    std::vector<std::uint64_t> times_ns;
    for (unsigned turn = 0; turn < count; ++turn) {
        const std::uint64_t start_ns = now_ns();
        transfer();
        times_ns.push_back(now_ns() - start_ns);
    }
    return summary(std::move(times_ns));
}

copy::copy_job_options job_options(const ring_options& ring, const std::string& target) {
    copy::copy_job_options options;
    options.source = ring.volume;
    options.target = target;
    options.cluster_name = "bench";
    options.node_id = 1;
    return options;
}

void wait_until_copying(const copy::copy_job& job) {
    for (int turn = 0; turn < 3000; ++turn) {
        const auto now = job.status();
        if (now.state == copy::copy_job_state::copying && now.counters.blocks_announced > 2) {
            return;
        }
        std::this_thread::sleep_for(10ms);
    }
    throw setup_error(exit_failed, "the copy does not begin: " + job.status().error);
}

// Measures the lag while node 1 sends ten datagrams a second. They are small enough for table
// blocks.
nlohmann::json lag_stretch(node& writer, const ring_options& ring, const std::string& target,
                           const round_options& rounds) {
    copy::copy_job job(job_options(ring, target));
    job.start();
    wait_until_copying(job);
    expect_exact_sleeps();
    const std::vector<std::byte> payload(256);
    schedule times(now_ns(), 100'000'000);
    const std::uint64_t end_ns = now_ns() + rounds.stretch_ms * 1'000'000ULL;
    while (now_ns() < end_ns) {
        wait_until_ns(times.next_ns());
        (void)writer.submit(2, packet_type::cluster, payload);
    }
    const auto now = job.status();
    return {{"p50_us", static_cast<double>(now.lag_p50.count()) / 1e3},
            {"p99_us", static_cast<double>(now.lag_p99.count()) / 1e3},
            {"count", now.counters.blocks_announced}};
}

}  // namespace

nlohmann::json measure_copy(const ring_options& ring, const std::string& target,
                            const round_options& rounds) {
    make_volume(ring.volume, 4, log_bytes);
    make_volume(target, 4, log_bytes);  // has the same superblock, so it is a copy of the volume
    auto options = options_for(ring, 1);
    options.peers = {2};
    node writer(ring.volume, options);
    writer.start();
    bare_device source(ring.volume, spare_slot);
    bare_device remote(target, spare_slot);
    const auto found = run_rounds(rounds.rounds, [&] {
        nlohmann::json row;
        {
            copy::copy_job job(job_options(ring, target));
            job.start();
            wait_until_copying(job);
            row["copy"] = copy_stretch(writer, job, rounds);
        }
        row["dd"] = dd_stretch(writer, source, remote, rounds);
        row["wide"] = wide_stretch(writer, source, target, rounds);
        row["lag"] = lag_stretch(writer, ring, target, rounds);
        row["read"] = times_of(50, [&] { source.read(4096); });
        row["write"] = times_of(50, [&] { remote.write(4096); });
        return row;
    });
    return {{"block_bytes", block_bytes}, {"rounds", found}};
}

}  // namespace diskhb::bench
