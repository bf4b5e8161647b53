// SPDX-License-Identifier: BSD-3-Clause
// Decides which of knet's packets to one address also go over the volume
// (doc/design/traffic.md, "Duplicates"). A pure state machine that allocates only in its
// constructor; not thread-safe.
#pragma once

#include <boost/circular_buffer.hpp>
#include <chrono>
#include <optional>
#include <utility>

#include "plugin/notes/receipt.hpp"
#include "plugin/sensor/flow_tally.hpp"

namespace diskhb::paths {

struct sent_packet {
    std::chrono::nanoseconds at{0};
    std::uint64_t place = 0;  // where the caller keeps its bytes
    notes::packet_mark mark = 0;
    std::uint16_t bytes = 0;
    bool is_data = false;  // a ping is watched, but never copied: it tests the network
    bool is_acknowledged = false;
};

class copy_policy {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr std::chrono::milliseconds wait_least{40};
    // A network that is slower than this is faulty, however long it has been so.
    static constexpr std::chrono::milliseconds round_trip_most{250};
    // All packets are copied for this long after a loss.
    static constexpr std::chrono::seconds hold{5};
    // No packet is copied later than this after its wait: totem repeats it by then.
    static constexpr std::chrono::milliseconds delay_most{250};
    static constexpr std::chrono::milliseconds outage_least{500};
    // As many as knet remembers to find doubles.
    static constexpr std::size_t packets_most = 4096;

    static constexpr time wait_for(time round_trip) noexcept {
        return wait_least + std::clamp<time>(round_trip, {}, round_trip_most) * 3 / 2;
    }
    void set_wait(time wait) noexcept { wait_ = wait; }
    // A packet from `at` on is copied only if the network is known to lose some but not all.
    void copy_until(time at) noexcept { until_ = at; }

    void take(const sent_packet& packet) noexcept;
    void take(const notes::receipt& answer, time now) noexcept;
    // This host has stalled, and so may have the packets: their wait begins again.
    void excuse(time now) noexcept { excused_at_ = now; }
    // Call after each take(), and again and again from due_at() on.
    void step(time now) noexcept;
    // The next packet to copy, if any. None is returned twice.
    std::optional<sent_packet> next_copy(time now) noexcept;

    // Halfway through the wait, so that the caller can notice its own stall before the end.
    time due_at(time now) const noexcept {
        return open_.empty() || is_too_old(open_.back(), now) ? time::max()
                                                              : open_.front().at + wait_ / 2;
    }
    // Since the last call.
    sensor::flow_tally take_tally() noexcept { return std::exchange(tally_, {}); }

  private:
    bool is_overdue(const sent_packet& packet, time now) const noexcept {
        return now - std::max(packet.at, excused_at_) >= wait_;
    }
    bool is_too_old(const sent_packet& packet, time now) const noexcept {
        return now - packet.at > wait_ + delay_most;
    }
    void acknowledge(notes::packet_mark mark, time now) noexcept;
    void close_oldest(time now) noexcept;
    void count_loss(const sent_packet& packet) noexcept;

    boost::circular_buffer<sent_packet> open_{packets_most};
    // Numbers of packets, counted from the oldest open one.
    std::size_t answered_ = 0;    // up to the newest that is acknowledged
    std::size_t unjudged_ = 0;    // whose marks may have been missed
    std::size_t considered_ = 0;  // by next_copy()
    std::optional<std::uint32_t> next_number_;
    time wait_ = wait_least;
    time until_ = time::max();
    time excused_at_{0};
    time hold_until_{0};
    bool is_copying_ = false;
    std::optional<time> gap_since_;
    bool is_outage_ = false;
    sensor::flow_tally tally_;
};

// Spaces the writes of copies to one ring, so that they leave the volume to its other users.
class copy_budget {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr std::size_t batch_bytes = 256 << 10;
    static constexpr time per_byte{30};

    // A batch takes up to two writes, and copies get half of max_iops. All nodes together keep at
    // most one batch in flight.
    static constexpr time interval_for(std::uint32_t max_iops, std::size_t nodes,
                                       time write) noexcept {
        return std::max(max_iops == 0 ? time{0} : time(std::chrono::seconds(4)) / max_iops,
                        write * static_cast<time::rep>(nodes));
    }

    // The packets with the same `now` are one batch.
    bool allows(time now) const noexcept {
        return now == batch_at_ ? bytes_ < batch_bytes : now >= free_at_;
    }
    void spend(std::size_t bytes, time interval, time now) noexcept {
        bytes_ = bytes + (std::exchange(batch_at_, now) == now ? bytes_ : 0);
        free_at_ = now + std::max(interval, per_byte * static_cast<time::rep>(bytes_));
    }

  private:
    time batch_at_{0};
    time free_at_{0};
    std::size_t bytes_ = 0;
};

}  // namespace diskhb::paths
