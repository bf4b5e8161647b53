// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/event_text.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <syslog.h>

#include <algorithm>

#include "base/printable.hpp"

namespace diskhb::watch {

using kind = interconnect_event_kind;

namespace {

const char* words_for(carrier value) noexcept {
    switch (value) {
        case carrier::network:
            return "on the network";
        case carrier::both:
            return "on the network, with some nodes reachable only over the ring";
        case carrier::ring:
            return "on the ring";
        case carrier::nothing:
            break;
    }
    return "no other node can be reached";
}

std::string state_words(const interconnect_state& state) {
    if (state.corosync == corosync_state::gone || state.is_shm_full) {
        return "the state is unknown";
    }
    return fmt::format("{}, {}", state.is_quorate ? "quorate" : "not quorate",
                       words_for(state.runs_on));
}

const char* verb_for(const interconnect_event& event) noexcept {
    return event.node_ids.size() == 1 ? "is" : "are";
}

// Lists the paths that are down.
std::string ways_down(const interconnect_state& state, const node_names& names) {
    std::vector<std::uint32_t> network;
    std::vector<std::uint32_t> ring;
    for (const auto& node : state.others) {
        if (node.is_member && !node.on_network) {
            network.push_back(node.node_id);
        }
        if (node.is_member && !node.on_ring) {
            ring.push_back(node.node_id);
        }
    }
    std::string text;
    if (!network.empty()) {
        text += "; not reachable over the network: " + names_of_nodes(network, names);
    }
    if (!ring.empty()) {
        text += "; not reachable over the ring: " + names_of_nodes(ring, names);
    }
    return text;
}

std::string change_of(const interconnect_event& event, const interconnect_state& state,
                      const node_names& names) {
    const auto who = names_of_nodes(event.node_ids, names);
    switch (event.kind) {
        case kind::started:
            return fmt::format("members {}{}", who, ways_down(state, names));
        case kind::network_lost:
            return fmt::format("{} {} not reachable over the network", who, verb_for(event));
        case kind::network_back:
            return fmt::format("{} {} reachable over the network again", who, verb_for(event));
        case kind::on_ring:
            return fmt::format("{} {} reachable only over the ring", who, verb_for(event));
        case kind::ring_lost:
            return fmt::format("{} {} not reachable over the ring", who, verb_for(event));
        case kind::ring_back:
            return fmt::format("{} {} reachable over the ring again", who, verb_for(event));
        case kind::cut_off:
            return "this node cannot reach any other node";
        case kind::inquorate:
            return "this node has no quorum";
        case kind::quorate:
            return "this node has quorum";
        case kind::members:
            return fmt::format("members {}", who);
        case kind::corosync_silent:
            return state.is_shm_full ? corosync::to_error(CS_ERR_NO_SPACE).message()
                                     : "Corosync is not responding; this is the last known state";
        case kind::corosync_gone:
            return "Corosync is not running";
        case kind::corosync_back:
            return "Corosync is responding again";
        case kind::ring_closed:
        case kind::ring_closed_end:
        case kind::fencing:
        case kind::fencing_end:
            break;  // `cause` says it all
    }
    return {};
}

std::string news_of(const interconnect_event& event, const interconnect_state& state,
                    const node_names& names) {
    const auto change = change_of(event, state, names);
    return change + (change.empty() || event.cause.empty() ? "" : "; ") + event.cause;
}

std::string words_of_ids(const std::vector<std::uint32_t>& node_ids) {
    return fmt::format("{}", fmt::join(node_ids, " "));
}

}  // namespace

std::string name_of_node(std::uint32_t node_id, const node_names& names) {
    const auto found = names.find(node_id);
    return found == names.end() || found->second.empty() ? fmt::format("node {}", node_id)
                                                         : printable(found->second);
}

std::string names_of_nodes(const std::vector<std::uint32_t>& node_ids, const node_names& names) {
    std::vector<std::string> words;
    for (const auto node_id : node_ids) {
        words.push_back(name_of_node(node_id, names));
    }
    return fmt::format("{}", fmt::join(words, ", "));
}

std::string time_text(wall_time at) {
    const auto since = at.time_since_epoch();
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(since).count() % 1000;
    return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z",
                       fmt::gmtime(std::chrono::system_clock::to_time_t(at)), ms);
}

std::string event_text(const interconnect_event& event, const interconnect_state& state,
                       const node_names& names) {
    return fmt::format("{}: {}; {}", name_of(event.kind), news_of(event, state, names),
                       state_words(state));
}

std::string state_text(const interconnect_state& state, const node_names& names) {
    return state.corosync == corosync_state::running
               ? state_words(state) + ways_down(state, names)
               : fmt::format("the state is unknown: Corosync is {}", name_of(state.corosync));
}

int priority_of(kind which) noexcept {
    switch (which) {
        case kind::network_lost:
        case kind::cut_off:
            return LOG_ERR;
        case kind::inquorate:  // also follows from a planned stop of other nodes
        case kind::on_ring:
        case kind::ring_lost:
        case kind::corosync_silent:
        case kind::corosync_gone:
        case kind::ring_closed:
        case kind::fencing:
            return LOG_WARNING;
        case kind::network_back:
        case kind::ring_back:
        case kind::quorate:
        case kind::corosync_back:
        case kind::ring_closed_end:
        case kind::fencing_end:
            return LOG_NOTICE;
        case kind::started:
        case kind::members:
            break;
    }
    return LOG_INFO;
}

control::interconnect_output output_of(const interconnect_state& state, const node_names& names) {
    control::interconnect_output output;
    output.node = state.local_node_id;
    output.corosync = name_of(state.corosync);
    output.quorate = state.is_quorate;
    output.runs_on = name_of(state.runs_on);
    output.members = state.members;
    for (const auto& node : state.others) {
        output.peers.push_back({node.node_id, name_of_node(node.node_id, names), node.is_member,
                                node.on_network, node.on_ring});
    }
    return output;
}

control::watch_output output_of(const interconnect_event& event, const interconnect_state& state,
                                const node_names& names, wall_time at) {
    control::watch_output output;
    output.event = name_of(event.kind);
    output.time = time_text(at);
    output.text = news_of(event, state, names);
    output.time_ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(at.time_since_epoch()).count();
    output.nodes = event.node_ids;
    output.state = output_of(state, names);
    output.reason = event.reason.empty() ? std::nullopt : std::optional(event.reason);
    output.result = event.result.empty() ? std::nullopt : std::optional(event.result);
    return output;
}

std::vector<std::string> event_environment(const interconnect_event& event,
                                           const interconnect_state& state, const node_names& names,
                                           wall_time at) {
    return {fmt::format("DISKHB_EVENT={}", name_of(event.kind)),
            fmt::format("DISKHB_EVENT_TIME={}", time_text(at)),
            fmt::format("DISKHB_EVENT_NODES={}", words_of_ids(event.node_ids)),
            fmt::format("DISKHB_EVENT_TEXT={}", news_of(event, state, names)),
            fmt::format("DISKHB_NODE={}", state.local_node_id),
            fmt::format("DISKHB_RUNS_ON={}", name_of(state.runs_on)),
            fmt::format("DISKHB_QUORATE={}", state.is_quorate ? 1 : 0),
            fmt::format("DISKHB_MEMBERS={}", words_of_ids(state.members)),
            fmt::format("DISKHB_COROSYNC={}", name_of(state.corosync)),
            fmt::format("DISKHB_EVENT_REASON={}", event.reason),
            fmt::format("DISKHB_EVENT_RESULT={}", event.result)};
}

}  // namespace diskhb::watch
