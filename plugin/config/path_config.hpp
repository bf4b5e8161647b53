// SPDX-License-Identifier: BSD-3-Clause
// The table [paths] of diskhb.toml, combined with corosync.conf: what the choice between network
// and ring needs (doc/design/path-choice.md). Errors are thrown as setup_error(exit_config).
#pragma once

#include <array>
#include <string>
#include <vector>

#include "plugin/config/path_rules.hpp"
#include "plugin/config/peer_config.hpp"
#include "plugin/net/packet.hpp"

namespace diskhb::config {

struct path_config {
    struct link {
        std::uint16_t port = 0;
        std::chrono::milliseconds ping_gap{0};  // knet sends something at least this often
        std::chrono::milliseconds ping_timeout{0};
    };

    bool avoids_faulty_network = false;
    // The file asks for that. Otherwise it is no problem if the host does not allow it.
    bool must_avoid_faulty_network = false;
    notes::link_set tapped = 0;  // the network links whose lost packets are copied
    net::knet_traits knet;       // only how it encrypts
    path_rules rules;
    std::vector<std::string> client_networks;  // interfaces; empty: diskhbd finds them
    std::string qnetd_host;
    std::optional<net::ip_address> qnetd;  // if that is a name, diskhbd resolves it later
    std::uint16_t qnetd_port = 5403;
    std::map<std::uint32_t, std::string> names;  // of all nodes
    std::array<link, corosync::link_count_max> links;
    std::vector<std::string> problems;  // why a key has no effect, with the remedy
    // Only for hosts without Corosync: `stay`, or else `unset`, which their files call "auto".
    std::optional<service_rule> host_services;

    bool has_host_list() const noexcept { return host_services.has_value(); }
};

// Why the packets of this network link cannot be copied, with the remedy; usually empty.
std::string why_not_copied(const corosync::corosync_conf& conf, unsigned link);

path_config read_paths(daemon::toml_section section, const ringd::nodelist_facts& facts);
// The same beside [cluster].
path_config read_host_paths(daemon::toml_section section, const ringd::nodelist_facts& facts);

// Human-readable lines.
std::string describe(const path_config& paths);

}  // namespace diskhb::config
