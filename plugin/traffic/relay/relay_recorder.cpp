// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_recorder.hpp"

#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include "base/printable.hpp"

namespace diskhb::traffic {

void take_step(relay_policy& policy, relay_step& step) {
    for (const auto& [node_id, offer] : step.offers) {
        policy.take_offer(node_id, offer.first, offer.second);
    }
    step.decision.action = policy.step(step.verdict, step.candidates, step.now);
    step.decision.neighbour = policy.neighbour();
}

std::string reason_text(const relay_step& step) {
    using boost::describe::enum_to_string;
    return fmt::format("reason={} neighbour={}; nic={} candidates=[{}]",
                       enum_to_string(step.decision.action.reason, "?"), step.decision.neighbour,
                       enum_to_string(step.verdict, "?"), fmt::join(step.candidates, " "));
}

relay_policy::action relay_recorder::step(relay_policy& policy, sensor::port_verdict verdict,
                                          const std::vector<std::uint32_t>& candidates,
                                          relay_policy::time now, const surroundings& around) {
    const bool was_relayed = policy.neighbour() != 0;
    relay_step taken{std::exchange(offers_, {}), verdict, candidates, now, {}};
    tape_.begin_step(policy, now);
    take_step(policy, taken);
    tape_.end_step(taken);
    const auto text = around.log.should_log(spdlog::level::debug) ? reason_text(taken) : "";
    if (std::exchange(told_, text) != text) {
        around.log.debug("relay: {}: {}", around.interface, text);
    }
    if (!was_relayed && policy.neighbour() != 0) {
        around.store.save(paths::decision_kind::relay, now, [&](const std::string& title) {
            return tape_.file<relay_policy, relay_step>(
                fmt::format("{}: node {} starts the relay for {}", title, around.own_id,
                            printable(around.interface)));
        });
    }
    return std::move(taken.decision.action);
}

}  // namespace diskhb::traffic
