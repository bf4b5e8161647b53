// SPDX-License-Identifier: BSD-3-Clause
// A plan while it is made. It has one or two rounds, since votes cannot change safely in place: the
// first takes out what is surplus, and the second brings in what is missing.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

enum class direction { out, in };

struct plan_round {
    const plan::plan_facts& input;
    direction way = direction::in;
    health::layout target;  // what the node has when the round ends
    health::gap_list gaps;  // between that and now
    plan::setup_plan plan{};
    std::vector<unsigned> former_rings{};  // their links leave corosync.conf

    // The files afterwards.
    cli::host_config config{};
    corosync::corosync_conf conf{};
    bool changes_values = false;  // of corosync.conf, before the nodes have agreed
    bool must_reload = false;

    bool has(health::gap_kind kind) const { return gaps.has(kind); }
    bool adds_link() const { return has(health::gap_kind::link_unwritten); }
    bool adds_device() const { return has(health::gap_kind::device_unwritten); }
    bool removes_device() const { return input.conf.has_our_device() && !target.has_device; }
    bool is_unfinished() const { return !input.planned_text.empty(); }
    bool writes_conf() const { return plan.new_conf != input.conf_text; }
    // Whether the volume works, or will when it is formatted.
    bool can_use(const std::string& volume) const;
    // Whether the rings of diskhbd are others than it has; and whether it restarts for any reason.
    bool changes_rings() const;
    bool restarts_rings() const;
};

// Adds what a plan says beside its steps: the price, and the notes.
// Throws setup_error(exit_config) if no node could restore the timers.
void describe_round(plan_round& round);

}  // namespace diskhb::setup
