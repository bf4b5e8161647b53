// SPDX-License-Identifier: BSD-3-Clause
// Finds the servers of the network storage that this host uses. It needs no privilege, and touches
// no file system or session that could hang. Thread-safe.
#pragma once

#include <set>
#include <vector>

#include "plugin/net/ip_address.hpp"
#include "plugin/net/mount_table.hpp"

namespace diskhb::net {

struct storage_use {
    ip_address server;
    std::optional<ip_address> source{};  // of a connection
    int bound_index = 0;                 // the interface to which that is bound
    auto operator<=>(const storage_use&) const = default;
};

// By TCP connections to the ports of NFS, SMB, Ceph, GlusterFS, iSCSI, NVMe/TCP and NBD, and by
// mounts. Unset if the kernel does not list its sockets.
std::optional<std::set<storage_use>> read_storage_uses();

// `nfs_servers` is the text of /proc/net/nfsfs/servers, which also has the mounts that a sandbox
// hides.
std::set<ip_address> mounted_servers(const std::vector<mount_facts>& mounts,
                                     const std::string& nfs_servers);

}  // namespace diskhb::net
