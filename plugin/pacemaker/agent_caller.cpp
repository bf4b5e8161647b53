// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/agent_caller.hpp"

#include <filesystem>
#include <utility>

#include "base/content_of.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr std::chrono::seconds agent_timeout{20};
constexpr std::chrono::seconds report_patience{1};
constexpr std::chrono::seconds agent_round{5};
constexpr std::chrono::seconds start_patience{30};

}  // namespace

std::vector<std::string> agent_states_with(const std::string& suffix) {
    std::vector<std::string> states;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(agent_folder, error)) {
        const std::string name = entry.path().filename();
        if (name.starts_with("diskhb-") && name.ends_with(".state" + suffix)) {
            states.push_back(std::filesystem::path(entry.path()).replace_extension());
        }
    }
    return states;
}

void agent_caller::report(std::chrono::seconds lasting, const std::string& written) {
    for (const auto& state : agent_states_with(".call")) {
        call(reports_, state, {"DISKHB_WRITTEN=" + written},
             {"report", std::to_string(lasting.count())});
    }
    reported_at_ = this_moment();
}

bool agent_caller::is_reporting() const {
    return !reports_.empty() && this_moment() - reported_at_ < report_patience;
}

void agent_caller::step(bool is_in_standby) {
    reports_.remove_if(std::mem_fn(&tool_run::is_over));
    others_.remove_if(std::mem_fn(&tool_run::is_over));
    const moment now = this_moment();
    if (now < round_at_ || !others_.empty()) {
        return;
    }
    round_at_ = now + agent_round;
    auto former = std::exchange(release_at_, {});
    for (const auto& state : agent_states_with(".call")) {
        if (std::error_code error; std::filesystem::exists(state, error)) {
            continue;  // Pacemaker monitors it
        }
        const bool is_new = is_in_standby || !former.contains(state);
        release_at_[state] = is_new ? now + start_patience : former[state];
        if (is_in_standby || now >= release_at_[state]) {
            call(others_, state, {}, {is_in_standby ? "keep" : "release"});
        }
    }
}

// The file has the agent's environment and then its path, each with a NUL at its end.
void agent_caller::call(std::list<tool_run>& runs, const std::string& state,
                        std::vector<std::string> words, const std::vector<std::string>& action) {
    const auto given = words.size();
    std::istringstream file(content_of(state + ".call"));
    for (std::string word; std::getline(file, word, '\0');) {
        words.push_back(word);
    }
    if (words.size() > given) {
        words.insert(words.begin(), "env");
        words.insert(words.end(), action.begin(), action.end());
        runs.emplace_back(loop_, words, agent_timeout);
    }
}

}  // namespace diskhb::pacemaker
