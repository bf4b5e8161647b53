// SPDX-License-Identifier: BSD-3-Clause
// The output of the helper pacemaker-state, which `diskhb status --cluster` shows.
// control/record.hpp converts the structs to JSON.
#pragma once

#include "control/record.hpp"

namespace diskhb::control {

struct pacemakerd_status {
    std::string state;  // as reported by pacemakerd; empty if it is not responding
    std::string error;
    nullable<std::int64_t> last_good_ago_s;  // time since all Pacemaker daemons were last healthy
};
BOOST_DESCRIBE_STRUCT(pacemakerd_status, (), (state, error, last_good_ago_s))

struct cib_node {
    std::string name;
    bool member = false;
    bool online = false;
};
BOOST_DESCRIBE_STRUCT(cib_node, (), (name, member, online))

struct cib_status {
    bool connected = false;
    std::string error;
    std::string version;
    bool quorate = false;
    std::string dc;  // node name; empty if there is no DC
    named<std::string> options;
    std::vector<cib_node> nodes;
};
BOOST_DESCRIBE_STRUCT(cib_status, (), (connected, error, version, quorate, dc, options, nodes))

struct fencing_event {
    std::string target;
    std::string action;
    std::string state;
    std::string by;      // node that executed the action
    std::string origin;  // node that requested the action
    std::string client;
    std::string reason;
    nullable<std::int64_t> completed_at_s;  // Unix time; null while pending
};
BOOST_DESCRIBE_STRUCT(fencing_event, (),
                      (target, action, state, by, origin, client, reason, completed_at_s))

struct fencing_status {
    bool connected = false;
    std::string error;
    std::vector<fencing_event> history;  // newest first
};
BOOST_DESCRIBE_STRUCT(fencing_status, (), (connected, error, history))

struct pacemaker_status {
    // The first three members are missing if the pacemaker-state helper did not respond.
    std::optional<pacemakerd_status> pacemakerd;
    std::optional<cib_status> cib;
    std::optional<fencing_status> fencing;
    std::optional<std::string> error;  // why pacemaker-state did not respond; otherwise empty
};
BOOST_DESCRIBE_STRUCT(pacemaker_status, (), (pacemakerd, cib, fencing, error))

}  // namespace diskhb::control
