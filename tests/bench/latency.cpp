// SPDX-License-Identifier: BSD-3-Clause
// An open-loop measurement: datagrams are sent on a fixed schedule, and their latency is measured
// from the scheduled time. So if one datagram is slow, the latency of the datagrams behind it grows
// too, as in real use. The device is measured on the same schedule, but without queueing: only the
// time of one write and one read counts.
#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <mutex>
#include <thread>

#include "measurements.hpp"
#include "measuring.hpp"

namespace diskhb::bench {
namespace {

using namespace std::chrono_literals;

// The latencies that node 2 measured in one round.
class arrivals {
  public:
    explicit arrivals(std::size_t most) { times_ns_.reserve(most); }
    void on_datagram(std::span<const std::byte> payload) {
        const std::uint64_t now = now_ns();
        std::uint64_t intended_ns = 0;
        std::memcpy(&intended_ns, payload.data(), sizeof intended_ns);
        const std::lock_guard guard(lock_);
        times_ns_.push_back(now - intended_ns);
    }
    std::vector<std::uint64_t> take() {
        const std::lock_guard guard(lock_);
        std::vector<std::uint64_t> taken;
        taken.reserve(times_ns_.capacity());
        taken.swap(times_ns_);
        return taken;
    }

  private:
    std::mutex lock_;
    std::vector<std::uint64_t> times_ns_;
};

struct totals {
    std::vector<std::uint64_t> ring_ns;
    std::vector<std::uint64_t> pair_ns;
};

nlohmann::json ring_stretch(ring_pair& pair, arrivals& arrived, const round_options& rounds,
                            const latency_options& settings, totals& all) {
    std::vector<std::byte> payload(std::max(settings.payload_bytes, sizeof(std::uint64_t)));
    const std::uint64_t start_ns = now_ns() + 1'000'000;
    schedule when(start_ns, settings.interval_us * 1000ULL);
    std::uint64_t sent = 0;
    for (std::uint64_t at_ns = when.next_ns(); at_ns < start_ns + rounds.stretch_ms * 1'000'000ULL;
         at_ns = when.next_ns()) {
        wait_until_ns(at_ns);
        std::memcpy(payload.data(), &at_ns, sizeof at_ns);
        pair.sender().submit(2, packet_type::cluster, payload);
        ++sent;
    }
    std::this_thread::sleep_for(100ms);
    const auto times_ns = arrived.take();
    all.ring_ns.append_range(times_ns);
    auto row = summary(times_ns);
    row["sent"] = sent;
    return row;
}

nlohmann::json device_stretch(bare_device& device, const round_options& rounds,
                              const latency_options& settings, totals& all) {
    const std::size_t bytes = (settings.payload_bytes + 4095) / 4096 * 4096;
    std::vector<std::uint64_t> both_ns;
    std::vector<std::uint64_t> write_ns;
    std::vector<std::uint64_t> read_ns;
    const std::uint64_t start_ns = now_ns() + 1'000'000;
    schedule when(start_ns, settings.interval_us * 1000ULL);
    for (std::uint64_t at_ns = when.next_ns(); at_ns < start_ns + rounds.stretch_ms * 1'000'000ULL;
         at_ns = when.next_ns()) {
        wait_until_ns(at_ns);
        const std::uint64_t before_ns = now_ns();
        device.write(bytes);
        const std::uint64_t between_ns = now_ns();
        if (bytes > 4096) {
            device.read(4096);  // a reader finds large datagrams through the table
        }
        device.read(bytes);
        const std::uint64_t after_ns = now_ns();
        write_ns.push_back(between_ns - before_ns);
        read_ns.push_back(after_ns - between_ns);
        both_ns.push_back(after_ns - before_ns);
    }
    all.pair_ns.append_range(both_ns);
    auto row = summary(std::move(both_ns));
    row["write"] = summary(std::move(write_ns));
    row["read"] = summary(std::move(read_ns));
    return row;
}

// One thread writes a block on the schedule, and another one reads it without a pause. As for the
// ring, times count from the scheduled time; a write that the reader misses counts with the next.
nlohmann::json threads_stretch(bare_device& written, bare_device& read, const round_options& rounds,
                               const latency_options& settings) {
    const std::uint64_t start_ns = now_ns() + 1'000'000;
    schedule when(start_ns, settings.interval_us * 1000ULL);
    std::vector<std::uint64_t> due_ns{when.next_ns()};
    while (due_ns.back() < start_ns + rounds.stretch_ms * 1'000'000ULL) {
        due_ns.push_back(when.next_ns());
    }
    const std::jthread writer([&] {
        expect_exact_sleeps();
        for (const std::uint64_t at_ns : due_ns) {
            wait_until_ns(at_ns);
            written.write_stamp(at_ns);
        }
    });
    std::vector<std::uint64_t> times_ns;
    while (times_ns.size() < due_ns.size()) {
        const auto seen = std::ranges::equal_range(due_ns, read.read_stamp());
        while (!seen.empty() && std::ssize(times_ns) < seen.end() - due_ns.begin()) {
            times_ns.push_back(now_ns() - due_ns[times_ns.size()]);
        }
    }
    return summary(std::move(times_ns));
}

}  // namespace

nlohmann::json measure_latency(const ring_options& ring, const round_options& rounds,
                               const latency_options& settings) {
    expect_exact_sleeps();
    make_volume(ring.volume, 4, 8 << 20, ring.is_sealed);
    arrivals arrived(rounds.stretch_ms * 1000ULL / settings.interval_us * 2);
    bare_device device(ring.volume, 2);
    bare_device polled(ring.volume, 2);
    ring_pair pair(ring, [&](std::span<const std::byte> got) { arrived.on_datagram(got); });
    totals all;
    const auto found = run_rounds(rounds.rounds, [&] {
        nlohmann::json row = {{"ring", ring_stretch(pair, arrived, rounds, settings, all)},
                              {"device", device_stretch(device, rounds, settings, all)}};
        if (settings.has_thread_pair) {
            row["threads"] = threads_stretch(device, polled, rounds, settings);
        }
        return row;
    });
    return {{"payload_bytes", settings.payload_bytes},
            {"interval_us", settings.interval_us},
            {"rounds", found},
            {"ring", summary(all.ring_ns)},
            {"device", summary(all.pair_ns)},
            {"ring_curve_us", curve_us(all.ring_ns)},
            {"device_curve_us", curve_us(all.pair_ns)}};
}

}  // namespace diskhb::bench
