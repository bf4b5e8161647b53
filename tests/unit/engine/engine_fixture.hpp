// SPDX-License-Identifier: BSD-3-Clause
// A fixture with everything that a ring engine needs, on a simulated volume, for tests without
// threads.
#pragma once

#include <gtest/gtest.h>

#include "engine/ring_engine.hpp"
#include "support/sim_ring.hpp"

namespace diskhb::test {

class engine_fixture : public testing::Test {
  protected:
    engine::ring_resources context() {
        engine::ring_resources made;
        made.options = &options_;
        made.time = &clock_;
        made.queue = &queue_;
        made.datagrams = &datagrams_;
        made.echoes = &echoes_;
        made.counts = &counts_;
        made.draw_incarnation = [this] { return ++drawn_; };
        return made;
    }

    sim_ring ring_;
    ring_clock clock_{ring_};
    node_options options_;
    std::shared_ptr<sim_port> port_ = ring_.make_port(1);
    engine::send_queue queue_{1 << 20, 65536};
    engine::receive_queue datagrams_{1 << 20};
    engine::echo_table echoes_;
    log::counters counts_;
    std::uint64_t drawn_ = 100;
};

}  // namespace diskhb::test
