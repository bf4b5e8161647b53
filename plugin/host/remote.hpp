// SPDX-License-Identifier: BSD-3-Clause
// Runs diskhb on other nodes by ssh, which works without Corosync and the daemons. Thread-safe.
#pragma once

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::host {

inline constexpr std::chrono::seconds ssh_timeout{5};

inline constexpr int ssh_failed = 255;  // its exit code

struct remote_node {
    std::string name;
    std::vector<std::string> hosts;  // to try in this order; the one that has answered comes first
    daemon::program_result result{ssh_failed, "", "", "ssh is not installed"};
    std::uint32_t node_id = 0;
    // Shell commands that fail on any other host. The second is needed only if ssh is given a name.
    std::string is_of_cluster = "true";
    std::string has_address = "true";
    std::chrono::seconds patience = ssh_timeout;  // for a connection

    bool is_reached() const { return result.exit_code != ssh_failed; }
    // The problem of the last run, in the words of diskhb if it has given any. Throws it as a
    // setup_error with the same exit code; does nothing if there is none.
    void throw_if_failed() const;
};

// All nodes but this host, each by its name and by its addresses.
std::vector<remote_node> other_nodes(const corosync::corosync_conf& conf);

// Runs this program with these arguments on all of the nodes at once, and sets their results.
// A node counts as reached only if the command has run there, and on no other host.
void run_on(std::vector<remote_node>& nodes, std::vector<std::string> arguments,
            std::chrono::seconds timeout);
// The same for any command.
void run_command_on(std::vector<remote_node>& nodes, const std::vector<std::string>& command,
                    std::chrono::seconds timeout);

}  // namespace diskhb::host
