// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/findings/drill_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/config/path_config.hpp"
#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/health/faults.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

constexpr std::uint32_t knet_tick_ms = 200;  // KNET_THREADS_TIMERES in libknet/internals.h
constexpr std::uint32_t margin_ms = 500;
constexpr std::uint32_t copies_ms =
    1000;  // copies take over within this time, also on a slow volume

class drill_checker {
  public:
    explicit drill_checker(const drill_facts& facts) : facts_(facts) {
        for (const auto& [node_id, view] : facts.views) {
            faults_.add(node_id, view);
        }
    }

    std::vector<finding> make() {
        check_quorum();
        check_answers();
        check_ways("network", health::fault_kind::no_network,
                   "the network is already degraded: repair it before a drill");
        check_ways("ring", health::fault_kind::no_link,
                   "Corosync has no connection over the ring: see diskhb status");
        check_rings();
        check_heard();
        check_timers();
        check_setup_diagnostics();
        add("pacemaker", facts_.pacemaker.how_bad, facts_.pacemaker.line());
        check_cutters();
        return std::move(checks_);
    }

  private:
    using enum finding::severity;

    void add(const char* what, finding::severity how_bad, const std::string& text) {
        checks_.push_back({how_bad, printable(text), "", what});
    }
    void add(const char* what, const std::vector<std::string>& wrong, const std::string& if_good) {
        add(what, wrong.empty() ? note : error,
            wrong.empty() ? if_good : fmt::format("{}", fmt::join(wrong, "; ")));
    }
    // Adds a check that covers all nodes. If no node has a problem but one has not replied, the
    // result is unknown.
    void add_of_nodes(const char* what, const std::vector<std::string>& wrong,
                      const std::string& if_good) {
        if (const auto silent = silent_nodes(); wrong.empty() && !silent.empty()) {
            add(what, unknown, fmt::format("unknown for {}: no response", fmt::join(silent, ", ")));
        } else {
            add(what, wrong, if_good);
        }
    }
    std::vector<std::string> silent_nodes() const {
        std::vector<std::string> silent;
        for (const auto& node : facts_.conf.nodes) {
            if (!facts_.views.contains(node.node_id)) {
                silent.push_back(name(node.node_id));
            }
        }
        return silent;
    }
    std::string name(std::uint32_t node_id) const {
        return watch::name_of_node(node_id, facts_.names);
    }

    void check_quorum() {
        const auto& state = facts_.state;
        std::vector<std::string> wrong;
        if (state.corosync != watch::corosync_state::running) {
            wrong.push_back(fmt::format("Corosync is {}", watch::name_of(state.corosync)));
        } else if (!state.is_quorate) {
            wrong.push_back("this node is not quorate");
        }
        for (const auto& node : facts_.conf.nodes) {
            if (!std::binary_search(state.members.begin(), state.members.end(), node.node_id)) {
                wrong.push_back(fmt::format("{} is not in the membership", name(node.node_id)));
            }
        }
        for (const auto& [node_id, view] : facts_.views) {
            if (!view.is_quorate || view.members != state.members) {
                wrong.push_back(fmt::format("{} reports that it is {}, with members {}",
                                            name(node_id),
                                            view.is_quorate ? "quorate" : "not quorate",
                                            watch::names_of_nodes(view.members, facts_.names)));
            }
        }
        add_of_nodes("quorum", wrong,
                     "quorate, all nodes are members: " +
                         watch::names_of_nodes(state.members, facts_.names));
    }

    void check_answers() {
        const auto silent = silent_nodes();
        std::vector<std::string> refusals;
        for (const auto& [node_id, view] : facts_.views) {
            if (!view.refusal.empty()) {
                refusals.push_back(fmt::format("{} {}", name(node_id), view.refusal));
            }
        }
        if (!silent.empty()) {
            add("answers", error,
                fmt::format("no response from {}: start diskhb-watch there (systemctl enable --now "
                            "diskhb-watch, or diskhb watch --serve)",
                            fmt::join(silent, ", ")));
        } else {
            add("answers", refusals, fmt::format("all {} nodes", facts_.views.size()));
        }
    }

    void check_ways(const char* what, health::fault_kind loss, const char* advice) {
        std::vector<std::string> wrong;
        for (const health::fault& each : faults_.select({loss})) {
            wrong.push_back(fmt::format("{} to {}", name(each.node), name(each.other)));
        }
        if (!wrong.empty()) {
            wrong = {fmt::format("not connected: {}; {}", fmt::join(wrong, ", "), advice)};
        }
        add_of_nodes(what, wrong,
                     fmt::format("every node can reach every other node over the {}", what));
    }

    void check_rings() {
        std::vector<std::string> wrong;
        for (const health::fault& each : faults_.select({health::fault_kind::broken_ring})) {
            wrong.push_back(each.text(facts_.names));
        }
        std::uint32_t slowest_us = 0;
        const auto limit_us = facts_.limits.hop_max_ms * 1000;
        for (const auto& [node_id, view] : facts_.views) {
            for (const auto& ring : view.rings) {
                slowest_us = std::max(slowest_us, ring.round_trip_us);
                if (ring.round_trip_us / 2 > limit_us) {
                    wrong.push_back(
                        fmt::format("{}: ring {} is too slow: a round trip takes {:.0f} ms, more "
                                    "than twice {} ms",
                                    name(node_id), ring.interface, ring.round_trip_us / 1000.0,
                                    facts_.limits.hop_max_ms));
                }
            }
        }
        add_of_nodes("rings", wrong,
                     fmt::format("all rings work; a round trip takes at most {:.1f} ms",
                                 slowest_us / 1000.0));
    }

