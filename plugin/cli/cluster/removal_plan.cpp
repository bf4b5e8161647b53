// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/removal_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <sstream>

#include "plugin/cli/cluster/xml_tags.hpp"
#include "plugin/cli/common/text.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::cli {
namespace {

using words = std::vector<std::string>;

// The tags of the CIB's configuration, without their "<". Pacemaker escapes that character in
// values.
words configuration_tags(const std::string& cib) {
    words tags;
    std::istringstream stream(cib.substr(0, cib.find("</configuration>")));
    for (std::string tag; std::getline(stream, tag, '<');) {
        tags.push_back(tag);
    }
    return tags;
}

// Empty if the tag has no such attribute.
std::string attribute_of(const std::string& tag, const char* name) {
    return std::string(attribute(tag, name));
}

struct agent_resources {
    words primitives;
    std::set<std::string> ids;  // of the primitives, and of their clones and groups
    words prefixes = {"diskhb-", "#health-diskhb"};  // of their node attributes
};

agent_resources find_agents(const words& tags) {
    agent_resources found;
    words parents;
    bool is_ours = false;
    for (const auto& tag : tags) {
        if (tag.starts_with("clone ") || tag.starts_with("group ")) {
            parents.push_back(attribute_of(tag, "id"));
        } else if (tag.starts_with("/clone>") || tag.starts_with("/group>")) {
            parents.clear();
        } else if (tag.starts_with("primitive ")) {
            is_ours = attribute_of(tag, "provider") == "diskhb";
            if (is_ours) {
                found.primitives.push_back(attribute_of(tag, "id"));
                found.ids.insert(found.primitives.back());
                found.ids.insert(parents.begin(), parents.end());
            }
        } else if (is_ours && attribute_of(tag, "name") == "prefix") {
            found.prefixes.push_back(attribute_of(tag, "value") + "-");
        }
    }
    return found;
}

bool depends_on(const std::string& tag, const agent_resources& agents) {
    const auto used = attribute_of(tag, "attribute") + attribute_of(tag, "score-attribute");
    return std::ranges::any_of(agents.prefixes,
                               [&](const auto& prefix) { return used.starts_with(prefix); }) ||
           agents.ids.contains(attribute_of(tag, "first")) ||
           agents.ids.contains(attribute_of(tag, "with-rsc")) ||
           (tag.starts_with("resource_ref ") && agents.ids.contains(attribute_of(tag, "id")));
}

setup_step& add_step(setup_plan& plan, std::string what, words command) {
    auto& step = plan.steps.emplace_back();
    step.what = std::move(what);
    step.command = std::move(command);
    return step;
}

void remove_agents(const removal_facts& input, setup_plan& plan) {
    const auto tags = configuration_tags(input.cib);
    const auto agents = find_agents(tags);
    for (const auto& tag : tags) {
        if (!agents.primitives.empty() && depends_on(tag, agents)) {
            throw setup_error(
                exit_unsafe,
                fmt::format("Pacemaker could stop or move resources, because a rule or constraint "
                            "depends on an agent of diskhb (at id {}); delete it first",
                            printable(attribute_of(tag, "id"))));
        }
    }
    for (const auto& id : agents.primitives) {
        const auto what = fmt::format("on one node: delete the agent {}", id);
        if (input.shell == cluster_shell::pcs) {
            add_step(plan, what, {"pcs", "resource", "delete", id});
        } else {
            add_step(plan, fmt::format("on one node: stop the agent {}", id),
                     {"crm", "--wait", "resource", "stop", id});
            add_step(plan, what, {"crm", "configure", "delete", id});
        }
    }
}

// The text of corosync.conf after the removal.
std::string conf_without_diskhb(const removal_facts& input) {
    const auto& conf = input.conf;
    if (has_disk_device(conf) && conf.find("quorum.expected_votes_tracking").value_or("0") != "0") {
        throw setup_error(
            exit_unsafe,
            fmt::format("{}: with expected_votes_tracking, Corosync would still expect the votes "
                        "of the device; remove that option while the cluster is stopped",
                        conf.path));
    }
    if (input.record && !input.keep_timers) {
        return undone(input.conf_text, conf, input.ring_links, *input.record);
    }
    auto text = undone(input.conf_text, conf, input.ring_links, {input.conf_text, input.conf_text});
    if (text != input.conf_text && !input.keep_timers) {
        throw setup_error(
            exit_config,
            fmt::format("{}: this node has no record of the former values; begin on the node where "
                        "diskhb setup --apply ran first, or add --keep-timers",
                        conf.path));
    }
    return text;
}

void restore_corosync(const removal_facts& input, setup_plan& plan) {
    if (const auto text = conf_without_diskhb(input); text != input.conf_text) {
        plan.new_conf = text;
        auto& step = add_step(plan, "on one node: write corosync.conf without diskhb", {});
        step.file = input.conf.path;
        step.content = text;
        step.needs = precondition::independent;
    } else if (!input.record && is_released(input, input.running)) {
        return;
    }
    add_step(plan, "copy the file to all other nodes", push_command(input.shell));
    add_step(plan, "reload the file in the running Corosync; no node leaves the cluster",
             reload_command(input.shell))
        .needs = precondition::independent;
    add_step(plan,
             "reload again: Corosync derives link timers from the token timeout that was in force "
             "before a reload",
             reload_command(input.shell));
}

void clean_node(const removal_facts& input, setup_plan& plan) {
    words disable = {"systemctl", "disable", "--now", "diskhb-quorumd.service", "diskhbd.service"};
    // With a device of another model, this unit is not our substitute.
    if (input.with_shim && input.conf.find("quorum.device.model").value_or("disk") == "disk") {
        disable.emplace_back("corosync-qdevice.service");
    }
    add_step(plan, "on every node: stop the daemons, and disable them", disable).needs =
        precondition::released;
    add_step(plan, "on every node: stop the other services of diskhb, and disable them",
             {"systemctl", "disable", "--now", "diskhb-watch.service", "diskhb-copyd.service",
              "diskhb-metrics.service", "diskhb-drill.timer"});
    add_step(
        plan,
        "on every node: reset the failed state of diskhb-quorumd, which exits when its device is "
        "removed",
        {"systemctl", "--quiet", "reset-failed", "diskhb*.service"})
        .may_fail = true;
    for (const auto& interface : input.interfaces) {
        add_step(plan, "on every node: delete the interface", {"ip", "link", "delete", interface});
    }
    for (const auto* const version : {"4", "6"}) {
        add_step(plan, fmt::format("on every node: delete the IPv{} fallback routes", version),
                 {"ip", fmt::format("-{}", version), "route", "flush", "proto",
                  std::to_string(net::route_protocol)})
            .may_fail = true;
    }
    if (input.has_nft) {
        // Adding a table first makes the command succeed if there is none.
        add_step(plan, "on every node: delete the nftables tables of diskhbd",
                 {"nft",
                  "add table inet diskhb_avoid; delete table inet diskhb_avoid; "
                  "add table inet diskhb_peers; delete table inet diskhb_peers"})
            .may_fail = true;
    }
    if (input.is_in_maintenance) {
        add_step(plan, "end the maintenance", {"rm", daemon::maintenance_path});
    }
    if (input.record) {
        add_step(plan, "delete the backups of corosync.conf",
                 {"rm", input.conf.path + with_suffix, input.conf.path + before_suffix});
    }
    add_step(plan, "on every node: put the diskhb configuration aside; volumes are not changed",
             {"mv", input.config_path, input.config_path + ".removed"});
}

// knet reports a link as connected only while its pings are answered, so the report of one node
// covers both directions.
std::string why_pair_depends(const corosync::conf_node& one, const corosync::conf_node& other,
                             const dependence_facts& facts) {
    std::set<bool> reports;
    for (const auto& way :
         {std::pair(one.node_id, other.node_id), std::pair(other.node_id, one.node_id)}) {
        if (const auto found = facts.on_network.find(way); found != facts.on_network.end()) {
            reports.insert(found->second);
        }
    }
    if (reports.contains(false)) {
        return fmt::format("{} and {} depend on the ring; repair the network between them first",
                           one.name, other.name);
    }
    if (reports.empty()) {
        return fmt::format(
            "it is not known whether {} and {} depend on the ring; run systemctl start "
            "diskhb-watch on all nodes first",
            one.name, other.name);
    }
    return {};
}

}  // namespace

