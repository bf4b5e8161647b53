// SPDX-License-Identifier: BSD-3-Clause
#include "replay.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.hpp"
#include "plugin/paths/replay/path_step.hpp"
#include "plugin/paths/replay/reason_watch.hpp"
#include "plugin/traffic/relay/relay_recorder.hpp"

namespace diskhb::replay {
namespace {

template <class Value>
void assign(const json& from, Value& to);

template <class List>
void assign_list(const json& from, List& to) {
    std::size_t index = 0;
    for (const json& each : from.get_ref<const json::array_t&>()) {
        if constexpr (requires { typename List::mapped_type; }) {
            std::pair<typename List::key_type, typename List::mapped_type> element{};
            assign(each, element);
            to.insert(std::move(element));
        } else if constexpr (requires { to.clear(); }) {
            typename List::value_type element{};
            assign(each, element);
            to.insert(to.end(), std::move(element));
        } else {
            assign(each, to.at(index++));
        }
    }
}

// `to` is new. A member or a name that the file lacks keeps its default.
template <class Value>
void assign(const json& from, Value& to) {
    if constexpr (boost::describe::has_describe_enumerators<Value>::value) {
        if (from.is_string()) {
            boost::describe::enum_from_string(from.get_ref<const std::string&>().c_str(), to);
        } else {
            to = static_cast<Value>(from.get<std::uint64_t>());
        }
    } else if constexpr (paths::plain_number<Value>) {
        to = static_cast<Value>(from.get<std::uint64_t>());
    } else if constexpr (paths::time_span<Value>) {
        to = std::chrono::duration_cast<Value>(std::chrono::nanoseconds(from.get<std::int64_t>()));
    } else if constexpr (paths::optional_value<Value>) {
        if (!from.get_ref<const json::array_t&>().empty()) {
            assign(from.front(), to.emplace());
        }
    } else if constexpr (paths::value_list<Value>) {
        assign_list(from, to);
    } else {
        const auto& members = from.get_ref<const json::object_t&>();
        paths::for_each_member(to, [&](const char* name, auto& member) {
            if (const auto found = members.find(name); found != members.end()) {
                assign(found->second, member);
            }
        });
    }
}

void compare_layouts(const json& saved, const json& today, const std::string& where,
                     std::vector<std::string>& notes) {
    if (saved.type() != today.type()) {
        throw bad_file(fmt::format(
            "{} has another type in this release; build the one that wrote the file", where));
    }
    if (today.is_array() && !saved.empty()) {
        compare_layouts(saved.front(), today.front(), where, notes);
    } else if (today.is_string() && saved != today) {
        notes.push_back(where + " has other values in this release");
    } else if (today.is_object()) {
        for (const auto& [name, each] : today.items()) {
            if (saved.contains(name)) {
                compare_layouts(saved.at(name), each, fmt::format("{}.{}", where, name), notes);
            } else {
                notes.push_back(
                    fmt::format("the file lacks {}.{}, which has its default", where, name));
            }
        }
        for (const auto& [name, each] : saved.items()) {
            if (!today.contains(name)) {
                notes.push_back(fmt::format("this release lacks {}.{}", where, printable(name)));
            }
        }
    }
}

// Only the members that both have.
void compare_values(const json& saved, const json& today, const std::string& where,
                    std::vector<std::string>& found) {
    if (saved.is_object() && today.is_object()) {
        for (const auto& [name, each] : today.items()) {
            if (saved.contains(name)) {
                const std::string label =
                    name == "second" ? fmt::format("[{}]", today.at("first").dump()) : '.' + name;
                compare_values(saved.at(name), each, where + label, found);
            }
        }
    } else if (saved.is_array() && today.is_array() && saved.size() == today.size()) {
        for (std::size_t index = 0; index < saved.size(); ++index) {
            const bool has_id = today[index].contains("node_id");
            const std::string label =
                has_id ? fmt::format("[{}]", today[index].at("node_id").dump()) : "";
            compare_values(saved[index], today[index], where + label, found);
        }
    } else if (saved != today) {
        found.push_back(
            printable(fmt::format("{} was {}, and is now {}", where, saved.dump(), today.dump())));
    }
}

// These take the step, and return the reasons that have changed.
struct path_player {
    paths::path_policy policy;
    paths::reason_watch reasons;

    std::vector<std::string> play(paths::path_step& step) {
        step.decision = policy.step(step.rules, step.input, step.now);
        return reasons.take(step.rules, step.input, step.decision);
    }
};

struct relay_player {
    traffic::relay_policy policy;
    std::string told;

    std::vector<std::string> play(traffic::relay_step& step) {
        traffic::take_step(policy, step);
        const std::string text = traffic::reason_text(step);
        return std::exchange(told, text) == text ? std::vector<std::string>() : std::vector{text};
    }
};

double seconds_in(std::chrono::nanoseconds time) {
    return std::chrono::duration<double>(time).count();
}

template <class Player, class Step>
replay_result play(decision_file& file) {
    using policy_type = decltype(Player::policy);
    const json step_layout = json::parse(paths::layout_of<Step>());
    replay_result result{file.title()};
    compare_layouts(file.state_layout(), json::parse(paths::layout_of<policy_type>()), "state",
                    result.notes);
    compare_layouts(file.step_layout(), step_layout, "step", result.notes);

    Player player;
    assign(file.state(), player.policy);
    paths::step_tape renewed(SIZE_MAX, std::chrono::nanoseconds::max());
    for (std::optional<std::chrono::nanoseconds> began; file.has_step(); ++result.steps) {
        const json saved = file.take_step();
        Step step;
        assign(saved, step);
        began = began.value_or(step.now);
        result.length = step.now - *began;
        renewed.begin_step(player.policy, step.now);
        for (const std::string& line : player.play(step)) {
            result.reasons.push_back(fmt::format("{:5.1f} s  {}", seconds_in(result.length), line));
        }
        renewed.end_step(step);

        paths::flat_value decided;
        paths::flatten(step.decision, decided);
        std::vector<std::string> found;
        compare_values(saved.at("decision"),
                       unflatten(step_layout.at("decision"), decided.numbers()), "decision", found);
        if (!found.empty() && result.differing_steps++ == 0) {
            for (const std::string& each : found) {
                result.differences.push_back(
                    fmt::format("at {:.1f} s, {}", seconds_in(result.length), each));
            }
        }
    }
    result.renewed = renewed.file<policy_type, Step>(file.title());
    return result;
}

}  // namespace

replay_result replay_file(std::string_view bytes) try {
    decision_file file(bytes);
    if (file.policy_name() == paths::path_step::policy_name) {
        return play<path_player, paths::path_step>(file);
    }
    if (file.policy_name() == traffic::relay_step::policy_name) {
        return play<relay_player, traffic::relay_step>(file);
    }
    throw bad_file(
        fmt::format("this release has no policy \"{}\"; build the one that wrote the file",
                    file.policy_name()));
} catch (const json::exception& problem) {
    throw bad_file(printable(fmt::format("the file does not fit the policy: {}", problem.what())));
} catch (const std::out_of_range& problem) {
    throw bad_file(fmt::format("the policy cannot take the file's values: {}", problem.what()));
}

std::string verdict_of(const replay_result& result) {
    if (result.differing_steps == 0) {
        return fmt::format("alike: all {} decisions of {:.1f} s", result.steps,
                           seconds_in(result.length));
    }
    return fmt::format("DIFFERENT: {} of {} decisions; the first:\n  {}", result.differing_steps,
                       result.steps, fmt::join(result.differences, "\n  "));
}

}  // namespace diskhb::replay
