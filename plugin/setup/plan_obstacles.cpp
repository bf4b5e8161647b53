// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/plan_obstacles.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/quorum/facts/quorum_survey.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/ring/setup/former_rings.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/setup_steps.hpp"
#include "plugin/setup/wanted_layout.hpp"
#include "plugin/status/facts/start_survey.hpp"

namespace diskhb::setup {
namespace {

void object_if(bool applies, int exit_code, const std::string& text, plan::setup_plan& plan) {
    if (applies) {
        plan.obstacles.emplace_back(exit_code, text);
    }
}

void object_to(const std::string& danger, plan::setup_plan& plan) {
    object_if(!danger.empty(), exit_unsafe, danger, plan);
}

// Only a new quorum disk is refused. One that exists gets a note, since a repair must work, and a
// move to another volume passes through this layout.
void refuse_one_room(const plan::plan_facts& input, const cli::host_config& planned) {
    const bool is_new = input.wish.with_quorum && !input.config.has_quorum &&
                        !input.conf.has_our_device() && !input.cluster.quorum;
    if (is_new && cli::quorum_in_one_room(planned)) {
        throw setup_error(
            exit_usage,
            fmt::format("the quorum disk would lie only on {}, so the loss of that room could stop "
                        "the other; name a volume at a third site: {}",
                        planned.quorum_volumes.front(), cli::third_site_command(planned)));
    }
}

bool is_loaded(const plan::plan_facts& input, unsigned link) {
    return input.running.links && input.running.links->contains(link);
}

std::string why_last_ring(const plan_round& round) {
    const auto works = [&](unsigned link) {
        return is_loaded(round.input, link) && health::does_ring_work(round.input.cluster, link);
    };
    if (std::ranges::none_of(round.gaps.links(health::gap_kind::ring_surplus), works) ||
        std::ranges::any_of(round.target.rings, works, &health::ring_layout::link)) {
        return {};
    }
    return round.input.leading_volume() +
           " has the last ring that works; repair another first, see diskhb status";
}

void object_to_removal(plan_round& round) {
    const auto& input = round.input;
    auto& plan = round.plan;
    const bool loses_ring =
        input.wish.drops_ring() || !round.former_rings.empty() ||
        std::ranges::any_of(round.gaps.links(health::gap_kind::ring_surplus),
                            [&](unsigned link) { return is_loaded(input, link); });
    if (input.wish.drops_ring()) {
        for (const auto& refusal :
             status::refusals_of(round.config, cli::host_with(input, round.conf))) {
            plan.obstacles.emplace_back(exit_config, refusal);
        }
    }
    if (guard_of(round) != plan::precondition::none) {
        object_to(why_dependent(round.conf, ring::picture_for_guards(input), loses_ring), plan);
    }
    if (input.wish.drops_ring()) {
        object_to(why_last_ring(round), plan);
    }
    if (round.target.is_empty() && !input.pacemaker.effect_of_rules.empty()) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            fmt::format(
                "without the rules diskhb-follow-*, Pacemaker would act ({}); wait until no "
                "node has diskhb-cut-off=1 and set a resource-stickiness, or delete "
                "them yourself",
                input.pacemaker.effect_of_rules));
    }
    if (!plan.steps.front().actions.empty() && !input.pacemaker.runs) {
        plan.obstacles.emplace_back(
            exit_unsafe, "Pacemaker has agents of diskhb, but does not run here; start it first");
    }
    if (const auto& disk = input.cluster.quorum;
        cli::changes_mode(input) && disk && disk->volume_set && disk->volume_set->generation != 0) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            "the quorum volumes record a change in the present mode, and so refuse another; use "
            "--quorum=none, and add the disk again on newly formatted volumes");
    }
    if (input.config.text && input.wish.remove) {
        require_programs(input, {"systemctl", "corosync", "corosync-cfgtool", "ip"}, plan);
    }
}

