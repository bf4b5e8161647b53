// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/agent_values.hpp"

#include <array>
#include <sstream>
#include <string_view>

namespace diskhb::pacemaker {
namespace {

// An event begins when a value leaves `sound`, and ends when it returns.
struct event_pair {
    agent_kind kind;
    const char* name;
    const char* sound;
    agent_event begin;
    agent_event end;
};

// diskhb-alert has the same ids and priorities.
std::vector<event_pair> event_pairs() {
    using enum agent_kind;
    return {{ring,
             "network",
             "1",
             {"b39f8f2bf1c94c509e2f8c85366405d9", 3, "network lost"},
             {"438580afe8e1460aa3ae565849b84087", 5, "the network is back"}},
            {ring,
             "on-ring",
             "0",
             {"4cca89dbd0b644839a6acddd75dfb156", 4, "running on the ring"},
             {"d2ed9ee7ae234cbcbf6e2de026661e2d", 5,
              "the ring is no longer the only path to any node"}},
            {ring,
             "spare",
             "1",
             {"2ec64095057c4c9fa4829fd671e1ef95", 4, "spare ring lost"},
             {"52f23214395446d7a726359930e222cd", 5, "the spare ring is back"}},
            {ring,
             "late",
             "0",
             {"b97aeace840243a187fbe7a4c59e15b1", 4, "deadline breached"},
             {"a46d8cc851e24ef1ad1c89ffb663a6aa", 5,
              "all nodes read this node's writes in time again"}},
            {quorum,
             "degraded",
             "0",
             {"11fbdb8e5e0e4cc9aba4317e7cc614bf", 4, "quorum device degraded"},
             {"bc3dca6b100f408f8ed78821380c39b2", 5, "the quorum device is working again"}},
            {copy,
             "degraded",
             "0",
             {"2f505eb40c9c4a9d9723bfc498e4fde0", 4, "replication degraded"},
             {"283403abdeba48538c5d24fb59614d63", 5,
              "this node's writes are replicated to the other site again"}}};
}

}  // namespace

const char* name_of(agent_kind kind) {
    constexpr std::array names{"ring", "quorum", "copy"};
    return names.at(static_cast<std::size_t>(kind));
}

std::string default_prefix(agent_kind kind) {
    return kind == agent_kind::ring ? "diskhb" : std::string("diskhb-") + name_of(kind);
}

value_map values_in(const std::string& lines) {
    value_map values;
    std::istringstream text(lines);
    for (std::string line; std::getline(text, line);) {
        if (const auto equals = line.find('='); equals != std::string::npos) {
            values.emplace(line.substr(0, equals), line.substr(equals + 1));
        }
    }
    return values;
}

std::string value_of(const value_map& values, const std::string& name) {
    const auto found = values.find(name);
    return found == values.end() ? "" : found->second;
}

value_map attribute_names(agent_kind kind, const std::string& prefix) {
    constexpr std::array lists{
        "verdict storage network on-ring spare peers late latency-us cut-off",  // ring
        "state vote ready holder volumes nodes",                                // quorum
        "state ready behind-ms"};                                               // copy
    const std::string stem = prefix + "-";
    value_map names;
    std::istringstream words(lists.at(static_cast<std::size_t>(kind)));
    for (std::string name; words >> name;) {
        names[name] = stem + name;
    }
    if (kind == agent_kind::ring) {
        names["health"] = "#health-" + prefix;
    }
    return names;
}

std::vector<agent_event> events_between(agent_kind kind, const value_map& before,
                                        const value_map& after) {
    std::vector<agent_event> events;
    const auto with_reason = [&](agent_event event) {
        const auto reason = value_of(after, "reason");
        event.text += reason.empty() ? "" : ": " + reason;
        return event;
    };
    for (const event_pair& pair : event_pairs()) {
        const auto was = value_of(before, pair.name);
        const auto is = value_of(after, pair.name);
        if (pair.kind == kind && !was.empty() && !is.empty() &&
            (was == pair.sound) != (is == pair.sound)) {
            events.push_back(is == pair.sound ? pair.end : with_reason(pair.begin));
        }
    }
    if (value_of(after, "verdict") == "isolated" && value_of(before, "verdict") != "isolated") {
        events.push_back(with_reason({"8a696b3486cb497798ad2b5dac3bc438", 2, "isolated"}));
    }
    return events;
}

}  // namespace diskhb::pacemaker
