// SPDX-License-Identifier: BSD-3-Clause
// A receiver and the logs of two peers on a simulated volume.
#pragma once

#include <gtest/gtest.h>

#include "engine/receiver.hpp"
#include "support/sim_ring.hpp"
#include "unit/log/peer_log.hpp"

namespace diskhb::engine {

struct frame_collector final : receive_observer {
    void on_frame(format::slot_index from, const format::frame& received) noexcept override {
        texts.push_back(std::to_string(from + 1) + ":" +
                        std::string(reinterpret_cast<const char*>(received.payload.data()),
                                    received.payload.size()));
    }
    void on_peer_block(format::slot_index, std::uint64_t,
                       const format::acknowledgement&) noexcept override {
        ++blocks;
    }
    std::uint64_t message_sequence_from(format::slot_index peer) noexcept override {
        return 1000U + peer;
    }
    void on_slots(const format::slot_map&) noexcept override {}
    std::vector<std::string> texts;
    int blocks = 0;
};

class receiver_test : public testing::Test {
  protected:
    static constexpr std::uint64_t us = 1000;
    static constexpr std::uint64_t ms = 1000 * us;

    explicit receiver_test(const format::superblock& content = test::small_superblock("test",
                                                                                      256 * 1024))
        : ring_(content) {
        for (auto* peer : {&two_, &three_}) {
            publish(*peer);
        }
        auto options = options_with_ttl(200 * ms);
        options.watch = &watch_;
        options.proof = &proof_;
        receiver_ = std::make_unique<receiver>(options, board_, counts_, observer_);
        attach();
    }
    receiver_options options_with_ttl(std::uint64_t ttl_ns) const {
        receiver_options options;
        options.geometry = ring_.content().geometry;
        options.volume_uuid = ring_.content().volume_uuid;
        options.own = {1, 0};
        options.peers = {{2, 1}, {3, 2}};
        options.read_bytes = log::longest_batch_bytes(options.geometry);
        options.ttl_ns = ttl_ns;
        options.peer_timeout_ns = 1000 * ms;
        options.poll = {20 * us, 2 * ms, 10 * ms};
        return options;
    }
    void attach() {
        queue_ = ring_.open(port_, 0, receiver::queue_depth);
        receiver_->attach(*queue_, ring_.identity());
    }
    void publish(test::peer_log& peer, const std::vector<std::string>& texts = {}) {
        ring_.volume().settle();
        peer.clock_ns = ring_.now_ns();
        peer.publish(texts);
        peer.store(ring_.volume().bytes());
        peer.skip_sequences(texts.size());
    }
    void run(std::uint64_t duration_ns) {
        ring_.run_until(ring_.now_ns() + duration_ns,
                        [&](std::uint64_t now_ns) { return receiver_->step(now_ns); });
    }
    // Both peers write several beats.
    void meet() {
        for (int beat = 0; beat < 3; ++beat) {
            run(20 * ms);
            publish(two_);
            publish(three_);
        }
        run(20 * ms);
    }
    peer_status status(std::size_t index) const {
        return receiver_->peers(ring_.now_ns(), 0).at(index);
    }
    std::uint64_t count(counter which) const { return counts_.get(which); }

    test::sim_ring ring_;
    std::shared_ptr<test::sim_port> port_ = ring_.make_port(1);
    log::counters counts_;
    acknowledgement_board board_{ring_.content().geometry.slots};
    log::clock_watch watch_;
    write_proof proof_{{10 * ms, 100}};
    frame_collector observer_;
    test::peer_log two_{ring_.content(), 1, 200};
    test::peer_log three_{ring_.content(), 2, 300};
    std::unique_ptr<test::guarded_queue> queue_;
    std::unique_ptr<receiver> receiver_;
};

}  // namespace diskhb::engine
