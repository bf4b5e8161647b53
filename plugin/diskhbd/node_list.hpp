// SPDX-License-Identifier: BSD-3-Clause
// The nodes that a running diskhbd serves: how they differ from the current corosync.conf, and
// which parts of a new configuration can be applied without a restart. Pure functions, except
// node_list_watch, which reads the file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "plugin/config/ring_config.hpp"
#include "plugin/corosync/link_states.hpp"

namespace diskhb::ringd {

// The differences between two node lists, as node ids in ascending order.
struct node_list_difference {
    std::vector<std::uint32_t> added;
    std::vector<std::uint32_t> removed;
    std::vector<std::uint32_t> changed;  // nodes with a new name or address

    bool operator==(const node_list_difference&) const = default;
    bool empty() const noexcept { return added.empty() && removed.empty() && changed.empty(); }
};
node_list_difference compare_nodes(const std::vector<corosync::conf_node>& before,
                                   const std::vector<corosync::conf_node>& now);
// A string such as "node 4 was added, nodes 2, 3 were removed"; empty if there is no difference.
std::string to_text(const node_list_difference& difference);

// Whether Corosync runs with these nodes, and with their links.
bool is_in_force(const std::vector<corosync::conf_node>& nodes,
                 const corosync::link_report& running);

// The running configuration, updated with the nodes from a new configuration.
struct node_list_change {
    daemon_config config;
    node_list_difference nodes;
    // The differences other than the nodes, as one line; they take effect only after a restart.
    // Empty if there is no such difference. If even the new nodes require a restart, `nodes` is
    // empty and `config` is the running configuration.
    std::string needs_restart;
    bool has_read_paths = false;  // `config` has the new [paths]
};
node_list_change take_nodes(const daemon_config& running, const daemon_config& read);

// Copies the node-dependent settings of a ring; `from` must have the same volumes.
void set_nodes(ring_config& ring, const ring_config& from);

// Compares the nodes in use with corosync.conf, which is re-read when it has changed. Main thread
// only.
class node_list_watch {
  public:
    struct report {
        node_list_difference difference;
        std::string error;  // why corosync.conf cannot be used; empty if it can
        bool operator==(const report&) const = default;
    };
    // `path`: the path of corosync.conf.
    explicit node_list_watch(std::string path) : path_(std::move(path)) {}

    const report& look(const std::vector<corosync::conf_node>& in_use);
    const std::vector<corosync::conf_node>& nodes_in_file() const { return nodes_; }
    bool is_file_gone() const { return seen_ == file_state(); }

  private:
    struct file_state {
        std::int64_t changed_ns = 0;
        std::uint64_t inode = 0;
        std::int64_t bytes = -1;  // -1 if the file does not exist
        bool operator==(const file_state&) const = default;
    };
    file_state look_at_file() const;

    std::string path_;
    std::optional<file_state> seen_;
    std::vector<corosync::conf_node> nodes_;
    report report_;
};
// A one-line warning for the status and the log; empty if the file matches the nodes in use.
std::string to_text(const node_list_watch::report& report, const std::string& path);

}  // namespace diskhb::ringd
