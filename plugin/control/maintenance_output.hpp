// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb maintenance --json`; see command_output.hpp.
#pragma once

#include "plugin/control/command_output.hpp"

namespace diskhb::control {

struct maintenance_daemon {
    std::string name;
    std::string state;    // "running", "maintenance", "unknown"
    std::string problem;  // why the state is unknown
};
BOOST_DESCRIBE_STRUCT(maintenance_daemon, (), (name, state, problem))

struct maintenance_output : command_output {
    std::string state;                        // "off", "on", "incomplete"
    std::vector<maintenance_daemon> daemons;  // those that diskhb.toml configures
    // The members that are in maintenance, or enter or leave it; null if Corosync does not answer.
    nullable<std::vector<std::uint32_t>> nodes;
    // How many votes this node may lose before it needs the quorum device; negative if it needs the
    // device now. Null without a quorum device, or if Corosync does not answer.
    nullable<std::int64_t> spare_votes;
};
BOOST_DESCRIBE_STRUCT(maintenance_output, (command_output), (state, daemons, nodes, spare_votes))

}  // namespace diskhb::control
