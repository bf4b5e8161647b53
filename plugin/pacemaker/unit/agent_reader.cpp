// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/agent_reader.hpp"

#include <spdlog/logger.h>

#include <algorithm>
#include <utility>

#include "base/content_of.hpp"
#include "plugin/host/name_mark.hpp"
#include "plugin/pacemaker/cib/pacemaker_guards.hpp"
#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr const char* agents_folder = "/usr/lib/ocf/resource.d/";
constexpr std::chrono::seconds look_interval{5};

}  // namespace

void agent_reader::step(const pacemaker_view::snapshot& latest) {
    if (question_) {
        if (!question_->is_over()) {
            return;
        }
        end_question();
    } else if (of_query_ == latest.number && this_moment() < due_at_) {
        return;
    }
    of_query_ = latest.number;
    due_at_ = this_moment() + look_interval;
    std::map<std::string, bool> defaults;
    for (const std::string& name : ocf_agents_in(latest.cib)) {
        if (!know(name)) {
            return;
        }
        if (const auto watches = agents_.at(name).watches) {
            defaults[name] = *watches;
        }
    }
    auto found =
        defaults.empty() ? std::set<std::string>() : carrier_watchers_in(latest.cib, defaults);
    if (found == watchers_) {
        return;
    }
    watchers_.reset();
    if (const auto problem = host::write_mark(paths::carrier_watchers_mark, found);
        !problem.empty()) {
        std::error_code error;
        std::filesystem::remove(paths::carrier_watchers_mark, error);
        log_.warn("cannot tell diskhbd which resources fail without a carrier: {}", problem);
        return;
    }
    watchers_ = std::move(found);
}

// An agent that does not tell counts as one that watches.
void agent_reader::end_question() {
    const auto said = question_->finish();
    question_.reset();
    const xml_node metadata(said.output);
    if (metadata.has("//parameters")) {
        agents_.at(asked_).watches = watches_by_default(metadata);
        return;
    }
    agents_.at(asked_).watches = true;
    log_.warn("the agent {} gives no metadata, so its {} counts as true: {}", asked_,
              carrier_parameter, said.problem);
}

// Returns false if it has to ask. Only an agent that has the parameter's name in its file is run.
bool agent_reader::know(const std::string& name) {
    std::error_code missing;
    const auto changed_at = std::filesystem::last_write_time(agents_folder + name, missing);
    if (const auto known = agents_.find(name);
        known != agents_.end() && known->second.changed_at == changed_at) {
        return true;
    }
    agents_[name] = {changed_at};
    if (!content_of(agents_folder + name).contains(carrier_parameter)) {
        return true;
    }
    asked_ = name;
    auto spec = "ocf:" + name;
    std::ranges::replace(spec, '/', ':');
    question_.emplace(loop_, std::vector<std::string>{"crm_resource", "--show-metadata", spec},
                      4 * tool_timeout);
    return false;
}

}  // namespace diskhb::pacemaker
