// SPDX-License-Identifier: BSD-3-Clause
#include "protocol.hpp"

#include <fmt/format.h>

#include <boost/describe/enum_from_string.hpp>
#include <nlohmann/json.hpp>

#include "knet.hpp"

namespace diskhb::situations {

namespace {

using nlohmann::json;

constexpr std::size_t services_most = 8;
constexpr double seconds_most = 3600;

struct refusal : std::runtime_error {
    using runtime_error::runtime_error;
};

void require(bool condition, const char* key, const json& value, const char* remedy) {
    if (!condition) {
        throw refusal(fmt::format("{} is {}; {}", key, value.dump(), remedy));
    }
}

template <class Enum>
Enum word_in(const json& value, const char* key) {
    auto word = value.get<std::string>();
    std::ranges::replace(word, '-', '_');
    Enum found{};
    require(
        boost::describe::enum_from_string(word == "switch" ? "switch_off" : word.c_str(), found),
        key, value, "the simulator has no model of that");
    return found;
}

template <class Enum>
void read(const json& from, const char* key, Enum& into) {
    into = word_in<Enum>(from.at(key), key);
}

// Returns the index of the word.
std::size_t choice(const json& from, const char* key, const std::vector<std::string>& words) {
    const auto found = std::ranges::find(words, from.at(key).get<std::string>());
    require(found != words.end(), key, from.at(key), "the line has nothing of that name");
    return static_cast<std::size_t>(found - words.begin());
}

time time_in(const json& from, const char* key, time least = 0s, time unit = tick) {
    const auto seconds = from.at(key).get<double>();
    require(seconds >= 0 && seconds <= seconds_most, key, seconds, "it must be from 0 to 3600");
    const time found = unit * std::lround(seconds * (1s / std::chrono::duration<double>(unit)));
    require(found >= least, key, seconds, "make it longer");
    return found;
}

unsigned number_in(const json& from, const char* key, unsigned least, unsigned most) {
    const auto found = from.at(key).get<std::int64_t>();
    require(found >= least && found <= most, key, found,
            fmt::format("it must be from {} to {}", least, most).c_str());
    return static_cast<unsigned>(found);
}

unsigned network_in(const json& from, const char* key, const line& the) {
    return static_cast<unsigned>(choice(from, key, the.networks));
}

void read_layout(const json& from, line& the) {
    the.networks = from.at("networks").get<std::vector<std::string>>();
    require(the.networks.size() <= networks_most, "networks", the.networks, "name fewer");
    for (const json& each : from.at("links")) {
        the.links.push_back(network_in({{"links", each}}, "links", the));
    }
    require(!the.links.empty() && the.links.size() < knet::links_most, "links", from.at("links"),
            "name one or two");
    if (!from.at("default_route").get<std::string>().empty()) {
        the.default_route = network_in(from, "default_route", the);
    }
    if (the.stonith != stonith_kind::aside || the.cluster == cluster_kind::qnetd) {
        the.tools = network_in(from, "tools", the);
    }
    read(from, "shape", the.shape);
    read(from, "nics", the.nics);
    the.room = number_in(from, "room", 0, the.nodes);
    read(from, "gateway", the.gateway);
    read(from, "switch", the.switches);
    const std::array<std::optional<time>, 3> lasts{std::nullopt, 0s, 6s};
    the.addresses_last = lasts.at(choice(from, "host", {"static", "networkd", "nm"}));
    the.has_network_manager = from.at("host") == "nm";
    the.has_leases = choice(from, "addresses", {"fixed", "leased"}) != 0;
    read(from, "change", the.change);
    the.changed_at = the.change == change_kind::none ? 0s : -time_in(from, "ago", tick);
    require(the.change != change_kind::link || the.links.size() > 1, "links", from.at("links"),
            "a further link needs two");
    require(the.shape != shape_kind::mesh || the.nics == nics_kind::apart, "nics", from.at("nics"),
            "a mesh has a NIC for each cable");
}

void read_services(const json& from, line& the) {
    read(from, "server", the.server);
    the.serves_on = network_in(from, "serves_on", the);
    for (const json& each : from.at("places")) {
        the.places.push_back(word_in<place_kind>(each, "places"));
    }
    read(from, "rule", the.rule);
    the.watches_carrier = choice(from, "agent", {"plain", "watching"}) != 0;
    the.has_broken_spare = choice(from, "spare", {"sound", "broken"}) != 0;
    the.first_monitor = time_in(from, "monitor");
    for (const json& each : from.at("services")) {
        the.services.push_back({each.at("name").get<std::string>(), time_in(each, "start_s"),
                                time_in(each, "stop_s"), each.at("needs_network").get<bool>(),
                                each.at("is_database").get<bool>()});
    }
    require(!the.services.empty() && the.services.size() <= services_most, "services",
            from.at("services"), "name one to eight");
}

void read_faults(const json& from, line& the) {
    for (const json& each : from.at("faults")) {
        fault& added = the.faults.emplace_back();
        read(each, "kind", added.kind);
        added.is_of_uplink = each.at("on") == "uplink";
        if (!added.is_of_uplink) {
            added.networks = each.at("on") == "all" ? ~0U : 1U << network_in(each, "on", the);
        }
        added.node = number_in(each, "node", 1, the.nodes) - 1;
        added.begin = time_in(each, "at_s");
        added.end = added.begin + time_in(each, "seconds", tick);
    }
    require(!the.faults.empty(), "faults", from.at("faults"), "name one");
    read(from, "drops", the.drops);
    read(from, "way", the.way);
    the.late = time_in(from, "late");
    the.down = time_in(from, "down", tick);
    the.up = time_in(from, "up", tick);
    read(from, "sensor", the.sensor);
    the.has_blip = choice(from, "before", {"nothing", "blip"}) != 0;
}

line line_in(const json& from) {
    line the;
    the.chance = from.at("chance").get<std::uint64_t>();
    the.has_trace = from.at("trace").get<bool>();
    the.nodes = number_in(from, "nodes", 2, nodes_most);
    read(from, "cluster", the.cluster);
    require(the.cluster == cluster_kind::plain || the.nodes % 2 == 0, "nodes", the.nodes,
            "an arbiter needs an even number");
    the.token = time_in(from, "token_s", 1s, 1ms);
    read(from, "stonith", the.stonith);
    if (!from.at("favourite").is_null()) {
        std::vector<std::string> names;
        while (names.size() < the.nodes) {
            names.push_back(name_of(static_cast<unsigned>(names.size())));
        }
        the.favourite = static_cast<unsigned>(choice(from, "favourite", names));
    }
    the.has_relay = choice(from, "relay", {"no", "yes"}) != 0;
    read_layout(from, the);
    read_services(from, the);
    read_faults(from, the);
    return the;
}

double seconds_of(time value) { return static_cast<double>(value.count()) / 1000; }

json seconds_of(const std::map<std::string, time>& times) {
    json all = json::object();
    for (const auto& [name, value] : times) {
        all[name] = seconds_of(value);
    }
    return all;
}

json json_of(const run_record& run, bool has_trace) {
    json phase{{"outages", json::object()},
               {"scattered_s", json::object()},
               {"down", run.down},
               {"between", json::object()},
               {"absences", json::array()},
               {"fenced", run.fenced},
               {"asked_s", seconds_of(run.asked)},
               {"parted_s", seconds_of(run.parted)},
               {"places", run.places},
               {"twice_s", seconds_of(run.twice)},
               {"left_twice", run.left_twice},
               {"stuck", run.stuck},
               {"amiss", run.amiss},
               {"forecast", run.forecast},
               {"has_carried", run.has_carried}};
    for (const auto& [client, outages] : run.outages) {
        json& list = phase["outages"][client] = json::array();
        for (const auto& [begin, end] : outages) {
            list.push_back({seconds_of(begin), seconds_of(end)});
        }
    }
    for (const auto& [client, seconds] : run.scattered_s) {
        phase["scattered_s"][client] = std::round(seconds * 10) / 10;
    }
    for (const auto& [network, losses] : run.between) {
        json& list = phase["between"][network] = json::array();
        for (const auto& [begin, end, share] : losses) {
            list.push_back({seconds_of(begin), seconds_of(end), share});
        }
    }
    for (const auto& [begin, end] : run.absences) {
        phase["absences"].push_back({seconds_of(begin), seconds_of(end)});
    }
    json whole{{"fault", std::move(phase)}};
    if (has_trace) {
        whole["trace"] = run.trace;
    }
    return whole;
}

}  // namespace

line line_of(const std::string& request) { return line_in(json::parse(request)); }

std::string reply_to(const std::string& request, const run_lengths& lengths) {
    json reply = json::object();
    try {
        const json from = json::parse(request);
        const line the = line_in(from);
        for (const json& arm : from.at("arms")) {
            const bool has_diskhb = choice({{"arms", arm}}, "arms", {"control", "diskhb"}) != 0;
            reply[arm.get<std::string>()] = json_of(play(the, has_diskhb, lengths), the.has_trace);
        }
    } catch (const refusal& why) {
        reply = {{"refused", why.what()}};
    } catch (const json::exception& why) {
        reply = {{"refused", why.what()}};
    } catch (const std::exception& what) {
        reply = {{"error", what.what()}};
    }
    return reply.dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace diskhb::situations
