// SPDX-License-Identifier: BSD-3-Clause
// Checks that DLM has the same protocol on all nodes, and that this host has what SCTP needs: the
// kernel module and firewall rules. With SCTP, DLM uses the rings' addresses. Pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "plugin/command/findings.hpp"
#include "plugin/control/answers.hpp"
#include "plugin/firewall/firewall.hpp"

namespace diskhb::cli {

inline bool involves_sctp(const control::dlm_protocols& node) {
    return node.configured == control::dlm_protocol::sctp ||
           node.running == control::dlm_protocol::sctp;
}

struct dlm_facts {
    control::dlm_protocols local;
    bool has_sctp = true;  // the module is loaded, or can be loaded
    daemon::firewall firewall{};
    std::vector<daemon::firewall_packet> ring_packets{};  // interface and addresses, for each ring
};

// A pure function.
std::vector<finding> check_dlm(const dlm_facts& facts);

// `nodes`: all nodes of the cluster, by name. A pure function.
finding compare_dlm(const std::map<std::string, control::dlm_protocols>& nodes);
}  // namespace diskhb::cli
