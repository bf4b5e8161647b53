// SPDX-License-Identifier: BSD-3-Clause
// Statistics that a receiver keeps about one sender's numbered messages and their latencies. All
// times are in ns, from the same monotonic clock. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace diskhb::watch {

// Counts latencies in buckets that are at most 3 % wide. A percentile is the upper end of its
// bucket.
class latency_histogram {
  public:
    void add(std::int64_t ns);
    void clear() { *this = latency_histogram{}; }
    std::int64_t percentile_us(double fraction) const;
    std::int64_t max_us() const { return max_us_; }

  private:
    static constexpr std::uint64_t steps = 32;  // buckets per power of two
    std::array<std::uint32_t, steps * 40> counts_{};
    std::uint64_t total_ = 0;
    std::int64_t max_us_ = 0;
};

// Counts the messages received from one sender.
class sender_record {
  public:
    // `sequences_max`: at least the number of messages that a correct sender sends. Sequence
    // numbers from this value on count as corrupt, so that a damaged number cannot make the record
    // grow without bound.
    explicit sender_record(std::uint64_t sequences_max = 1ULL << 32)
        : sequences_max_(sequences_max) {}

    // `sequence`: 0, 1, ... in the order of sending.
    void accept(std::uint64_t sequence, std::int64_t at_ns);
    // Records the sender's last message, which contains the number of messages sent.
    void accept_last(std::uint64_t count, std::int64_t at_ns);
    void count_corrupt() { ++corrupt_; }
    // Ends the record at `at_ns`. The time since the last delivery also counts as a gap, unless the
    // sender's last message has arrived.
    void close(std::int64_t at_ns);

    std::uint64_t received() const { return received_; }  // each message counted once
    std::uint64_t duplicated() const { return duplicated_; }
    std::uint64_t reordered() const { return reordered_; }  // arrived after a later message
    std::uint64_t corrupt() const { return corrupt_; }
    // Number of messages known to have been sent but not received; final once the last message has
    // arrived.
    std::uint64_t lost() const { return sent().value_or(seen_.size()) - received_; }
    std::optional<std::uint64_t> sent() const { return sent_; }
    std::int64_t longest_gap_ns() const { return longest_gap_ns_; }
    std::int64_t longest_gap_at_ns() const { return longest_gap_at_ns_; }
    std::int64_t last_at_ns() const { return last_at_ns_; }  // 0: no message yet

  private:
    void note_delivery(std::int64_t at_ns);

    std::uint64_t sequences_max_;
    std::vector<bool> seen_;
    std::uint64_t received_ = 0;
    std::uint64_t duplicated_ = 0;
    std::uint64_t reordered_ = 0;
    std::uint64_t corrupt_ = 0;
    std::optional<std::uint64_t> sent_;
    std::int64_t last_at_ns_ = 0;
    std::int64_t longest_gap_ns_ = 0;
    std::int64_t longest_gap_at_ns_ = 0;
};

}  // namespace diskhb::watch
