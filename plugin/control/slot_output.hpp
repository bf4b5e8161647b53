// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb slot list`, `slot add` and `slot remove` with --json.
#pragma once

#include "plugin/control/command_output.hpp"

namespace diskhb::control {

struct listed_slot {
    std::uint32_t slot = 0;  // from 0
    std::uint32_t node = 0;  // 0: unknown
    std::string name;        // from corosync.conf; empty if the node is not listed there
    // "written", "reserved", "damaged", or "unused": the default slot of a node in corosync.conf.
    std::string state;
};
BOOST_DESCRIBE_STRUCT(listed_slot, (), (slot, node, name, state))

struct listed_volume {
    std::string volume;  // path
    std::uint32_t slots = 0;
    std::vector<listed_slot> taken;
    std::vector<std::uint32_t> without_slot;  // nodes in corosync.conf
};
BOOST_DESCRIBE_STRUCT(listed_volume, (), (volume, slots, taken, without_slot))

struct slot_output : command_output {
    std::vector<listed_volume> volumes;
    std::vector<std::string> problems;  // volumes that cannot be opened, and slots that differ
};
BOOST_DESCRIBE_STRUCT(slot_output, (command_output), (volumes, problems))

}  // namespace diskhb::control
