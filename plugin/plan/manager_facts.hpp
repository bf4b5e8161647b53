// SPDX-License-Identifier: BSD-3-Clause
// The interfaces on which a lost carrier ends services. Plain values.
#pragma once

#include <string>
#include <vector>

namespace diskhb::plan {

// Why an interface loses an address or a route that a service needs.
enum class address_loss {
    lease,
    host_prefix,  // systemd-networkd leaves such a virtual IP without a route
    unpromoted,   // the kernel removes a virtual IP when systemd-networkd removes the first address
    // By NetworkManager.
    until_unit,  // diskhb-attributes will keep them
    told_so,
    without_pacemaker,
    frees_routes,
    moves_address,
    ends_service,
};

struct fleeting_interface {
    std::string name;
    address_loss loss = address_loss::lease;
};

struct manager_facts {
    std::vector<fleeting_interface> fleeting{};
    std::string watchers{};  // a sentence, if resources fail without a carrier
};

}  // namespace diskhb::plan