setup_error problem_of(const plan::plan_facts& input, const std::string& volume) {
    const auto found = input.volumes.problems.find(volume);
    return found != input.volumes.problems.end()
               ? found->second
               : setup_error(exit_format,
                             fmt::format("{} is not a volume of this cluster, and only --volume "
                                         "formats one; name it if it is a new LUN, or correct {}",
                                         volume, input.config.path));
}

// A dead ring is no obstacle while another works, unless the command needs it.
void object_to_volumes(plan_round& round) {
    const auto& input = round.input;
    const auto& target = round.target;
    auto needed = input.wish.all_volumes();
    std::erase_if(needed, [&](const auto& each) { return !input.volumes.problems.contains(each); });
    const auto of_quorum = target.quorum ? target.quorum->volumes : plan::word_list();
    plan::word_list of_rings;
    for (const auto& ring : target.rings) {
        of_rings.push_back(ring.volume);
        // As after an interrupted replacement of this site's array.
        std::ranges::copy_if(ring.received, std::back_inserter(needed), [&](const auto& each) {
            return input.wish.is_repair() && target.rings.size() == 1 &&
                   round.can_use(ring.volume) && !input.volumes.uuids.contains(each) &&
                   !input.volumes.problems.contains(each);
        });
        // A restart would end it.
        const auto served = input.running.rings.find(ring.link);
        if (round.restarts_rings() && !round.can_use(ring.volume) &&
            served != input.running.rings.end() &&
            served->second.condition == health::ring_condition::working) {
            needed.push_back(ring.volume);
        }
    }
    // The daemons would not start again with one that keeps the former name.
    for (const auto& [volume, problem] : input.volumes.problems) {
        if (!input.volumes.former.empty() && problem.exit_code() == exit_cluster &&
            (plan::is_among(of_rings, volume) || plan::is_among(of_quorum, volume))) {
            needed.push_back(volume);
        }
    }
    const auto need_one_of = [&](const plan::word_list& volumes) {
        if (!volumes.empty() &&
            std::ranges::none_of(volumes, [&](const auto& each) { return round.can_use(each); })) {
            needed.push_back(volumes.front());
        }
    };
    need_one_of(of_rings);
    need_one_of(of_rings.empty() || round.adds_device() ? of_quorum : plan::word_list());
    for (const auto& volume : needed) {
        round.plan.obstacles.push_back(problem_of(input, volume));
    }
    for (const auto& volume : needed.empty() ? of_rings : plan::word_list()) {
        if (!round.can_use(volume)) {
            round.plan.notes.emplace_back(problem_of(input, volume).what());
        }
    }
}

// pcs starts corosync-qdevice for any device, and no Pacemaker if that fails.
bool needs_shim(const plan_round& round) {
    const auto& input = round.input;
    const auto& programs = input.host.programs;
    return round.target.has_device && programs.contains("pcs") && input.wish.shell != "crm" &&
           (round.adds_device() || (input.wish.is_repair() && !programs.contains("crm")));
}

