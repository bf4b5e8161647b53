// SPDX-License-Identifier: BSD-3-Clause
// What diskhb's resource agents stand for: their node attributes, and the events in the journal.
// Pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace diskhb::pacemaker {

enum class agent_kind { ring, quorum, copy };
const char* name_of(agent_kind kind);
std::string default_prefix(agent_kind kind);

using value_map = std::map<std::string, std::string>;
// The lines NAME=VALUE that diskhb prints with --attributes.
value_map values_in(const std::string& lines);
// Empty if it is missing.
std::string value_of(const value_map& values, const std::string& name);

// The name of each node attribute, by the name of its value.
value_map attribute_names(agent_kind kind, const std::string& prefix);

struct agent_event {
    const char* message_id;
    int priority;  // as in syslog(3)
    std::string text;
};
// `after` has the reason too.
std::vector<agent_event> events_between(agent_kind kind, const value_map& before,
                                        const value_map& after);

}  // namespace diskhb::pacemaker
