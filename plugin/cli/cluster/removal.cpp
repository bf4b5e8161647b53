// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/removal.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/cli/cluster/cluster_status.hpp"
#include "plugin/cli/cluster/corosync_answer.hpp"
#include "plugin/cli/cluster/setup_apply.hpp"
#include "plugin/corosync/node_paths.hpp"

namespace diskhb::cli {
namespace {

dependence_facts ask_dependence(const removal_facts& input, const std::string& socket) {
    dependence_facts facts;
    const auto links = ask_corosync();
    facts.has_ring = false;
    for (const auto& node : links.others) {
        if (input.conf.find_node(node.node_id) == nullptr) {
            throw setup_error(exit_config,
                              fmt::format("{} lacks node {}; copy the current file to this node",
                                          input.conf.path, node.node_id));
        }
        facts.has_ring |= std::ranges::any_of(
            input.ring_links, [&](unsigned link) { return node.links[link].enabled; });
    }
    const auto votes = ask_votes(links);
    facts.member_votes = votes.members;
    facts.quorum = votes.needed;
    for (const auto& path : corosync::paths_of(links, input.ring_links, input.ring_links)) {
        facts.on_network[{links.local_node_id, path.node_id}] = path.on_network;
    }
    if (!facts.has_ring || links.others.size() < 2) {
        return facts;
    }
    const auto picture = ask_cluster(input.config_path, socket);
    for (const auto& [node_id, view] : picture.views) {
        for (const auto& other : view.others) {
            if (view.corosync == watch::corosync_state::running) {
                facts.on_network[{node_id, other.node_id}] = other.on_network;
            }
        }
    }
    return facts;
}

// Empty if the precondition is met.
std::string why_unmet(precondition needed, const removal_facts& input, const setup_plan& plan,
                      const std::string& socket) {
    if (needed == precondition::released) {
        return is_released(input, ask_what_runs())
                   ? ""
                   : "Corosync has not confirmed that ring and quorum device are gone; look for a "
                     "failed reload in its log, then run this again";
    }
    try {
        return why_dependent(plan.new_conf.empty()
                                 ? input.conf
                                 : corosync::parse_corosync_conf(plan.new_conf, input.conf.path),
                             ask_dependence(input, socket));
    } catch (const setup_error& problem) {
        return fmt::format("it is not known whether the cluster needs the ring or the vote: {}",
                           problem.what());
    }
}

void refuse_removal_if(const std::string& why) {
    if (!why.empty()) {
        throw setup_error(exit_unsafe, fmt::format("removal refused: {}", why));
    }
}

}  // namespace

void remove_from_cluster(const removal_facts& input, const std::string& socket, bool apply) {
    const auto plan = plan_removal(input);
    if (apply) {
        apply_plan(plan, input.conf.path, [&](precondition needed) {
            refuse_removal_if(why_unmet(needed, input, plan, socket));
        });
        return;
    }
    const auto why = why_unmet(plan.steps.front().needs, input, plan, socket);
    if (!why.empty()) {
        fmt::print("# Do not run these steps now: {}\n\n", why);
    }
    fmt::print("{}", to_text(plan));
    refuse_removal_if(why);
}

}  // namespace diskhb::cli
