// SPDX-License-Identifier: BSD-3-Clause
// Whether one port of this node has failed, for routes and the relay. It counts steps of 100 ms, so
// that a node that stalls does not blame its port. Pure state machines; not thread-safe.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>

namespace diskhb::ringd {

// How a host that is asked every four steps has answered, since the questions began.
class answer_record {
  public:
    void step(bool has_answer) noexcept {
        quiet_for_ = has_answer ? 0 : quiet_for_ + 1;
        has_answered_ |= has_answer;
    }
    // One lost answer changes nothing.
    bool answers() const noexcept { return has_answered_ && quiet_for_ < 10; }
    // Two questions suffice only together with what has caused them.
    bool is_silent() const noexcept { return quiet_for_ >= (has_answered_ ? 20 : 7); }
    bool is_overdue() const noexcept { return quiet_for_ > (has_answered_ ? 5 : 2); }
    void forget_answers() noexcept { has_answered_ = false; }

  private:
    unsigned quiet_for_ = 0;
    bool has_answered_ = false;
};

enum class port_verdict { unknown, works, silent, no_carrier };

constexpr bool is_lost(port_verdict verdict) noexcept {
    return verdict == port_verdict::silent || verdict == port_verdict::no_carrier;
}

struct port_signs {
    static constexpr unsigned doubt_after = 3;
    static constexpr unsigned silent_after = 9;
    // Answers may be waiting behind other traffic.
    static constexpr unsigned busy_silent_after = 30;

    bool has_carrier = true;
    // Steps since any node has answered by this port; unset if none is on its network.
    std::optional<unsigned> nodes_missed;
    answer_record outside{};  // gateways and other hosts
    bool is_drill = false;
    std::bitset<6> busy{};  // of the last steps

    void take_traffic(std::uint32_t bytes) noexcept {
        constexpr std::uint32_t at_one_megabit = 12000;
        busy <<= 1;
        busy[0] = bytes >= at_one_megabit;
    }

    port_verdict verdict() const noexcept {
        if (!has_carrier) {
            return port_verdict::no_carrier;
        }
        if (outside.answers() || nodes_missed.value_or(doubt_after) < doubt_after) {
            return port_verdict::works;
        }
        const unsigned patience =
            busy.count() + 1 >= busy.size() ? busy_silent_after : silent_after;
        if (nodes_missed >= patience && outside.is_silent() && !is_drill) {
            return port_verdict::silent;
        }
        return port_verdict::unknown;
    }
};

}  // namespace diskhb::ringd
