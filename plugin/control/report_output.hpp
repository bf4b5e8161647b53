// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb report --json`. With --print, it is also what one node sends to another.
#pragma once

#include "plugin/control/command_output.hpp"

namespace diskhb::control {

struct report_part {
    std::string name;                  // of its file in the archive
    std::string source;                // the command or file that it comes from
    std::string problem;               // why it is missing or incomplete; otherwise empty
    std::optional<std::string> text;   // only with --print
    std::optional<std::string> hex{};  // in place of `text`, for a binary file
};
BOOST_DESCRIBE_STRUCT(report_part, (), (name, source, problem, text, hex))

struct report_node {
    std::string name;
    std::string problem;  // why nothing was collected from this node; otherwise empty
    std::vector<report_part> parts;
};
BOOST_DESCRIBE_STRUCT(report_node, (), (name, problem, parts))

struct report_output : command_output {
    std::optional<std::string> file;  // the archive; absent with --print
    bool complete = false;
    std::vector<report_node> nodes;
};
BOOST_DESCRIBE_STRUCT(report_output, (command_output), (file, complete, nodes))

}  // namespace diskhb::control
