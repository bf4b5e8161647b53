// SPDX-License-Identifier: BSD-3-Clause
// A switch brings its ports back one after the other. So after a loss that all nodes have shared,
// the ring waits for the next port. A pure state machine; not thread-safe.
#pragma once

#include <chrono>

#include "plugin/paths/policy/split_evidence.hpp"

namespace diskhb::ringd {

class port_wait {
  public:
    using time = std::chrono::nanoseconds;
    // The views of one fault arrive one after the other, and may look alike for a moment.
    static constexpr std::chrono::seconds shared_after{1};

    // Returns whether the ring waits. `patience`: for each further port.
    bool step(const split_evidence& now, time patience, time passed) {
        const bool is_shared = now.verdict == split_verdict::none_could_serve;
        if (!is_shared && (now.verdict == split_verdict::whole || shared_for_ < shared_after)) {
            *this = {};
            return false;
        }
        shared_for_ += passed;
        // Each node counts once for each kind, so a port that flaps does not prolong the wait.
        const bool has_clients_again = follow(now.lost, lost_);
        const bool has_nodes_again = follow(now.alone, alone_);
        if (has_clients_again || has_nodes_again) {
            left_ = patience;
        } else if (!is_shared) {
            left_ -= passed;
        }
        return !is_shared && left_ > time{0};
    }

  private:
    // By node: whether it has returned.
    using return_map = std::map<std::uint32_t, bool>;

    static bool follow(const std::set<std::uint32_t>& lacking, return_map& nodes) {
        for (const std::uint32_t node_id : lacking) {
            nodes.try_emplace(node_id, false);
        }
        bool has_news = false;
        for (auto& [node_id, has_returned] : nodes) {
            if (!has_returned && !lacking.contains(node_id)) {
                has_returned = has_news = true;
            }
        }
        return has_news;
    }

    time shared_for_{0};
    time left_{0};
    return_map lost_;
    return_map alone_;
    DISKHB_RECORDED_CLASS(port_wait, shared_for_, left_, lost_, alone_)
};

}  // namespace diskhb::ringd
