// SPDX-License-Identifier: BSD-3-Clause
// Whether the host's network manager removes the addresses of an interface that loses its carrier.
// Reads only files that all users can read, so root and diskhbd find the same. Thread-safe.
#pragma once

#include <optional>
#include <string>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

enum class manager_kind { network_manager, networkd };

struct address_remover {
    manager_kind kind = manager_kind::network_manager;
    std::string network_file;  // of systemd-networkd, without its folder
};

// Unset if the addresses stay. Only tests give a `root`.
std::optional<address_remover> address_remover_of(const link_info& link,
                                                  const std::string& root = "");

}  // namespace diskhb::net
