// SPDX-License-Identifier: BSD-3-Clause
// The decisions for [[route]]: whether a route uses the gateway or the ring, which carrier it uses,
// and for which nodes this node carries packets. Pure state machines: they take times and
// observations, and return actions. Not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace diskhb::ringd {

// The state of one route on a node that uses it.
class route_policy {
  public:
    struct options {
        unsigned down_after = 3;  // consecutive failed probes before the gateway counts as down
        unsigned up_after = 5;
        std::vector<std::uint32_t> carriers;  // in order of preference, without this node
    };
    struct input {
        std::optional<bool> probe;          // result of the last probe; set once per probe
        std::vector<std::uint32_t> usable;  // carriers that are alive and ready to relay
    };
    // The path to use from now on.
    struct action {
        std::uint32_t carrier = 0;  // 0: use the gateway
        bool gateway_answers = true;
        bool operator==(const action&) const = default;
    };

    explicit route_policy(options chosen) : options_(std::move(chosen)) {}

    // Returns an action if anything has changed. `now`: the current time; since() returns a time on
    // the same clock.
    std::optional<action> step(const input& seen, std::chrono::nanoseconds now) {
        if (seen.probe) {
            count(*seen.probe);
        }
        const action next{is_answering_ ? 0 : choose(seen.usable), is_answering_};
        if (next == current_) {
            return std::nullopt;
        }
        if (next.carrier != current_.carrier) {
            since_ = now;
            ++changes_;
        }
        current_ = next;
        return next;
    }

    const action& current() const noexcept { return current_; }
    std::chrono::nanoseconds since() const noexcept { return since_; }
    std::uint64_t changes() const noexcept { return changes_; }

  private:
    void count(bool answered) {
        in_a_row_ = answered == last_ ? in_a_row_ + 1 : 1;
        last_ = answered;
        if (answered != is_answering_ &&
            in_a_row_ >= (answered ? options_.up_after : options_.down_after)) {
            is_answering_ = answered;
        }
    }
    // Keeps the carrier in use as long as it is usable: the return of a preferred carrier does not
    // justify moving connections.
    std::uint32_t choose(const std::vector<std::uint32_t>& usable) const {
        const auto is_usable = [&](std::uint32_t node_id) {
            return std::ranges::contains(usable, node_id);
        };
        if (current_.carrier != 0 && is_usable(current_.carrier)) {
            return current_.carrier;
        }
        const auto found =
            std::find_if(options_.carriers.begin(), options_.carriers.end(), is_usable);
        return found == options_.carriers.end() ? 0 : *found;
    }

    options options_;
    bool is_answering_ = true;
    bool last_ = true;
    unsigned in_a_row_ = 0;
    action current_;
    std::chrono::nanoseconds since_{0};
    std::uint64_t changes_ = 0;
};

// The last message from another node about one route, valid for a limited time: a request to carry
// the route's packets for the node, or an offer to carry ours.
class route_word {
  public:
    void update(bool yes, std::chrono::nanoseconds now, std::chrono::nanoseconds good_for) {
        until_ = yes ? std::optional(now + good_for) : std::nullopt;
    }
    bool holds(std::chrono::nanoseconds now) const noexcept { return until_ && now < *until_; }

  private:
    std::optional<std::chrono::nanoseconds> until_;
};

}  // namespace diskhb::ringd