void object_to_additions(plan_round& round) {
    const auto& input = round.input;
    auto& plan = round.plan;
    object_if(
        !input.node, exit_config,
        input.conf.path +
            ": this host is not in the nodelist: neither its name nor its addresses are there",
        plan);
    object_if(round.target.has_relay && round.target.rings.empty(), exit_config,
              "the relay needs a ring; add --volume", plan);
    object_to_volumes(round);
    object_if(
        input.volumes.is_slot_taken, exit_in_use,
        fmt::format("another host writes to the slot of node {}, probably the one that had this id "
                    "before; first run there: systemctl disable --now diskhbd diskhb-quorumd",
                    input.node.value_or(corosync::conf_node()).node_id),
        plan);
    require_programs(input, {"systemctl", "corosync", "corosync-cfgtool"}, plan);
    object_if(
        !plan.steps.back().actions.empty() && !input.host.programs.contains("ocf:diskhb"),
        exit_failed,
        "the agents are missing: install the package diskhb-resource-agents on every node, or add "
        "--no-agents",
        plan);
    object_if(
        needs_shim(round) && input.host.qdevice != health::qdevice_unit::shim, exit_failed,
        fmt::format(
            "pcs needs a substitute for the service corosync-qdevice: {}install the "
            "package diskhb-qdevice-shim on every node",
            input.host.qdevice == health::qdevice_unit::real ? "remove the real one, and " : ""),
        plan);
    object_if(input.host.is_in_maintenance || !input.cluster.in_maintenance.empty(), exit_unsafe,
              "a node is in maintenance; run diskhb maintenance off --all first", plan);
    // Only all nodes together can tell the sites apart.
    const bool seeks_sites = plan.places_nodes || (input.wish.has_sites() && !plan.format.empty());
    if (round.must_reload || round.restarts_rings() || seeks_sites ||
        pacemaker::switches_service_rule(input)) {
        object_to(health::missing_members(input.cluster), plan);
    }
    if (round.restarts_rings() || !round.former_rings.empty()) {
        object_to(health::ring_need(ring::picture_for_guards(input), true), plan);
    }
}

}  // namespace

void refuse_files(const plan_round& round) {
    const auto& input = round.input;
    if (round.way == direction::out) {
        return;
    }
    refuse_one_room(input, round.config);
    auto refusals = status::refusals_of(round.config, cli::host_with(input, round.conf));
    if (refusals.empty() && round.adds_device()) {
        for (const auto& each :
             cli::check_quorum(cli::planned_quorum(input, round.conf, round.config))) {
            if (each.how_bad <= finding::severity::unknown) {
                refusals.push_back(each.line());
            }
        }
    }
    if (!refusals.empty()) {
        throw setup_error(exit_config, refusals.front());
    }
}

bool is_heard_without_writing(const plan::plan_facts& input) {
    const auto own = input.cluster.local_node_id;
    const auto may_write = [](const auto& each) {
        return each.second.condition == health::ring_condition::working ||
               each.second.condition == health::ring_condition::stalled;
    };
    if (input.running.rings.empty() ? input.host.running_units.contains("diskhbd")
                                    : std::ranges::any_of(input.running.rings, may_write)) {
        return false;
    }
    return std::ranges::any_of(input.cluster.views, [&](const auto& each) {
        return std::ranges::contains(each.second.heard, own);
    });
}

void add_obstacles(plan_round& round) {
    round.way == direction::out ? object_to_removal(round) : object_to_additions(round);
}

std::string why_dependent(const corosync::corosync_conf& conf,
                          const health::cluster_picture& cluster, bool has_ring) {
    if (auto missing = health::missing_members(cluster); !missing.empty() || !cluster.votes) {
        return missing;
    }
    unsigned votes = 0;
    for (const auto& [node_id, count] : cluster.votes->members) {
        if (conf.find_node(node_id) == nullptr) {
            return fmt::format("{} lacks node {}; copy the current file to this node", conf.path,
                               node_id);
        }
        votes += count;
    }
    const auto expected =
        std::strtoul(conf.find("quorum.expected_votes").value_or("0").c_str(), nullptr, 10);
    // Surplus votes of the device raise what quorum needs now, and go with it.
    const bool has_too_many = cluster.quorum && cluster.quorum->device_votes >= votes &&
                              cluster.votes->voters.size() == cluster.votes->members.size();
    if (const auto needed =
            std::max<unsigned long>(has_too_many ? 0 : cluster.votes->needed, expected / 2 + 1);
        votes < needed) {
        return fmt::format(
            "the nodes have {} votes without the quorum device, but quorum needs {}; correct the "
            "expected votes first",
            votes, needed);
    }
    return has_ring ? health::ring_need(cluster, true) : "";
}

}  // namespace diskhb::setup
