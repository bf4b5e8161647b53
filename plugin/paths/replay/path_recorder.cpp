// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/replay/path_recorder.hpp"

#include <spdlog/logger.h>

#include "plugin/paths/replay/path_step.hpp"

namespace diskhb::paths {

const path_decision& path_recorder::step(path_policy& policy, const config::path_rules& rules,
                                         const path_input& input, path_policy::time now) {
    tape_.begin_step(policy, now);
    const path_decision& decision = policy.step(rules, input, now);
    tape_.end_step(rules, input, now, decision);
    if (log_.should_log(spdlog::level::debug)) {
        for (const std::string& line : reasons_.take(rules, input, decision)) {
            log_.debug("paths: {}", line);
        }
    } else {
        reasons_ = {};
    }
    follow(rules.node_id, decision, now);
    store_.step(now);
    return decision;
}

void path_recorder::follow(std::uint32_t own_id, const path_decision& decision,
                           path_policy::time now) {
    std::set<std::uint32_t> closed;
    for (const auto& [node_id, choice] : decision.peers) {
        if (choice.gate == notes::ring_gate::closed) {
            closed.insert(node_id);
        }
    }
    const bool closes = !std::ranges::includes(closed_, closed);
    closed_ = std::move(closed);
    // What holds in the first step was decided by an earlier diskhbd.
    if (std::exchange(has_stepped_, true) && closes) {
        store_.save(decision_kind::close, now, [&](const std::string& title) {
            return tape_.file<path_policy, path_step>(
                fmt::format("{}: node {} has a closed ring", title, own_id));
        });
    }
}

}  // namespace diskhb::paths
