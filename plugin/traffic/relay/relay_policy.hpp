// SPDX-License-Identifier: BSD-3-Clause
// Decides which neighbour relays for one port of this node. A pure state machine; not thread-safe.
#pragma once

#include <map>

#include "plugin/paths/policy/reasons.hpp"
#include "plugin/sensor/port_policy.hpp"
#include "plugin/sensor/recorded.hpp"
#include "plugin/traffic/relay/relay_message.hpp"

namespace diskhb::traffic {

// Of a request and of an offer. With two steps of 100 ms, a claim ends within a second.
inline constexpr std::chrono::milliseconds relay_lifetime{700};

class relay_policy {
  public:
    using time = std::chrono::nanoseconds;

    struct action {
        std::set<std::uint32_t> to_ask{};
        bool announces = false;  // this node's addresses, by its own port
        paths::relay_reason reason = paths::relay_reason::nic_not_lost;
    };

    void take_offer(std::uint32_t node_id, relay_offer offer, time now);
    // `candidates`: the members on that network; none if the relay must stay off.
    action step(sensor::port_verdict verdict, const std::vector<std::uint32_t>& candidates,
                time now);

    std::uint32_t neighbour() const noexcept { return neighbour_; }  // 0: none
    // Other hosts may still send this node's packets to a neighbour.
    bool owes_announcement() const noexcept { return debt_ != debt::none; }

  private:
    enum class debt { none, open, paid_blindly };
    struct choice {
        paths::relay_reason reason = paths::relay_reason::nic_not_lost;
        std::uint32_t neighbour = 0;
    };

    relay_offer offer_of(std::uint32_t node_id, time now) const;
    choice choose(sensor::port_verdict verdict, const std::vector<std::uint32_t>& candidates,
                  time now) const;

    std::map<std::uint32_t, std::pair<relay_offer, time>> offers_;
    std::uint32_t neighbour_ = 0;
    time chosen_at_{0};
    time lost_at_{0};
    std::size_t turn_ = 0;
    debt debt_ = debt::open;  // an earlier diskhbd may have crashed
    DISKHB_RECORDED_CLASS(relay_policy, offers_, neighbour_, chosen_at_, lost_at_, turn_, debt_)
};

}  // namespace diskhb::traffic
