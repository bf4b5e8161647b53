// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_plan.hpp"

#include <fmt/format.h>

#include "device/same_place.hpp"
#include "plugin/pacemaker/setup/service_plan.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/ring/setup/former_rings.hpp"
#include "plugin/ring/setup/ring_place.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/former_name.hpp"
#include "plugin/setup/plan_obstacles.hpp"
#include "plugin/setup/plan_round.hpp"
#include "plugin/setup/planned_conf.hpp"
#include "plugin/setup/setup_steps.hpp"
#include "plugin/setup/wanted_layout.hpp"

namespace diskhb::setup {
namespace {

using health::gap_kind;

bool must_reload(const plan_round& round) {
    const auto& input = round.input;
    const bool is_behind = round.writes_conf() || is_master_behind(input, round.conf);
    if (!round.former_rings.empty()) {
        return true;
    }
    if (round.way == direction::in) {
        return is_behind || round.is_unfinished() || round.has(gap_kind::link_unloaded) ||
               round.has(gap_kind::device_unloaded);
    }
    if (input.wish.drops_ring()) {
        return input.others.agreed || round.has(gap_kind::ring_surplus);
    }
    return input.others.agreed || round.is_unfinished() ||
           (input.config.text && (is_behind || !is_released(input)));
}

// A shell may copy a link, which does no harm on a node that is not ready for it. The device does,
// and so does a second link in the place of one that this node's file has lost.
bool may_shell_copy(const plan_round& round) {
    const auto& input = round.input;
    if (push_actions(input).empty() || round.is_unfinished() || !round.former_rings.empty()) {
        return false;
    }
    if (round.way == direction::out) {
        return round.target.is_empty() && !round.removes_device() && !input.others.agreed;
    }
    const bool is_known =
        round.adds_link() && input.running.links && !round.has(gap_kind::link_unloaded);
    return !round.adds_device() && !round.has(gap_kind::device_unloaded) && !is_known;
}

bool needs_all(const plan_round& round) {
    const auto& input = round.input;
    const auto& plan = round.plan;
    if ((round.must_reload && !may_shell_copy(round)) || !input.volumes.former.empty() ||
        (input.seal.draws_key && !plan.format.empty())) {
        return true;
    }
    // The nodes must prove that they see the same volumes, before one of them restarts on these.
    return round.way == direction::in &&
           (round.changes_rings() || plan.places_nodes || pacemaker::deletes_former_rules(input) ||
            round.target.has_relay != input.config.has_relay() ||
            pacemaker::switches_service_rule(input) ||
            (input.wish.all_volumes().size() > 1 &&
             (!plan.format.empty() || !input.is_in_config(plan.new_config))));
}

// A node of version 0.6.0 compares requests and ranks too.
std::string request_of(const plan_round& round) {
    const auto& wish = round.input.wish;
    const auto& target = round.target;
    if (round.way == direction::out) {
        return wish.drops_ring() ? "--remove --volume" : "--remove";
    }
    const auto* const ring = wish.volumes.size() > 1 ? nullptr : target.ring(round.plan.link);
    auto request =
        fmt::format("--interface {} --link {}{}{}{}{}",
                    ring != nullptr ? ring->interface : wish.interface, round.plan.link,
                    !target.has_device                            ? ""
                    : cli::mode_in(round.config) == "tie-breaker" ? " --quorum=tie-breaker"
                                                                  : " --quorum",
                    wish.without_peers ? " --no-peers" : "",
                    wish.without_agents ? " --no-agents" : "", target.has_relay ? " --relay" : "");
    request += wish.asks_to_close ? " --no-standby" : "";
    if (const auto count = wish.all_volumes().size() + (wish.is_repair() ? 1 : 0); count > 1) {
        request += fmt::format(", {} volumes{}", count, wish.has_sites() ? ", two sites" : "");
    }
    return request;
}

// A file that an earlier run has written wins, since daemons may run with it.
std::vector<std::uint64_t> rank_of(const plan_round& round) {
    const auto& input = round.input;
    const auto version = cli::version_of(round.conf);
    if (round.way == direction::in) {
        return {!round.adds_link(), !round.adds_device(), !input.wish.network.empty(), version,
                round.conf.totem.token_ms};
    }
    if (round.target.is_empty()) {
        return {input.config.text.has_value(), !round.changes_values, input.wish.keep_timers,
                input.record.has_value(), version};
    }
    return {!round.changes_values, input.record.has_value(), version};
}

// A node may have moved to the other site, which only the volumes of all nodes can show.
bool do_sites_miss_each_other(const plan_round& round) {
    const auto& input = round.input;
    return input.wish.is_repair() && round.gaps.all.empty() &&
           health::missing_members(input.cluster).empty() &&
           !health::faults_of(input.cluster).select({health::fault_kind::unheard}).empty();
}

// Writes down the files that the node has when the round ends.
plan_round begin_round(const plan::plan_facts& input, direction way, const health::layout& wanted) {
    plan_round round{input, way, way == direction::out ? kept_layout(input) : wanted, {}};
    round.gaps = health::compare(round.target, present_state(input), device::is_same_place);
    if (input.has_cluster && (way == direction::in || input.wish.remove)) {
        round.former_rings = ring::former_rings(input);
    }
    auto& plan = round.plan;
    plan.wanted = wanted;
    plan.link = input.wish.remove || wanted.rings.empty()
                    ? 0
                    : ring::leading_ring(input, wanted.rings).link;
    const bool has_sites =
        std::ranges::any_of(wanted.rings, [](const auto& ring) { return ring.sites.has_value(); });
    plan.places_nodes =
        round.has(gap_kind::node_unplaced) || (has_sites && input.is_config_borrowed);
    if (has_sites && input.others.site.empty() && do_sites_miss_each_other(round)) {
        plan.places_nodes = true;
        plan.notes.emplace_back(
            "not all nodes hear each other; diskhb setup --apply checks the site of each");
    }
    plan.format = format_actions(input);
    for (const auto& ring : input.config.rings) {
        ring::refuse_network(input, ring.link, ring.interface);
    }
    plan.new_config = planned_config(input, round.target);
    round.config = plan.new_config == input.config.text
                       ? input.config
                       : cli::parse_host_config(plan.new_config, input.config.path);
    if (input.has_cluster) {
        const auto text = planned_conf(round);
        round.changes_values = text != input.conf_text;
        round.conf = settle_conf(input, text, plan);
        round.must_reload = must_reload(round);
    }
    refuse_files(round);
    return round;
}

plan::setup_plan finish_round(plan_round round) {
    auto& plan = round.plan;
    plan.needs_all = needs_all(round);
    plan.request = plan.next ? plan.next->request : request_of(round);
    plan.rank = rank_of(round);
    add_steps(round);
    describe_round(round);
    if (round.input.has_cluster) {
        add_obstacles(round);
    }
    return std::move(plan);
}

// The facts when the device is out.
plan::plan_facts after_round(const plan_round& round) {
    auto input = round.input;
    input.wish.with_quorum = cli::wants_device(input);
    input.planned_text = !input.wish.with_quorum       ? ""
                         : input.conf.has_our_device() ? input.conf_text
                                                       : input.planned_text;
    input.conf_text = round.plan.new_conf;
    input.conf = round.conf;
    input.config = round.config;
    input.others.agreed.reset();
    input.host.active_units.erase("diskhb-quorumd");
    if (input.master) {
        input.master->items = round.conf.items;
    }
    return input;
}

plan::setup_plan plan_rounds(const plan::plan_facts& input) {
    const auto wanted = wanted_layout(input);
    const auto gaps = health::compare(wanted, present_state(input), device::is_same_place);
    const bool has_surplus = input.wish.remove || gaps.has(gap_kind::device_surplus) ||
                             gaps.has(gap_kind::table_surplus);
    auto round = begin_round(input, has_surplus ? direction::out : direction::in, wanted);
    if (has_surplus && !input.wish.remove) {
        // What would be refused in the second round is refused now.
        const auto then = after_round(round);
        auto& plan = round.plan;
        plan.next = std::make_shared<plan::setup_plan>(
            finish_round(begin_round(then, direction::in, wanted_layout(then))));
        plan.price = plan.next->price;
        plan.obstacles = plan.next->obstacles;
    }
    return finish_round(std::move(round));
}

}  // namespace

bool plan_round::can_use(const std::string& volume) const {
    return target.uuids.contains(volume) || (plan::is_among(input.wish.all_volumes(), volume) &&
                                             !input.volumes.problems.contains(volume));
}

// A daemon that its unit does not run is not ours to restart. With a shell, one node adds a ring
// for all, and the owner restarts node by node.
bool plan_round::changes_rings() const {
    const auto changes = [&](const health::gap& gap) {
        if (gap.kind == gap_kind::ring_moved || gap.kind == gap_kind::ring_stale) {
            return can_use(target.ring(gap.link)->volume);
        }
        return (gap.kind == gap_kind::ring_left && !target.rings.empty()) ||
               (gap.kind == gap_kind::ring_unloaded && input.wish.shell.empty());
    };
    return input.host.running_units.contains("diskhbd") && std::ranges::any_of(gaps.all, changes);
}

bool plan_round::restarts_rings() const {
    const bool lacks_rights =
        target.has_relay && !input.host.has_relay_drop_in && !input.running.rings.empty();
    return changes_rings() || has(gap_kind::relay_differs) || lacks_rights;
}

plan::setup_plan plan_for(const plan::plan_facts& input) {
    if (input.volumes.former.empty()) {
        return plan_rounds(input);
    }
    // The cluster has neither ring nor vote while its volumes are formatted.
    auto plan = plan_rounds(without_writers(input));
    plan.stop = on_writers(input, "stop");
    if (const auto why = why_dependent(input.conf, ring::picture_for_guards(input), true);
        !why.empty()) {
        plan.obstacles.emplace_back(exit_unsafe, why);
    }
    return plan;
}

bool is_released(const plan::plan_facts& input) {
    const auto kept = kept_layout(input);
    const bool keeps_device =
        input.conf.find("quorum.device.model") && (kept.has_device || !input.conf.has_our_device());
    const auto& loaded = input.running.links;
    return loaded && input.cluster.votes && (keeps_device || !input.cluster.votes->has_device) &&
           std::ranges::none_of(input.config.rings, [&](const cli::configured_ring& ring) {
               return kept.ring(ring.link) == nullptr && loaded->contains(ring.link);
           });
}

}  // namespace diskhb::setup
