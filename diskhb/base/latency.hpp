// SPDX-License-Identifier: BSD-3-Clause
// Histograms of durations, since startup or over the last 10 to 20 minutes. Eight buckets per power
// of two, each about 9 % wide. Only one thread may record; any thread may read. Relaxed ordering is
// sufficient because no other data depends on the counts.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstdint>

namespace diskhb {

class latency_histogram {
  public:
    void record(std::uint64_t duration_ns) noexcept {
        buckets_[bucket_of(duration_ns)].fetch_add(1, std::memory_order_relaxed);
    }

    void clear() noexcept {
        for (auto& bucket : buckets_) {
            bucket.store(0, std::memory_order_relaxed);
        }
    }

    // The upper bound of the bucket that contains the percentile `share` (0 .. 1); 0 if nothing was
    // recorded. `more`: another histogram to include.
    std::uint64_t percentile_ns(double share,
                                const latency_histogram* more = nullptr) const noexcept {
        const auto count_of = [&](std::size_t index) {
            return buckets_[index].load(std::memory_order_relaxed) +
                   (more == nullptr ? 0 : more->buckets_[index].load(std::memory_order_relaxed));
        };
        std::uint64_t total = 0;
        for (std::size_t index = 0; index < buckets_.size(); ++index) {
            total += count_of(index);
        }
        const auto wanted = static_cast<std::uint64_t>(share * static_cast<double>(total));
        std::uint64_t seen = 0;
        for (std::size_t index = 0; index < buckets_.size(); ++index) {
            seen += count_of(index);
            if (seen > wanted || (seen == total && total != 0)) {
                return upper_ns(index);
            }
        }
        return 0;
    }

  private:
    static constexpr unsigned steps_bits = 3;

    static std::size_t bucket_of(std::uint64_t value) noexcept {
        if (value < (1U << steps_bits)) {
            return static_cast<std::size_t>(value);
        }
        const auto power = static_cast<unsigned>(std::bit_width(value)) - 1 - steps_bits;
        return (std::size_t{power} + 1) * (1U << steps_bits) +
               static_cast<std::size_t>((value >> power) & ((1U << steps_bits) - 1));
    }
    static std::uint64_t upper_ns(std::size_t index) noexcept {
        if (index < (1U << steps_bits)) {
            return index;
        }
        const std::size_t power = index / (1U << steps_bits) - 1;
        const std::uint64_t step = index % (1U << steps_bits);
        return (((1ULL << steps_bits) + step + 1) << power) - 1;
    }

    std::array<std::atomic<std::uint64_t>, 64 << steps_bits> buckets_{};
};

// Upper limit on the I/O time of a working volume. If an I/O takes longer, the volume was lost, for
// example because all its paths failed, and the I/O time is not representative of its normal
// latency.
inline constexpr std::uint64_t io_time_most_ns = 2'000'000'000;

// Histogram and maximum of the durations recorded in the 10 to 20 minutes before the latest one.
class recent_latency {
  public:
    static constexpr std::uint64_t half_ns = 600'000'000'000;

    void record(std::uint64_t duration_ns, std::uint64_t now_ns) noexcept {
        if (const std::uint64_t passed_ns = now_ns - begun_ns_; passed_ns >= half_ns) {
            const bool is_all_old = passed_ns >= 2 * half_ns;
            current_ ^= 1U;
            clear(current_);
            if (is_all_old) {
                clear(current_ ^ 1U);
            }
            begun_ns_ = now_ns;
        }
        halves_[current_].record(duration_ns);
        auto& most = most_ns_[current_];
        most.store(std::max(most.load(std::memory_order_relaxed), duration_ns),
                   std::memory_order_relaxed);
    }
    // Records the duration of a successful I/O. Ignores durations of io_time_most_ns or more.
    void record_io(std::uint64_t duration_ns, std::uint64_t now_ns) noexcept {
        if (duration_ns < io_time_most_ns) {
            record(duration_ns, now_ns);
        }
    }

    std::uint64_t percentile_ns(double share) const noexcept {
        // diskhbd asks for each peer in each step, and most peers have no record.
        return most_ns() == 0 ? 0 : halves_[0].percentile_ns(share, &halves_[1]);
    }
    std::uint64_t most_ns() const noexcept {
        return std::max(most_ns_[0].load(std::memory_order_relaxed),
                        most_ns_[1].load(std::memory_order_relaxed));
    }

  private:
    void clear(std::size_t half) noexcept {
        halves_[half].clear();
        most_ns_[half].store(0, std::memory_order_relaxed);
    }

    std::array<latency_histogram, 2> halves_;
    std::array<std::atomic<std::uint64_t>, 2> most_ns_{};
    std::size_t current_ = 0;
    std::uint64_t begun_ns_ = 0;
};

}  // namespace diskhb
