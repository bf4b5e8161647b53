// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/storage_use.hpp"

#include <linux/inet_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <iterator>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/net/bound_sockets.hpp"

namespace diskhb::net {
namespace {

// SMB twice, NFS, iSCSI, Ceph's monitors twice, NVMe/TCP, NBD and glusterd. A client of Ceph or
// GlusterFS stays connected to these. Port 0 finds the listening sockets.
constexpr std::array<std::uint16_t, 10> storage_ports{139,  445,  2049,  3260,  3300,
                                                      6789, 4420, 10809, 24007, 0};

// The kernel runs it on each socket, and accepts those for which it jumps exactly to the end.
std::vector<inet_diag_bc_op> storage_port_filter() {
    constexpr std::uint8_t op_bytes = sizeof(inet_diag_bc_op);
    std::vector<inet_diag_bc_op> code;
    auto left_bytes = static_cast<std::uint16_t>((3 * storage_ports.size() + 1) * op_bytes);
    for (const std::uint16_t port : storage_ports) {
        code.push_back({INET_DIAG_BC_D_EQ, 2 * op_bytes, 3 * op_bytes});
        code.push_back({0, 0, port});
        left_bytes -= 2 * op_bytes;
        code.push_back({INET_DIAG_BC_JMP, op_bytes, left_bytes});
        left_bytes -= op_bytes;
    }
    code.push_back({INET_DIAG_BC_JMP, op_bytes, 2 * op_bytes});
    return code;
}

int dump_storage_sockets(std::uint8_t family, std::vector<inet_diag_msg>& found) {
    // A client that has lost its server is about to connect again.
    constexpr std::uint32_t states =
        1U << TCP_ESTABLISHED | 1U << TCP_SYN_SENT | 1U << TCP_CLOSE_WAIT | 1U << TCP_LISTEN;
    const auto filter = storage_port_filter();
    return dump_sockets({family, IPPROTO_TCP, 0, 0, states, {}}, found,
                        std::as_bytes(std::span(filter)));
}

// A socket of IPv6 can have a connection of IPv4.
ip_address socket_address(std::uint8_t family, std::span<const std::uint32_t, 4> words) {
    const bool is_mapped =
        family == AF_INET6 && words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
    return address_at(std::as_bytes(words), is_mapped ? 12 : 0,
                      family == AF_INET || is_mapped ? ip_family::v4 : ip_family::v6);
}

// "10.0.0.1", "10.0.0.1:6789", "fe80::1%eth0" or "[fd00::1]:6789", or a list of them.
void add_servers_in(std::string list, std::set<ip_address>& found) {
    std::ranges::replace(list, '/', ' ');
    std::ranges::replace(list, ',', ' ');
    std::istringstream words(list);
    for (std::string word; words >> word;) {
        word.erase(0, word.starts_with('[') ? 1 : 0);
        word.resize(std::min(word.size(), word.find_first_of("]%")));
        if (const auto address = parse_ip_address(word)) {
            found.insert(*address);
        } else if (const auto before_port = parse_ip_address(word.substr(0, word.find(':')))) {
            found.insert(*before_port);
        }
    }
}

void add_mounted_servers(const mount_facts& mount, std::set<ip_address>& found) {
    const std::string& type = mount.type;
    if (type == "ceph") {
        add_servers_in(mount.source.substr(0, mount.source.find(":/")), found);
    }
    if (type.starts_with("nfs") || type == "cifs" || type == "smb3" || type == "ceph") {
        add_servers_in(mount.servers, found);
    }
}

// Of the family `none` if the text is no address.
ip_address address_in_hex(const std::string& text) try {
    std::vector<std::uint8_t> bytes;
    boost::algorithm::unhex(text, std::back_inserter(bytes));
    return make_ip_address(bytes);
} catch (const boost::algorithm::hex_decode_error&) {
    return {};
}

}  // namespace

std::set<ip_address> mounted_servers(const std::vector<mount_facts>& mounts,
                                     const std::string& nfs_servers) {
    std::set<ip_address> found;
    for (const mount_facts& each : mounts) {
        add_mounted_servers(each, found);
    }
    std::istringstream lines(nfs_servers);
    for (std::string version, address, rest;
         lines >> version >> address && std::getline(lines, rest);) {
        found.insert(address_in_hex(address));
    }
    found.erase(ip_address());
    return found;
}

std::optional<std::set<storage_use>> read_storage_uses() {
    std::vector<inet_diag_msg> sockets;
    if (dump_storage_sockets(AF_INET, sockets) != 0 ||
        dump_storage_sockets(AF_INET6, sockets) != 0) {
        return std::nullopt;
    }
    std::set<std::uint16_t> listening;
    for (const inet_diag_msg& each : sockets) {
        if (each.idiag_state == TCP_LISTEN) {
            listening.insert(each.id.idiag_sport);
        }
    }
    std::set<storage_use> found;
    for (const inet_diag_msg& each : sockets) {
        // A client of this host may come from any port.
        if (!listening.contains(each.id.idiag_sport)) {
            found.insert({socket_address(each.idiag_family, each.id.idiag_dst),
                          socket_address(each.idiag_family, each.id.idiag_src),
                          static_cast<int>(each.id.idiag_if)});
        }
    }
    for (const ip_address& server :
         mounted_servers(read_mounts(), content_of("/proc/net/nfsfs/servers"))) {
        found.insert({server});
    }
    return found;
}

}  // namespace diskhb::net
