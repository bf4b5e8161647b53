// SPDX-License-Identifier: BSD-3-Clause
// Checks what DLM needs to run over SCTP, which lets it use the rings' addresses: dlm.conf(5), the
// kernel module and the firewall. All of this only on this host.
#pragma once

#include <string>
#include <vector>

#include "plugin/cli/cluster/network_users.hpp"

namespace diskhb::cli {

struct dlm_facts {
    std::string conf;         // the text of dlm.conf
    bool is_running = false;  // dlm_controld has configured the kernel
    bool runs_on_sctp = false;
    bool has_sctp = true;  // the module is loaded, or can be loaded
    std::string ruleset;   // of nft(8); empty if unknown
    std::vector<std::string> ring_interfaces;
};

// Runs modprobe(8) and nft(8) if DLM uses SCTP or is configured to.
dlm_facts find_dlm_facts(const network_users& users, const std::vector<configured_ring>& rings);
// A pure function.
std::vector<diagnostic> check_dlm(const dlm_facts& facts);

}  // namespace diskhb::cli
