// SPDX-License-Identifier: BSD-3-Clause
// The facts of a healthy node of a cluster without diskhb.
#pragma once

#include <fmt/core.h>

#include "plugin/host/programs.hpp"
#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

inline void set_conf(plan::plan_facts& input, const std::string& text) {
    input.conf_text = text;
    input.conf = corosync::parse_corosync_conf(text, corosync_path_default);
    input.node = input.conf.nodes.front();
}

// `totem`: further lines of that section.
inline plan::plan_facts plain_cluster(unsigned nodes, const std::string& totem = "") {
    plan::plan_facts input;
    auto text =
        "totem {\n    cluster_name: tide\n    transport: knet\n" + totem + "}\nnodelist {\n";
    auto& votes = input.cluster.votes.emplace();
    auto& view = input.cluster.views[1];
    view.corosync = watch::corosync_state::running;
    for (unsigned node = 1; node <= nodes; ++node) {
        text += fmt::format(
            "    node {{\n        name: n{0}\n        nodeid: {0}\n"
            "        ring0_addr: 192.0.2.{0}\n    }}\n",
            node);
        input.cluster.names[node] = fmt::format("n{}", node);
        votes.members[node] = 1;
        view.others.push_back({node, true, true, false});
    }
    votes.needed = nodes / 2 + 1;
    set_conf(input, text + "}\nquorum {\n    provider: corosync_votequorum\n}\n");
    input.host.addresses.emplace_back().address =
        net::parse_ip_address("192.0.2.1").value_or(net::ip_address());
    input.host.addresses.back().interface = "eth0";
    input.running.links = {{0}};
    input.host.programs = {"systemctl", "corosync", "corosync-cfgtool", "ip", "ocf:diskhb"};
    input.wish.volumes = {"/dev/q"};
    input.wish.with_quorum = true;
    input.volumes.slots = 16;
    return input;
}

// The same node after the plan has run.
inline plan::plan_facts after(plan::plan_facts input, const plan::setup_plan& plan) {
    input.record = {input.conf_text, plan.new_conf};
    set_conf(input, plan.new_conf);
    input.config = parse_host_config(plan.new_config, input.config.path);
    input.running.links = {{0, plan.link}};
    input.cluster.votes = input.cluster.votes.value_or(control::vote_count());
    input.cluster.votes->has_device = input.conf.has_our_device();
    for (const auto& volume : input.wish.all_volumes()) {
        input.volumes.uuids[volume] = "uuid of " + volume;
    }
    input.host.running_units =
        input.host.active_units = {"diskhbd", "diskhb-quorumd", "diskhb-watch"};
    if (input.master) {
        input.master->items = input.conf.items;
    }
    return input;
}

// diskhbd runs with the present diskhb.toml.
inline void serve_rings(plan::plan_facts& input) {
    for (const auto& ring : health::layout_in(input.config).rings) {
        input.running.rings[ring.link] = {ring};
    }
}

// All actions in their order, a line each.
inline std::string actions_of(const plan::setup_plan& plan) {
    std::string text;
    for (const auto& step : plan.steps) {
        for (const auto& action : step.actions) {
            text += (action.file.empty() ? daemon::command_line(action.command)
                                         : "write " + action.file) +
                    "\n";
        }
    }
    return text;
}

}  // namespace diskhb::cli
