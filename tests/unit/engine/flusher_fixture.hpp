// SPDX-License-Identifier: BSD-3-Clause
// A fixture with a flusher on a simulated volume.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/flusher.hpp"
#include "format/batch.hpp"
#include "support/sim_ring.hpp"

namespace diskhb::engine {

struct noting_observer final : send_observer {
    void on_message_left(format::slot_index) noexcept override { ++messages_left; }
    void on_announced(std::uint64_t end_sequence, std::uint64_t begun_ns,
                      const slot_set& to) noexcept override {
        announced_end = end_sequence;
        announced_ns = begun_ns;
        destinations = to;
    }
    void on_written(std::uint64_t end_sequence) noexcept override { written_end = end_sequence; }
    bool is_spare() const noexcept override { return has_spare_ring; }
    bool has_spare_ring = false;
    int messages_left = 0;
    std::uint64_t announced_end = 0;
    std::uint64_t announced_ns = 0;
    slot_set destinations;
    std::uint64_t written_end = 0;
};

struct counting_waker final : waker {
    void wake() noexcept override { ++wakes; }
    int wakes = 0;
};

class flusher_test : public testing::Test {
  protected:
    static constexpr std::uint64_t us = 1000;
    static constexpr std::uint64_t ms = 1000 * us;

    explicit flusher_test(std::uint64_t log_bytes = 256 << 10)
        : ring_(test::small_superblock("test", log_bytes)) {
        make({true, 64 * 1024, 1 * ms, 100 * ms});
    }

    // With these limits, a single read of the superblock permits all writes of a test.
    static constexpr proof_limits no_limits{3'600'000 * ms, 1ULL << 40};

    void make(const flush_options& settings, log::log_start start = {},
              const proof_limits& limits = no_limits) {
        proof_ = std::make_unique<write_proof>(limits);
        outgoing_ =
            std::make_unique<send_queue>(1 << 20, settings.fill_bytes, routed_share(), &classify_);
        flusher_options options;
        options.geometry = ring_.content().geometry;
        options.volume_uuid = ring_.content().volume_uuid;
        options.node_id = 2;
        options.slot = 1;
        options.batch_bytes = std::min(log::longest_batch_bytes(options.geometry), 128U << 10);
        options.ttl_ns = ttl_ns_;
        options.flush = settings;
        options.start = start;
        options.watch = &watch_;
        options.keep_inline_ns = 50 * ms;
        options.classify = &classify_;
        options.io_price_ns = io_price_ns_;
        flusher_ = std::make_unique<flusher>(options, *outgoing_, board_, beats_, counts_, clock_,
                                             *proof_, observer_);
        attach();
    }
    void attach() {
        queue_ = ring_.open(port_, slot, flusher::queue_depth, &tally_);
        flusher_->attach(*queue_, waker_, ring_.identity());
        if (proof_->limits().blocks == no_limits.blocks) {
            confirm();
        }
    }
    // Permits the flusher to write, as if the receiver had just read the superblock.
    void confirm() {
        proof_->confirm(write_proof::reader::receiver, ring_.volume().place(),
                        proof_->blocks_begun(), ring_.now_ns());
    }
    void start() {
        flusher_->follow(77);
        run(10 * ms);
    }
    void run(std::uint64_t duration_ns) {
        ring_.run_until(ring_.now_ns() + duration_ns,
                        [&](std::uint64_t now_ns) { return flusher_->step(now_ns); });
    }
    void submit(std::size_t size, char letter = 'x',
                format::frame_kind kind = format::frame_kind::datagram) {
        const std::string text(size, letter);
        const format::frame frame{0, kind, ring_.now_ns(), std::as_bytes(std::span(text))};
        ASSERT_FALSE(outgoing_->submit(packet_type::cluster, frame));
    }
    std::uint64_t count(counter which) const { return counts_.get(which); }
    // How much the counter has grown since the last call for this counter.
    std::uint64_t more(counter which) {
        auto& known = known_[static_cast<std::size_t>(which)];
        return count(which) - std::exchange(known, count(which));
    }
    static std::vector<char> letters(std::span<const std::byte> frames) {
        std::vector<char> found;
        for (format::frame_reader reader(frames); !reader.at_end();) {
            found.push_back(static_cast<char>(reader.next()->payload[0]));
        }
        return found;
    }

    static constexpr format::slot_index slot = 1;
    // Frames of capital letters are keepalives, and those of tildes are leading.
    const datagram_classifier classify_ = [](std::span<const std::byte> payload) {
        if (!payload.empty() && payload[0] == std::byte{'~'}) {
            return datagram_role::leading;
        }
        const bool is_capital = !payload.empty() && payload[0] < std::byte{'a'};
        return is_capital ? datagram_role::keepalive : datagram_role::other;
    };
    std::uint64_t io_price_ns_ = 0;
    std::uint64_t ttl_ns_ = 200 * ms;
    test::sim_ring ring_;
    test::ring_clock clock_{ring_};
    std::shared_ptr<test::sim_port> port_ = ring_.make_port(1);
    log::counters counts_;
    acknowledgement_board board_{ring_.content().geometry.slots};
    log::beat_log beats_;
    log::clock_watch watch_;
    noting_observer observer_;
    std::shared_ptr<counting_waker> waker_ = std::make_shared<counting_waker>();
    test::write_tally tally_;
    std::unique_ptr<write_proof> proof_;
    std::unique_ptr<send_queue> outgoing_;
    std::unique_ptr<test::guarded_queue> queue_;
    std::unique_ptr<flusher> flusher_;
    std::array<std::uint64_t, counter_count> known_{};
};

}  // namespace diskhb::engine
