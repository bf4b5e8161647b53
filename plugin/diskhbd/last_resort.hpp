// SPDX-License-Identifier: BSD-3-Clause
// Without a route, as when an interface is taken down, knet's packets fail before the tap can copy
// them. So they get a route behind all others, into a ring's interface, which drops them.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/firewall/wish.hpp"

namespace diskhb::diskhbd {

// `ring_index`: the interface of any ring.
firewall::kernel_wish last_resort(const ringd::daemon_config& config, int ring_index);

}  // namespace diskhb::diskhbd