setup_plan plan_removal(const removal_facts& input) {
    setup_plan plan;
    remove_agents(input, plan);
    restore_corosync(input, plan);
    if (!plan.steps.empty()) {
        plan.steps.front().needs = precondition::independent;
    }
    clean_node(input, plan);
    if (has_disk_device(input.conf) && input.conf.nodes.size() == 2 &&
        !corosync::parse_corosync_conf(plan.new_conf, input.conf.path).find("quorum.two_node")) {
        add_step(plan,
                 "quorum now needs both nodes; if fencing works, add two_node: 1 to the quorum "
                 "section on both, and reload",
                 reload_command(input.shell))
            .by_hand = true;
    }
    add_step(plan, "on every other node that still has diskhb.toml: remove diskhb there",
             {"diskhb", "setup", input.shell == cluster_shell::pcs ? "--pcs" : "--crm", "--remove",
              "--apply"})
        .by_hand = true;
    return plan;
}

bool is_released(const removal_facts& input, const std::optional<running_corosync>& running) {
    const bool has_other_device = input.conf.find("quorum.device.model").value_or("disk") != "disk";
    return running && (!running->has_device || has_other_device) &&
           std::ranges::none_of(input.ring_links,
                                [&](unsigned link) { return running->links.contains(link); });
}

std::string why_dependent(const corosync::corosync_conf& conf, const dependence_facts& facts) {
    unsigned votes = 0;
    for (const auto& node : conf.nodes) {
        const auto member = facts.member_votes.find(node.node_id);
        if (member == facts.member_votes.end()) {
            return fmt::format(
                "node {} is not a member: the cluster may need the vote, and that node would keep "
                "the old configuration; start it first",
                node.node_id);
        }
        votes += member->second;
    }
    const auto expected =
        std::strtoul(conf.find("quorum.expected_votes").value_or("0").c_str(), nullptr, 10);
    if (const auto needed = std::max<unsigned long>(facts.quorum, expected / 2 + 1);
        votes < needed) {
        return fmt::format(
            "the nodes have {} votes without the quorum device, but quorum needs {}; correct the "
            "expected votes first",
            votes, needed);
    }
    for (auto one = conf.nodes.begin(); facts.has_ring && one != conf.nodes.end(); ++one) {
        for (auto other = one + 1; other != conf.nodes.end(); ++other) {
            if (const auto why = why_pair_depends(*one, *other, facts); !why.empty()) {
                return printable(why);
            }
        }
    }
    return {};
}

}  // namespace diskhb::cli
