// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb history --json`. Times are Unix times by the clock of the node that asks.
#pragma once

#include "plugin/control/command_output.hpp"
#include "plugin/control/episode.hpp"

namespace diskhb::control {

struct outage_step {
    std::int64_t time_ms = 0;
    std::string text{};
};
BOOST_DESCRIBE_STRUCT(outage_step, (), (time_ms, text))

struct outage_output {
    std::int64_t began_ms = 0;
    nullable<std::int64_t> ended_ms{};  // null while it lasts
    std::string summary{};
    std::vector<std::string> nodes{};     // that had the first fault
    std::vector<std::string> networks{};  // their interfaces, if it was one of the network
    std::vector<std::string> fenced{};    // a name for each fencing that has succeeded
    bool would_have_split = false;        // without the ring
    std::vector<outage_step> steps{};
    std::vector<episode> episodes{};  // merged: one for what several nodes have seen
};
BOOST_DESCRIBE_STRUCT(outage_output, (),
                      (began_ms, ended_ms, summary, nodes, networks, fenced, would_have_split,
                       steps, episodes))

struct history_output : command_output {
    std::vector<outage_output> outages;  // the newest first
    std::vector<std::string> silent;     // the nodes whose records are missing
    std::vector<std::string> problems;   // with the records, or the clocks
};
BOOST_DESCRIBE_STRUCT(history_output, (command_output), (outages, silent, problems))

}  // namespace diskhb::control
