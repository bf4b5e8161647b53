// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/idle_question.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace diskhb::pacemaker {
namespace {

constexpr std::chrono::seconds controller_timeout{2};
constexpr std::chrono::seconds ask_again_after{1};
constexpr std::chrono::seconds ask_again_most{8};
constexpr std::chrono::seconds answer_lasts{2};

}  // namespace

void idle_question::step(unsigned long changes) {
    if (std::exchange(changes_, changes) != changes) {
        is_outdated_ = true;
        idle_until_ = {};
        pause_ = moment(ask_again_after) / 2;
    }
    if (runs_.empty() || !std::ranges::all_of(runs_, &tool_run::is_over)) {
        return;
    }
    bool is_idle = !is_outdated_;
    for (const char* state = "S_IDLE"; !runs_.empty(); runs_.pop_front(), state = "S_NOT_DC") {
        is_idle &= runs_.front().finish().output.contains(state);
    }
    idle_until_ = is_idle ? this_moment() + answer_lasts : moment(0);
    answered_at_ = this_moment();
    // Pacemaker logs each question, and a long action ends with a change of the CIB.
    pause_ = is_idle || is_outdated_
                 ? ask_again_after
                 : std::clamp<moment>(2 * pause_, ask_again_after, ask_again_most);
}

bool idle_question::ask(const xml_node& cib, std::uint32_t own_id) {
    if (runs_.empty() && this_moment() - answered_at_ >= pause_) {
        is_outdated_ = false;
        // A DC stays idle after a node's death or a split until Corosync has a new membership, and
        // what we write meanwhile arrives in the failover. No other node answers in that time, so
        // the DC asks one too.
        auto names = cib.values("/cib/configuration/nodes/node[@id=/cib/@dc-uuid]/@uname");
        const auto others = cib.values(fmt::format(
            "/cib[@dc-uuid='{0}']/status/node_state[@id!='{0}'][@crmd='online' or @crmd>0]/@uname",
            own_id));
        if (!names.empty() && !others.empty()) {
            names.push_back(others.front());
        }
        for (const auto& name : names) {
            runs_.emplace_back(loop_, std::vector<std::string>{"crmadmin", "--status", name},
                               controller_timeout);
        }
    }
    return this_moment() < idle_until_;
}

}  // namespace diskhb::pacemaker
