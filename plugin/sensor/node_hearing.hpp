// SPDX-License-Identifier: BSD-3-Clause
// Which of the nodes that Corosync's network has lost are still heard on one network
// (doc/design/path-choice.md, "Hearing"). A pure state machine that counts steps of 100 ms; not
// thread-safe.
#pragma once

#include <bitset>
#include <set>
#include <span>

#include "plugin/sensor/question.hpp"

namespace diskhb::sensor {

struct missed_node {
    std::uint32_t node_id = 0;
    std::uint32_t call_sign = 0;
    std::optional<net::ip_address> address{};  // on this network
};

class node_hearing {
  public:
    // Each ping into the void makes the kernel ask by ARP, and a switch may allow few of those.
    static constexpr std::size_t pinged_most = 3;

    struct moment {
        int interface_index = 0;
        std::optional<net::ip_family> family{};  // of this node's address there
        bool is_split = false;                   // Corosync uses it
        bool gateway_answers_pings = false;
        bool is_silent = false;  // no witness answers
        bool has_carrier = true;
    };

    // `missed`: by their ids. Returns those that are heard.
    std::set<std::uint32_t> step(const moment& now, std::span<const missed_node> missed,
                                 std::span<const answer> answers, question_list& questions);

  private:
    // The steps in which something has come, from the first such step on.
    class arrivals {
      public:
        void step(bool has_come) noexcept;
        bool is_recent() const noexcept;
        // Whether that was so in `least` steps, and in two thirds of them.
        bool is_sound(std::size_t least) const noexcept;

      private:
        std::bitset<20> steps_;
        std::size_t counted_ = 0;
    };
    struct node_signs {
        arrivals pings;
        arrivals frames;
        unsigned missed_for = 0;
        bool had_gap = false;  // in the frames
        unsigned replies = 0;  // to pings, by any way

        void take(const moment& now, const missed_node& node, std::span<const answer> answers);
    };

    std::map<std::uint32_t, node_signs> nodes_;
};

}  // namespace diskhb::sensor
