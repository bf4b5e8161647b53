// SPDX-License-Identifier: BSD-3-Clause
// Steps the relay_policy of one NIC and keeps its last minute, which it saves when the relay
// starts. It also logs the reasons. Not thread-safe.
#pragma once

#include "plugin/paths/replay/decision_store.hpp"
#include "plugin/paths/replay/step_tape.hpp"
#include "plugin/traffic/relay/relay_policy.hpp"

namespace diskhb::sensor {
BOOST_DESCRIBE_ENUM(port_verdict, unknown, works, silent, no_carrier)
}  // namespace diskhb::sensor

namespace diskhb::traffic {

// One step of relay_policy as it is saved.
struct relay_step {
    static constexpr const char* policy_name = "relay_policy";
    struct outcome {
        relay_policy::action action;
        std::uint32_t neighbour = 0;
        DISKHB_RECORDED_CLASS(outcome, action, neighbour)
    };

    // By node: its last offer since the step before, and when that came.
    std::map<std::uint32_t, std::pair<relay_offer, relay_policy::time>> offers;
    sensor::port_verdict verdict = sensor::port_verdict::unknown;
    std::vector<std::uint32_t> candidates;
    relay_policy::time now{0};
    outcome decision;
};
BOOST_DESCRIBE_ENUM(relay_offer, none, carrier, gateway)
DISKHB_RECORDED_STRUCT(relay_policy::action, to_ask, announces, reason)
DISKHB_RECORDED_STRUCT(relay_step, offers, verdict, candidates, now, decision)

// Fills in the decision.
void take_step(relay_policy& policy, relay_step& step);
// The reason, and the inputs that matter for it.
std::string reason_text(const relay_step& step);

class relay_recorder {
  public:
    // Each NIC has a recorder, and a calm minute takes 10 KiB.
    static constexpr std::size_t bytes_most = std::size_t{256} << 10;

    struct surroundings {
        std::uint32_t own_id;
        const std::string& interface;
        paths::decision_store& store;
        spdlog::logger& log;
    };

    // The policy gets it with the next step.
    void take_offer(std::uint32_t node_id, relay_offer offer, relay_policy::time now) {
        offers_[node_id] = {offer, now};
    }
    // Each step of the policy must be taken here.
    relay_policy::action step(relay_policy& policy, sensor::port_verdict verdict,
                              const std::vector<std::uint32_t>& candidates, relay_policy::time now,
                              const surroundings& around);

  private:
    decltype(relay_step::offers) offers_;
    paths::step_tape tape_{bytes_most};
    std::string told_;
};

}  // namespace diskhb::traffic
