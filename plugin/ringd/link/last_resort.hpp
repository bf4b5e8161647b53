// SPDX-License-Identifier: BSD-3-Clause
// Without a route, as when an interface is taken down, knet's packets fail before the tap can copy
// them. So they get a route behind all others, into a ring's interface, which drops them.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::ringd {

// Call again and again: a network manager may delete rules. remove_all_carried() takes it back.
void keep_last_resort(const daemon_config& config, net::netlink& kernel);

}  // namespace diskhb::ringd
