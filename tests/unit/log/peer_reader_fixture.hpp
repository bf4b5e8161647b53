// SPDX-License-Identifier: BSD-3-Clause
// A fixture with a reader, and with the log of the peer that it reads.
#pragma once

#include <gmock/gmock.h>

#include "log/peer_reader.hpp"
#include "support/volume_file.hpp"
#include "unit/log/peer_log.hpp"

namespace diskhb::log {

class peer_reader_test : public testing::Test {
  protected:
    using news = peer_reader::news;
    static constexpr std::uint64_t ms = 1'000'000;
    static constexpr std::uint64_t ttl_ns = 200 * ms;

    peer_reader_test() { log_.clock_ns = now_ns_; }

    test::peer_log life(std::uint64_t incarnation, log_start start = {}) const {
        test::peer_log made(volume_, 1, incarnation, start);
        made.clock_ns = now_ns_;
        return made;
    }
    // Advances our clock and the writer's.
    void pass(std::uint64_t duration_ns) {
        now_ns_ += duration_ns;
        log_.clock_ns += duration_ns;
    }
    peer_reader::news show(std::span<const std::byte> block) {
        const read_times when{now_ns_, now_ns_ + ms / 10};
        const auto seen = reader_.on_table(block, when);
        now_ns_ = when.done_ns;
        return seen;
    }
    // Shows the block to the reader, and then lets the reader read all frames in the log of `from`
    // that the block makes available.
    peer_reader::news read(test::peer_log& from, std::span<const std::byte> block) {
        const auto seen = show(block);
        from.feed(reader_, now_ns_, sink_);
        return seen;
    }
    // Shows the reader the first blocks of the peer. Only after these does the reader deliver
    // frames.
    void meet() {
        show(log_.publish());
        pass(ms);
        show(log_.publish());
        pass(ms);
        show(log_.publish());
        pass(ms);
    }
    std::vector<std::string> taken() { return std::exchange(sink_.texts, {}); }
    std::uint64_t count(counter which) const { return counts_.get(which); }

    format::superblock volume_ = test::small_superblock("test", 256 * 1024);
    counters counts_;
    std::uint64_t now_ns_ = 50'000 * ms;
    test::peer_log log_{volume_, 1, 100};
    peer_reader reader_{{volume_.geometry, volume_.volume_uuid, 0, 1, ttl_ns}, counts_};
    test::note_sink sink_;
};

}  // namespace diskhb::log
