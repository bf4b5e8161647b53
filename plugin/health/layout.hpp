// SPDX-License-Identifier: BSD-3-Clause
// All that diskhb is on one node: rings, volumes, sites, quorum disk, units, and the owner's
// choices. It is read from diskhb.toml, the options of the set-up edit it, and a removal makes it
// empty. Plain values. Pure functions; thread-safe.
#pragma once

#include <map>
#include <set>

#include "plugin/config/host_config.hpp"

namespace diskhb::health {

using path_list = std::vector<std::string>;
using node_set = std::set<std::uint32_t>;

struct site_lists {
    node_set here;   // share this node's send volume
    node_set there;  // are read from its receive volume
};

struct ring_layout {
    std::string interface;
    unsigned link = 0;
    std::string volume;     // this node writes to it
    bool is_shared = true;  // so do all others
    std::string copy_target{};
    path_list received{};
    std::optional<site_lists> sites{};  // set if there are exactly two

    path_list volumes() const;
};

struct quorum_layout {
    std::string mode = "last-man-standing";
    path_list volumes{};  // none: those of the rings
};

struct layout {
    std::vector<ring_layout> rings;       // in the order of diskhb.toml
    std::optional<quorum_layout> quorum;  // the table in diskhb.toml
    bool has_device = false;              // Corosync counts its votes
    // By path, of the volumes that are known to work.
    std::map<std::string, std::string> uuids;
    path_list fresh;  // volumes that are formatted now, so that no daemon can have them open
    std::set<std::string> units;
    bool has_relay = false;
    std::string service_rule;         // the key `services`; empty if it is not set
    std::vector<std::string> agents;  // the types that must exist

    const ring_layout* ring(unsigned link) const;
    bool is_empty() const { return rings.empty() && !quorum && units.empty(); }
};

// Without uuids, device and agents, which the file does not tell.
layout layout_in(const cli::host_config& config);

// The daemons that these rings and this device need.
std::set<std::string> units_for(const layout& wanted);

}  // namespace diskhb::health
