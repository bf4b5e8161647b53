// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/network_users.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/net/mount_table.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/status/facts/dlm.hpp"
#include "plugin/volume/path_silence.hpp"

namespace diskhb::cli {
namespace {

namespace fs = std::filesystem;

std::vector<std::string> names_in(const fs::path& folder, const std::string& beginning) {
    std::vector<std::string> names;
    for (const auto& entry : entries_of(folder, beginning)) {
        names.push_back(entry.filename());
    }
    return names;
}

// Sets on_cluster_network of all paths. The interface matters for targets behind a router.
void locate_targets(status::network_users& users, const std::vector<net::ip_address>& own) {
    net::netlink kernel;
    auto links = kernel.addresses();
    std::erase_if(links,
                  [&](const auto& each) { return !std::ranges::contains(own, each.address); });
    const auto locate = [&](const std::string& text) {
        const auto address = net::resolve(text, net::ip_preference::v4_first);
        if (!address || links.empty()) {
            return answer::unknown;
        }
        net::way_to way;
        const bool has_route = kernel.find_way(*address, way) == 0;
        const auto leads_there = [&](const auto& link) {
            return link.interface_index == way.interface_index ||
                   net::network_of(link.address, link.prefix_bits).contains(*address);
        };
        if (std::ranges::any_of(links, leads_there)) {
            return answer::yes;
        }
        return has_route ? answer::no : answer::unknown;
    };
    for (auto* const devices : {&users.volumes, &users.fence_devices}) {
        for (auto& each : *devices) {
            for (auto& path : each.paths) {
                path.on_cluster_network = path.address.empty() ? answer::no : locate(path.address);
            }
        }
    }
}

// The file system of a file: that with the longest folder, and of these the last one.
net::mount_facts file_system_under(const std::string& file,
                                   const std::vector<net::mount_facts>& mounts) {
    std::error_code error;
    const std::string resolved = fs::weakly_canonical(file, error);
    const auto& path = error ? file : resolved;
    net::mount_facts found;
    for (const auto& each : mounts) {
        if ((each.folder == "/" || path.starts_with(each.folder + "/")) &&
            each.folder.size() >= found.folder.size()) {
            found = each;
        }
    }
    return found;
}

// Follows a volume down through loop devices and file systems.
std::vector<status::network_target> targets_under(std::string volume,
                                                  const std::vector<net::mount_facts>& mounts) {
    constexpr int layers_max = 8;
    std::vector<status::network_target> targets;
    for (int layer = 0; layer < layers_max && volume.starts_with('/') && targets.empty(); ++layer) {
        if (const auto number = device_number(volume); !number.empty()) {
            for (const auto& path : path_silences(number)) {
                targets.push_back({path.transport, path.transport == "NVMe/fc" ? "" : path.target});
            }
            const auto file =
                content_of(fmt::format("/sys/dev/block/{}/loop/backing_file", number));
            volume = file.substr(0, file.find('\n'));
        } else if (const auto under = file_system_under(volume, mounts); under.servers.empty()) {
            volume = under.source;
        } else {
            targets.push_back({under.type, under.servers});
        }
    }
    return targets;
}

// Fence agents take the address of their device as `ip` or `ipaddr`. A URL there may hold a secret.
std::vector<status::network_device> fence_devices_in(const pacemaker::xml_node& cib) {
    std::vector<status::network_device> devices;
    for (const auto& each : cib.all("//primitive[@class='stonith'][*]")) {
        auto& found = devices.emplace_back();
        found.name = each["id"];
        for (const auto& address : each.values(".//nvpair[@name='ip' or @name='ipaddr']/@value")) {
            if (address.find_first_of("/@?=") == std::string::npos) {
                found.paths.push_back({each["type"], address});
            }
        }
    }
    return devices;
}

// The addresses in statements like "address 10.1.0.1:7789;" and "address ipv6 [fd00::1]:7789;"
// (drbd.conf(5)).
std::set<net::ip_address> drbd_addresses() {
    auto text = content_of("/etc/drbd.conf");
    for (const auto& name : names_in("/etc/drbd.d", "")) {
        text += name.ends_with(".res") ? "\n" + content_of("/etc/drbd.d/" + name) : "";
    }
    std::ranges::replace_if(text, [](char c) { return c == ';' || c == '{' || c == '}'; }, ' ');
    std::set<net::ip_address> addresses;
    std::istringstream lines(text);
    bool is_expected = false;
    for (std::string line; std::getline(lines, line);) {
        std::istringstream fields(line.substr(0, line.find('#')));
        for (std::string word; fields >> word;) {
            auto host = word.substr(0, word.rfind(word.starts_with('[') ? ']' : ':'));
            host.erase(0, host.starts_with('[') ? 1 : 0);
            if (const auto address = net::parse_ip_address(host); address && is_expected) {
                addresses.insert(*address);
            }
            is_expected = word == "address" || (is_expected && word.starts_with("ipv"));
        }
    }
    return addresses;
}

bool works(const control::peer_path_status& path) {
    return path.network_answers || path.way == "ring";
}

// A node that is down says nothing about `peers`.
bool is_alive(const control::ring_daemon_status& status, std::uint32_t node_id) {
    return std::ranges::any_of(status.rings, [&](const auto& ring) {
        const auto node = std::ranges::find(ring.peers, node_id, &control::ring_peer_status::node);
        return node != ring.peers.end() && node->state == "alive";
    });
}

// Judges by what diskhbd carries now, which may differ from its configuration file.
void sort_drbd_addresses(const control::ring_daemon_status& status, status::network_users& users) {
    std::set<std::optional<net::ip_address>> covered;
    std::set<std::optional<net::ip_address>> silent;
    for (const auto& path : status.peers->paths) {
        if (path.found.value_or(false) && path.obstacle) {
            continue;
        }
        covered.insert(net::parse_ip_address(path.source));
        (works(path) || !is_alive(status, path.node) ? covered : silent)
            .insert(net::parse_ip_address(path.address));
    }
    for (const auto& ring : status.rings) {
        covered.insert(net::parse_ip_address(ring.address));
        for (const auto& node : ring.peers) {
            covered.insert(net::parse_ip_address(node.address));
        }
    }
    for (const auto& address : drbd_addresses()) {
        auto& list = silent.contains(address)    ? users.drbd_addresses_silent
                     : covered.contains(address) ? users.drbd_addresses_covered
                                                 : users.drbd_addresses_uncovered;
        list.push_back(net::to_string(address));
    }
}

void find_dlm(const corosync::corosync_conf& conf, const pacemaker::xml_node& cib,
              status::network_users& users) {
    const auto [configured, running] = status::read_dlm_protocols(conf.path);
    const bool is_running = running != control::dlm_protocol::unknown;
    users.dlm_lockspaces = names_in("/sys/kernel/dlm", "");
    users.has_dlm_resource = cib.has("//*[@type='controld']");
    users.has_dlm = is_running || users.has_dlm_resource;
    users.dlm_uses_sctp = (is_running ? running : configured) == control::dlm_protocol::sctp;
}

const char* cib_path() {
    const char* const given = std::getenv("CIB_file");
    return given != nullptr ? given : "/var/lib/pacemaker/cib/cib.xml";
}

}  // namespace

bool do_peers_work(const corosync::corosync_conf& conf, const control::ring_daemon_status& status) {
    std::vector<unsigned> ring_links;
    std::ranges::transform(status.rings, std::back_inserter(ring_links),
                           &control::ring_status::link);
    const auto networks = corosync::network_links(conf, ring_links);
    if (!status.peers || networks.empty()) {
        return false;
    }
    for (const auto& ring : status.rings) {
        for (const auto& node : ring.peers) {
            const auto leads_there = [&](const control::peer_path_status& path) {
                return path.node == node.node && path.link == networks.front() && works(path);
            };
            if (node.state == "alive" && std::ranges::none_of(status.peers->paths, leads_there)) {
                return false;
            }
        }
    }
    return true;
}

std::string stored_cib() { return content_of(cib_path()); }

status::network_users find_network_users(const corosync::corosync_conf& conf,
                                         const host_config& config,
                                         const std::optional<control::ring_daemon_status>& status) {
    const auto& rings = config.rings;
    status::network_users found;
    const auto mounts = net::read_mounts();
    for (const auto& ring : rings) {
        for (const auto& volumes : {ring.written, ring.received}) {
            for (const auto& volume : volumes) {
                found.volumes.push_back({volume, targets_under(volume, mounts)});
            }
        }
    }
    for (const auto& each : mounts) {
        if (each.type == "gfs2") {
            found.gfs2_mounts.push_back(each.folder);
        }
    }
    found.drbd_devices = names_in("/sys/block", "drbd");
    found.has_peers =
        (config.has_peers() || !config.names_peers()) && status && do_peers_work(conf, *status);
    if (found.has_peers && !found.drbd_devices.empty()) {
        sort_drbd_addresses(*status, found);
    }
    const auto cib_text = stored_cib();
    const pacemaker::xml_node cib(cib_text);
    found.is_cib_closed = cib_text.empty() && access(cib_path(), R_OK) != 0 && errno == EACCES;
    find_dlm(conf, cib, found);
    found.fence_devices = fence_devices_in(cib);
    locate_targets(found, addresses_on_network(conf, config.links()));
    found.has_remote_nodes = cib.has("//*[@type='remote' or @name='remote-node']");
    return found;
}

}  // namespace diskhb::cli
