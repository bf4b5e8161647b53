// SPDX-License-Identifier: BSD-3-Clause
// The fence device of tests/lab/lib/power.py. It serves one request at a time, and drops those of a
// node that is off.
#pragma once

#include <algorithm>
#include <tuple>
#include <utility>

#include "stage.hpp"

namespace diskhb::situations {

class fence_device {
  public:
    struct request {
        unsigned asker = 0;
        unsigned victim = 0;
        time at{0};
    };

    explicit fence_device(stage& at) : at_(at), favourite_(at.the.favourite) {}

    void ask(unsigned asker, unsigned victim) {
        waiting_.push_back({asker, victim, at_.now});
        at_.fencings.push_back({asker, victim, at_.now});
        at_.tell("n{} asks to fence n{}", asker + 1, victim + 1);
    }
    bool has_request(node_set askers, unsigned victim) const {
        const auto fits = [&](const request& each) {
            return has(askers, each.asker) && each.victim == victim;
        };
        return std::ranges::any_of(waiting_, fits) || (running_ && fits(*running_));
    }
    bool is_idle() const { return waiting_.empty() && !running_; }

    // Returns the request that it has carried out just now.
    std::optional<request> step() {
        std::erase_if(waiting_, [&](const request& each) { return is_off(each.asker); });
        if (running_ && at_.now >= done_at_) {
            write_down(*running_);
            favourite_.reset();
            return std::exchange(running_, {});
        }
        const auto next = std::ranges::min_element(waiting_, {}, [&](const request& each) {
            return std::tuple(yields(each), each.at, at_.draw(topic::race, each.asker));
        });
        if (!running_ && next != waiting_.end() && !yields(*next)) {
            running_ = *next;
            done_at_ = at_.now + switch_time;
            waiting_.erase(next);
        }
        return std::nullopt;
    }

  private:
    static constexpr time switch_time = 500ms;
    static constexpr time yield_time = 10s;

    bool is_off(unsigned node) const { return at_.powers[node] == power::off; }
    bool yields(const request& one) const {
        return one.victim == favourite_ && !is_off(one.victim) && at_.now - one.at < yield_time;
    }
    void write_down(const request& done) {
        for (fencing& each : at_.fencings) {
            if (each.asker == done.asker && each.victim == done.victim &&
                each.asked_at == done.at) {
                each.done_at = at_.now;
            }
        }
        run_record& record = at_.record;
        if (record.fenced.empty() && !is_off(done.victim)) {
            for (unsigned node = 0; node < at_.the.nodes; ++node) {
                const auto own = std::ranges::find(waiting_, node, &request::asker);
                record.asked[name_of(node)] = node == done.asker      ? done.at
                                              : own != waiting_.end() ? own->at
                                                                      : at_.now;
            }
        }
        record.fenced.push_back(is_off(done.victim) ? "the dead node" : name_of(done.victim));
        at_.tell("n{} is fenced by n{}", done.victim + 1, done.asker + 1);
    }

    stage& at_;
    std::optional<unsigned> favourite_;
    std::vector<request> waiting_;
    std::optional<request> running_;
    time done_at_{0};
};

}  // namespace diskhb::situations
