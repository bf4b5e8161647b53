// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/standby_keeper.hpp"

#include <spdlog/logger.h>

#include <algorithm>

#include "plugin/pacemaker/policy/action_episodes.hpp"

namespace diskhb::pacemaker {
namespace {

using rules::manager_state;
using rules::standby_action;

// The fencer ends a request itself, after the sum of the timeouts of all devices that it tries.
constexpr std::chrono::seconds fencer_patience{3600};
constexpr std::chrono::seconds write_again_after{1};

}  // namespace

std::optional<manager_state> standby_keeper::step(diskhbd_link& diskhbd, bool is_writing) {
    const std::optional<rules::node_roles>& seen = diskhbd.outlook().roles;
    if (!seen) {
        retire();
        return manager_state::none;
    }
    policy_.note_losses(diskhbd.outlook(), this_moment());
    if (view_.latest().in_our_standby.empty() && policy_.deadlines().empty() &&
        std::ranges::none_of(seen->roles, [](auto each) { return gives_up(each.second); })) {
        policy_.rest();
        logged_.clear();
        nodes_.reset();
        if (std::ranges::any_of(seen->roles,
                                [](auto each) { return each.second == rules::node_role::apart; })) {
            (void)view_.state();  // so that a standby need not wait for it
        }
        return manager_state::pacemaker_busy;
    }
    if (view_.state() == nullptr) {
        return std::nullopt;
    }
    auto nodes = read_nodes(*view_.state(), *seen);
    const moment now = this_moment();
    const auto may_give = [&](rules::standby_order order) {
        return order.first == standby_action::fence || (!is_writing && now >= write_at_);
    };
    // Each order needs the latest news of Pacemaker, and then of the network.
    if (auto trial = policy_;
        nodes && !view_.has_state_just_come() &&
        std::ranges::any_of(trial.step(*seen, nodes->cluster, now).orders, may_give)) {
        if (!view_.latest().in_our_standby.empty()) {
            view_.forget_state();
        }
        if (!view_.renew()) {
            return manager_state::pacemaker_busy;
        }
        if (view_.state() == nullptr) {
            return std::nullopt;
        }
        nodes = read_nodes(*view_.state(), *seen);
        diskhbd.ask();
    }
    if (!nodes || !seen) {
        return manager_state::pacemaker_busy;
    }
    const auto decision = policy_.step(*seen, nodes->cluster, now);
    log_reasons(decision, *nodes);
    for (const auto& order : decision.orders) {
        if (may_give(order)) {
            give(order, *nodes);
        }
    }
    nodes_ = std::move(nodes);
    return decision.own;
}

// The question to the DC costs a process, so it is asked only when the answer matters.
std::optional<model::pacemaker_nodes> standby_keeper::read_nodes(const model::xml_node& state,
                                                                 const rules::node_roles& seen) {
    auto nodes = model::pacemaker_nodes_in(state, view_.latest().cib);
    if (nodes && nodes->cluster.has_homeless_service) {
        nodes->cluster.has_homeless_service =
            seen.of(seen.own_id) == rules::node_role::recovering &&
            view_.latest().in_our_standby.contains(seen.own_id) && view_.is_idle();
    }
    return nodes;
}

void standby_keeper::retire() {
    policy_ = {};
    nodes_.reset();
    if (view_.latest().in_our_standby.contains(view_.own_id()) && this_moment() >= write_at_) {
        tell("services no longer follow the network: the standby ends",
             view_.connection().remove(model::our_standby_xpath(view_.own_id())));
    }
}

void standby_keeper::follow_fencings() {
    delay_.step(!fencings_.empty() || !policy_.deadlines().empty());
    for (auto each = fencings_.begin(); each != fencings_.end();) {
        if (!each->second.is_over()) {
            ++each;
            continue;
        }
        const auto name = model::node_name_in(view_.latest().cib, each->first);
        const auto problem = each->second.finish().problem;
        if (!problem.empty()) {
            log_.error("the STONITH of {} has failed ({}): check its fence device", name, problem);
        }
        policy_.end_fencing(each->first, problem.empty(), this_moment());
        each = fencings_.erase(each);
    }
}

void standby_keeper::log_reasons(const rules::standby_decision& decision,
                                 const model::pacemaker_nodes& nodes) {
    const auto word = [](auto reason) { return boost::describe::enum_to_string(reason, "?"); };
    for (const rules::standby_reasons& each : decision.reasons) {
        if (std::ranges::count(logged_, each) == 0) {
            log_.debug("reasons for {}: emptying {}, standby {}, deadline {}, fencing {}",
                       nodes.names.at(each.node_id), word(each.empty), word(each.order),
                       word(each.deadline), word(each.fence));
        }
    }
    logged_ = decision.reasons;
}

void standby_keeper::give(rules::standby_order order, const model::pacemaker_nodes& nodes) {
    const auto [action, node_id] = order;
    const std::string& name = nodes.names.at(node_id);
    switch (action) {
        case standby_action::begin:
            tell(name + " is cut off from the network: it goes into standby",
                 view_.connection().modify("status",
                                           model::standby_update(view_.latest().cib, node_id)));
            break;
        case standby_action::end:
            tell("the standby of " + name + " ends",
                 view_.connection().remove(model::our_standby_xpath(node_id)));
            break;
        case standby_action::fence:
            fence(node_id, nodes);
            break;
    }
}

// Pacemaker deprecates its library for this. No delay is needed, since the node does not fence
// back. The tolerance spares a node that another one has just had fenced.
void standby_keeper::fence(std::uint32_t node_id, const model::pacemaker_nodes& nodes) {
    const std::string& name = nodes.names.at(node_id);
    const std::vector<std::string> words{
        "stonith_admin",
        (nodes.fences_off ? "--fence=" : "--reboot=") + name,
        fmt::format("--timeout={}", nodes.fence_timeout.count()),
        "--delay=-1",
        fmt::format("--tag={}", rules::fencing_tag),
        fmt::format("--tolerance={}", rules::standby_policy::fencing_lasts.count())};
    if (!fencings_.contains(node_id)) {
        delay_.set();
        fencings_.try_emplace(node_id, loop_, words, fencer_patience);
        log_.warn("{} has not stopped its services in time: asking for STONITH, attempt {} of {}",
                  name, policy_.deadlines().at(node_id).attempts, nodes.cluster.fence_attempts);
    }
}

// A request that keeps failing is one event. Each node logs a success when its CIB shows it.
void standby_keeper::tell(const std::string& event, const std::string& problem) {
    if (problem.empty()) {
        log_.debug("has written to the CIB: {}", event);
        last_failure_.clear();
        (void)view_.renew();
    } else if (std::exchange(last_failure_, event) != event) {
        log_.error("{} as soon as the CIB can be written, which has failed: {}", event, problem);
    }
    write_at_ = this_moment() + (problem.empty() ? moment{0} : write_again_after);
}

}  // namespace diskhb::pacemaker
