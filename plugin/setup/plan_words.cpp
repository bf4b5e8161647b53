// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/plan_round.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "diskhb/node_options.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/corosync/conf/iops_advice.hpp"
#include "plugin/pacemaker/findings/warnings.hpp"
#include "plugin/pacemaker/setup/service_plan.hpp"
#include "plugin/quorum/facts/quorum_survey.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/setup/firewall_plan.hpp"
#include "plugin/setup/manager_plan.hpp"
#include "plugin/setup/planned_conf.hpp"
#include "plugin/setup/setup_placement.hpp"
#include "plugin/status/findings/setup_check.hpp"
#include "plugin/status/findings/watchdog_check.hpp"
#include "plugin/traffic/relay/setup/relay_plan.hpp"

namespace diskhb::setup {
namespace {

// Up to this size, any usual SAN carries a spare ring.
constexpr std::size_t small_cluster_nodes = 8;

ringd::daemon_config planned_daemon(const plan_round& round) {
    return ringd::config_in(round.config.root, round.config.path,
                            cli::host_with(round.input, round.conf));
}

void add_price(plan_round& round) {
    const auto& input = round.input;
    auto& plan = round.plan;
    const auto& rings = round.target.rings;
    if (!round.adds_link() && !round.adds_device()) {
        return;
    }
    const auto death_s = [](const corosync::corosync_conf& conf) {
        return (conf.totem.token_ms + conf.totem.consensus_ms) / 1000.0;
    };
    plan.price.push_back(
        fmt::format("A dead node is noticed after {:.1f} s (before: {:.1f} s){}.",
                    death_s(round.conf), death_s(input.conf),
                    round.adds_link() && input.wish.has_sites() && !input.volumes.measured
                        ? ", unless the copies are slow"
                        : ""));
    if (const auto why = why_timers_change(round); round.adds_link() && !why.empty()) {
        plan.price.push_back("Corosync's timers change, because " + why + ".");
    }
    const auto nodes = round.conf.nodes.size();
    if (round.adds_device() && round.is_unfinished()) {
        plan.price.emplace_back("Below, \"before\" is the cluster without a quorum disk.");
    }
    if (round.adds_device()) {
        std::ranges::move(
            cli::quorum_price(input.conf,
                              cli::planned_quorum(input, round.conf, round.config).config),
            std::back_inserter(plan.price));
    } else if (cli::suits_tie_breaker(round.conf)) {
        plan.price.emplace_back(
            "Quorum stays as it is. With --quorum=tie-breaker, half of the nodes could go on "
            "too.");
    }
    if (rings.empty()) {
        return;
    }
    const auto daemon = planned_daemon(round);
    const bool has_peers = !daemon.peers.ring.empty();
    plan::word_list ports(rings.size());
    std::ranges::transform(rings, ports.begin(), [&](const health::ring_layout& ring) {
        return fmt::format("UDP {} on {}", round.conf.links[ring.link].port, ring.interface);
    });
    plan.price.push_back(
        fmt::format("Ports: {}{}.", fmt::join(ports, "; "),
                    has_peers || daemon.paths.avoids_faulty_network
                        ? fmt::format("; UDP{} {} between the nodes", has_peers ? " and TCP" : "",
                                      daemon.peers.port)
                        : ""));
    const auto beats = std::chrono::seconds(1) / daemon.rings.front().engine.beat_interval;
    const auto of_quorum = round.target.has_device ? 2 : 0;
    plan.price.push_back(
        fmt::format("Each node reads {} volume {} times a second, and writes it {} times.",
                    rings.size() > 1 ? "each" : "the",
                    1000 / corosync::spare_poll_ms(nodes) + 2 * of_quorum, beats + of_quorum));
    if (has_peers && !input.seal.is_used) {
        plan.price.emplace_back(
            "If the network fails, all traffic between the nodes crosses it unencrypted.");
    }
}

void add_ring_notes(plan_round& round) {
    const auto& input = round.input;
    auto& plan = round.plan;
    auto found =
        cli::slow_links(round.conf, round.config.links(), round.config.avoids_faulty_network());
    if (const auto place = cli::quorum_in_one_room(round.config);
        place && round.target.has_device) {
        found.push_back(*place);
    }
    std::ranges::transform(found, std::back_inserter(plan.notes), &finding::line);
    if (const auto nodes = round.conf.nodes.size();
        round.adds_link() && nodes > small_cluster_nodes) {
        const auto iops =
            corosync::iops_needed(static_cast<unsigned>(nodes), round.target.has_device).spare;
        plan.notes.push_back(fmt::format(
            "{} nodes need {} IOPS for a spare ring; do not add it if a request to the volume "
            "takes over {:.1f} ms (see diskhb measure), unless the volume serves several at once",
            nodes, iops, 1000.0 / iops));
    }
    if (input.wish.has_sites() && !input.config.text && input.others.site.empty()) {
        plan.notes.emplace_back(
            "--apply finds the nodes of each site, and the read deadline; those below are "
            "placeholders");
    }
    if (input.wish.without_peers && !planned_daemon(round).peers.ring.empty()) {
        plan.notes.emplace_back(
            "--no-peers applies only to a first set-up; set peers = false in diskhb.toml "
            "on all nodes, and restart diskhbd");
    }
    if (round.adds_link() &&
        std::ranges::any_of(input.host.firewall.tables, &daemon::firewall_table::is_of_proxmox)) {
        plan.notes.emplace_back(
            "accept the ports above under [RULES] in /etc/pve/firewall/cluster.fw");
    }
    if (round.has(health::gap_kind::ring_unloaded) && !round.restarts_rings()) {
        plan.notes.emplace_back(
            "to start the new ring, run on each node in turn: diskhb check --ring-idle && "
            "systemctl restart diskhbd");
    }
}

// HA guests may come at any time, so the set-up never raises the timers that far on Proxmox VE.
void heed_watchdog(plan_round& round) {
    const auto planned_ms = corosync::stop_ms_of(round.conf.totem);
    const auto found = status::check_watchdog(planned_ms, false);
    if (!round.input.master || !found) {
        return;
    }
    if (planned_ms <= corosync::stop_ms_of(round.input.conf.totem)) {
        round.plan.notes.push_back(found->line());
        return;
    }
    round.plan.obstacles.emplace_back(
        exit_unsafe,
        fmt::format("with the timers that this ring needs, {}; use a faster volume", found->text));
}

// The plan that the administrator has read could not name this price, since --apply measures the
// volume. Copies between sites are slow by their nature, and their plan says so.
void refuse_later_failover(plan_round& round) {
    const auto& input = round.input;
    const auto before_ms = corosync::stop_ms_of(input.conf.totem);
    const auto planned_ms = corosync::stop_ms_of(round.conf.totem);
    if (!input.volumes.is_slow || input.wish.has_sites() || planned_ms <= before_ms) {
        return;
    }
    round.plan.obstacles.emplace_back(
        exit_unsafe,
        fmt::format("no link was added: the volume is so slow that a dead node would be noticed "
                    "after {:.1f} s instead of {:.1f} s; use a faster volume, or accept that by "
                    "setting token: {} in corosync.conf on all nodes, and reload",
                    static_cast<double>(planned_ms) / 1000, static_cast<double>(before_ms) / 1000,
                    round.conf.number("totem.token").value_or(round.conf.totem.token_ms)));
}

// What a removal leaves for the administrator.
void add_removal_notes(plan_round& round) {
    const auto& input = round.input;
    auto& plan = round.plan;
    const auto& rings = input.config.rings;
    for (const auto& ring : input.wish.drops_ring() ? rings : std::vector<cli::configured_ring>()) {
        if (ring.has_peers && round.target.ring(ring.link) == nullptr) {
            plan.notes.push_back(fmt::format("a firewall must now treat {}r as it did {}r",
                                             round.target.rings.front().interface, ring.interface));
        }
    }
    if (round.target.is_empty() && round.changes_values && !input.record &&
        !input.wish.keep_timers && !input.others.agreed) {
        const auto text = input.conf.path + ": this node has no record of the former values";
        if (!plan.needs_all) {
            throw setup_error(exit_config, text +
                                               "; begin on the node where diskhb setup --apply ran "
                                               "first, or add --keep-timers");
        }
        plan.notes.push_back(text + "; the timers stay, unless another node has one");
    }
    if (const auto pair = pacemaker::pair_warning(round.conf);
        pair && round.removes_device() && !round.target.quorum) {
        plan.notes.push_back(pair->line());
    }
}

}  // namespace

void describe_round(plan_round& round) {
    if (round.way == direction::out) {
        add_removal_notes(round);
        return;
    }
    add_price(round);
    describe_placements(round);
    if (round.target.has_relay) {
        traffic::describe_relay(round.input, round.plan);
    }
    if (!round.target.rings.empty()) {
        const auto daemon = planned_daemon(round);
        describe_firewall(round, daemon);
        add_ring_notes(round);
        describe_managers(round.input.host.managers, round.plan);
        heed_watchdog(round);
        refuse_later_failover(round);
        pacemaker::describe_services(round.input, daemon.paths.rules, round.plan);
    }
}

}  // namespace diskhb::setup
