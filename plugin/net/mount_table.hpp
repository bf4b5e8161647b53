// SPDX-License-Identifier: BSD-3-Clause
// Reads the kernel's tables of mounts. It touches no file system that could hang. Thread-safe.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace diskhb::net {

struct mount_facts {
    std::string source;
    std::string folder;
    std::string type;
    dev_t device = 0;     // only from mountinfo
    std::string servers;  // the option addr of NFS and SMB, or mon_addr of Ceph
};

// `table` may also be /proc/self/mountinfo or /proc/swaps. Empty if it cannot be read.
std::vector<mount_facts> read_mounts(const std::string& table = "/proc/self/mounts");

}  // namespace diskhb::net
