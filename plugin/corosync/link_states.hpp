// SPDX-License-Identifier: BSD-3-Clause
// Reads the states of a running Corosync's knet links, as shown by corosync-cfgtool -n
// (corosync_cfg_node_status_get in corosync/cfg.h, called for the nodes in cmap's nodelist).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/corosync/cs_error.hpp"

namespace diskhb::corosync {

class cfg;

struct link_state {
    bool enabled = false;       // the node has an address on this link
    bool connected = false;     // knet's pings are being answered
    std::string local_address;  // this node's numeric address on the link
    std::string peer_address;
    std::uint32_t data_mtu = 0;  // the largest fragment, without knet's header and encryption
};

struct node_links {
    std::uint32_t node_id = 0;
    bool reachable = false;  // the node is reachable over at least one link
    std::array<link_state, link_count_max> links;
};

struct link_report {
    std::uint32_t local_node_id = 0;
    std::vector<node_links> others;             // all other nodes in the nodelist
    std::vector<std::uint32_t> in_maintenance;  // node ids; see maintenance_group.hpp

    // This node's addresses on the links, but for those with a bit in `skipped`.
    std::map<unsigned, net::ip_address> local_addresses(unsigned skipped) const;
    bool is_in_maintenance(std::uint32_t node_id) const {
        return std::ranges::contains(in_maintenance, node_id);
    }
};

// Queries the given nodes over an existing connection. Omits nodes that have left the nodelist in
// the meantime. There is no timeout: blocks while Corosync hangs. Calls on_answer for each answer.
// Leaves `in_maintenance` empty.
result<link_report> read_link_states(cfg& links, const std::vector<std::uint32_t>& node_ids,
                                     const std::function<void()>& on_answer = {});

// Queries all nodes, over connections opened for this one query. Callable from any thread.
result<link_report> read_link_states();

}  // namespace diskhb::corosync
