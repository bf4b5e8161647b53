// SPDX-License-Identifier: BSD-3-Clause
// Whether the host's network manager removes the addresses of an interface that loses its carrier.
// Reads only files that all users can read, so root and diskhbd find the same. Thread-safe.
#pragma once

#include <optional>
#include <string>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

// diskhb-attributes holds it. Nothing here counts it, since only that unit knows whether it is in
// force.
inline constexpr const char* network_manager_drop_in = "/run/NetworkManager/conf.d/99-diskhb.conf";

enum class manager_kind { network_manager, networkd };

struct address_remover {
    manager_kind kind = manager_kind::network_manager;
    bool is_told_so = false;  // the owner has given NetworkManager ignore-carrier=no there
    // systemd-networkd removes only those of its own files. But unless the kernel promotes
    // secondary addresses, they go with the primary one.
    bool spares_virtual_ips = false;
};

// Unset if the addresses stay. Only tests give a `root`.
std::optional<address_remover> address_remover_of(const link_info& link,
                                                  const std::string& root = "");

}  // namespace diskhb::net
