// SPDX-License-Identifier: BSD-3-Clause
// Checks that DLM has the same protocol on all nodes, and that this host has what SCTP needs: the
// kernel module and firewall rules. With SCTP, DLM uses the rings' addresses. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "plugin/cli/cluster/network_users.hpp"
#include "plugin/daemon/firewall.hpp"
#include "plugin/drill/group_message.hpp"

namespace diskhb::cli {

// The protocol that the texts of dlm.conf(5) and corosync.conf(5) select. A pure function.
drill::dlm_protocol dlm_protocol_in(const std::string& conf, const std::string& corosync_conf);
// Reads both files and configfs of this host.
drill::dlm_protocols read_dlm_protocols();

struct dlm_facts {
    drill::dlm_protocols local;
    bool has_sctp = true;  // the module is loaded, or can be loaded
    daemon::firewall firewall{};
    std::vector<daemon::firewall_packet> ring_packets{};  // interface and addresses, for each ring
};

// Runs modprobe(8) if DLM uses SCTP or is configured to.
dlm_facts find_dlm_facts(const corosync::corosync_conf& conf,
                         const std::vector<configured_ring>& rings,
                         const daemon::firewall& firewall);
// A pure function.
std::vector<diagnostic> check_dlm(const dlm_facts& facts);

// `nodes`: all nodes of the cluster, by name. A pure function.
diagnostic compare_dlm(const std::map<std::string, drill::dlm_protocols>& nodes);
// Calls ask_cluster() and compare_dlm(); nullopt if this host has no DLM. Not for a process that
// has already joined the process group, such as a drill.
std::optional<diagnostic> check_dlm_of_cluster(const network_users& users,
                                               const std::string& config,
                                               const std::string& socket);

}  // namespace diskhb::cli
