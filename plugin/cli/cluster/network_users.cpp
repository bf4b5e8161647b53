// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/network_users.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "plugin/net/netlink.hpp"

namespace diskhb::cli {
namespace {

namespace fs = std::filesystem;

std::string text_of(const fs::path& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<std::string> names_in(const fs::path& folder, const std::string& beginning) {
    std::vector<std::string> names;
    std::error_code ignored;
    for (const auto& entry : fs::directory_iterator(folder, ignored)) {
        if (auto name = entry.path().filename().string(); name.starts_with(beginning)) {
            names.push_back(std::move(name));
        }
    }
    std::sort(names.begin(), names.end());
    return names;
}

// This node's addresses on Corosync's links other than the rings.
std::vector<net::ip_address> addresses_on_network(const corosync::corosync_conf& conf,
                                                  const std::vector<unsigned>& ring_links) {
    std::vector<net::ip_address> addresses;
    const auto* const node = corosync::find_local_node(conf, corosync::read_host_identity());
    for (unsigned link = 0; node != nullptr && link < node->ring_address.size(); ++link) {
        const bool is_ring = std::ranges::find(ring_links, link) != ring_links.end();
        if (const auto& text = node->ring_address[link]; !is_ring && !text.empty()) {
            if (const auto address = net::resolve(text, conf.totem.ip_version)) {
                addresses.push_back(*address);
            }
        }
    }
    return addresses;
}

}  // namespace

std::string stored_cib(const std::string& root) {
    const char* const given = std::getenv("CIB_file");
    return text_of(given != nullptr ? fs::path(given)
                                    : fs::path(root) / "var/lib/pacemaker/cib/cib.xml");
}

network_users find_network_users(const corosync::corosync_conf& conf,
                                 const std::vector<unsigned>& ring_links, const std::string& root) {
    network_users found;
    const auto used = addresses_on_network(conf, ring_links);
    for (const auto& each : net::netlink().addresses()) {
        if (std::ranges::find(used, each.address) != used.end()) {
            found.networks.push_back(net::network_of(each.address, each.prefix_bits));
        }
    }
    const fs::path top(root);
    // The kernel's DLM: a directory for each lockspace, and the protocol in configfs (0: TCP, 1:
    // SCTP; fs/dlm/config.c).
    found.dlm_lockspaces = names_in(top / "sys/kernel/dlm", "");
    found.dlm_uses_sctp = text_of(top / "sys/kernel/config/dlm/cluster/protocol").starts_with('1');
    found.drbd_devices = names_in(top / "sys/block", "drbd");
    const auto cib = stored_cib(root);
    found.has_remote_nodes = cib.find("type=\"remote\"") != std::string::npos ||
                             cib.find("name=\"remote-node\"") != std::string::npos;
    return found;
}

}  // namespace diskhb::cli