    void check_heard() {
        std::vector<std::string> wrong;
        std::vector<std::string> blind;
        // Without a working ring, a node hears no other node, even if all nodes are alive.
        for (const health::fault& each :
             faults_.select({health::fault_kind::blind, health::fault_kind::unheard})) {
            if (each.kind == health::fault_kind::blind) {
                blind.push_back(name(each.node));
            } else if (!faults_.has(health::fault_kind::blind, each.node)) {
                wrong.push_back(each.text(facts_.names));
            }
        }
        if (wrong.empty() && !blind.empty()) {
            add("volume", unknown,
                fmt::format("unknown for {}: no ring is working there", fmt::join(blind, ", ")));
            return;
        }
        if (!wrong.empty()) {
            wrong = {
                fmt::format("{}: check that diskhbd is running on these nodes, and that their "
                            "storage answers in time",
                            fmt::join(wrong, ", "))};
        }
        add_of_nodes("volume", wrong, "every node hears every other node over the volume");
    }

    void check_timers() {
        const auto& limits = facts_.limits;
        if (limits.leave_room()) {
            add("timers", note,
                fmt::format(
                    "if the ring fails during the drill, the drill is aborted after {} ms and the "
                    "network is restored {} ms later, within the token timeout of {} ms",
                    limits.silence_ms, limits.return_ms, limits.token_ms));
        } else {
            add("timers", error,
                fmt::format("if the ring fails during the drill, the network is restored only "
                            "after {} + {} ms, later than the token timeout of {} ms: run diskhb "
                            "measure to get suitable timers",
                            limits.silence_ms, limits.return_ms, limits.token_ms));
        }
    }

    void check_setup_diagnostics() {
        for (const auto how_bad : {error, unknown}) {
            std::vector<std::string> lines;
            for (const auto& each : facts_.setup) {
                if (each.how_bad == how_bad) {
                    lines.push_back(each.line());
                }
            }
            if (!lines.empty()) {
                return add("set-up", how_bad, fmt::format("{}", fmt::join(lines, "; ")));
            }
        }
        add("set-up", note, "the cluster and ring configuration has no errors");
    }

    void check_cutters() {
        std::vector<std::string> wrong;
        for (const auto& [node_id, view] : facts_.views) {
            const bool is_cut = facts_.for_all || node_id == facts_.state.local_node_id;
            if (is_cut && !view.cut_refusal.empty()) {
                wrong.push_back(fmt::format("{}: {}", name(node_id), view.cut_refusal));
            }
        }
        if (facts_.for_all) {
            add_of_nodes("cut", wrong, "every node can cut the network and restore it");
        } else {
            add("cut", wrong, "this node can cut the network and restore it");
        }
    }

    const drill_facts& facts_;
    health::fault_list faults_;
    std::vector<finding> checks_;
};

}  // namespace

drill_limits limits_of(const corosync::corosync_conf& conf, const std::vector<unsigned>& ring_links,
                       bool avoids_faulty_network) {
    drill_limits limits;
    limits.has_copies = avoids_faulty_network;
    limits.token_ms = conf.totem.token_ms;
    for (const unsigned link : corosync::network_links(conf, ring_links)) {
        const auto& timers = conf.links[link];
        limits.has_copies = limits.has_copies && config::why_not_copied(conf, link).empty();
        limits.detection_ms = std::max(limits.detection_ms, timers.ping_timeout_ms + knet_tick_ms);
        limits.return_ms = std::max(
            limits.return_ms, (timers.pong_count + 1) * timers.ping_interval_ms + knet_tick_ms);
    }
    // A switch between links may lose the token. Totem sends the token again after
    // token_retransmit_ms; until then, no messages arrive.
    const std::uint32_t switch_ms =
        limits.has_copies ? std::min(limits.detection_ms, copies_ms) : limits.detection_ms;
    limits.silence_ms = switch_ms + conf.totem.token_retransmit_ms + margin_ms;
    limits.return_ms += conf.totem.token_retransmit_ms;
    if (limits.has_copies && !limits.leave_room()) {
        limits.spares_pings = true;
        limits.silence_ms = std::min(limits.silence_ms, limits.token_ms * 3 / 5);
        limits.return_ms = conf.totem.token_retransmit_ms;
    }
    // The token must be able to go around all nodes three times within its timeout, so that one
    // slow hop does not cause a token loss. A message waits for at most one such rotation.
    const auto nodes = std::max<std::size_t>(conf.nodes.size(), 2);
    limits.hop_max_ms = limits.token_ms / static_cast<std::uint32_t>(3 * nodes);
    limits.latency_max_ms = limits.token_ms / 3;
    return limits;
}

std::vector<finding> check_drill(const drill_facts& facts) { return drill_checker(facts).make(); }

std::chrono::milliseconds wait_before_cut(const control::ring_daemon_status& status) {
    std::chrono::milliseconds wait{0};
    if (!status.peers || !status.paths || !status.paths->avoid_faulty_network) {
        return wait;
    }
    for (const auto& path : status.peers->paths) {
        if (path.link && path.changes != 0) {
            const std::chrono::milliseconds since(static_cast<std::int64_t>(path.since_ms));
            wait = std::max(wait, drill_spacing - since);
        }
    }
    return wait;
}

}  // namespace diskhb::cli
