// SPDX-License-Identifier: BSD-3-Clause
// TUN interfaces (linux/if_tun.h, Documentation/networking/tuntap.rst). Called at startup and from
// the main loop.
#pragma once

#include <string>

#include "base/owned_fd.hpp"
#include "diskhb/error.hpp"

namespace diskhb::ringd {

enum class tun_layer { ip, ethernet };

// Creates the interface, or attaches to one left by an earlier run. A persistent interface keeps
// its addresses and routes when the daemon exits, so Corosync's sockets do not notice a restart; a
// non-persistent one disappears with the descriptor, however the daemon exits. The descriptor is
// non-blocking. Throws setup_error: exit_in_use if another process holds the interface or it is not
// a plain TUN, exit_permission, exit_failed.
owned_fd open_tun(const std::string& interface, bool persistent = true,
                  tun_layer layer = tun_layer::ip);
// Detaches from the interface. The descriptor stays valid for threads that still use it.
void release_tun(const owned_fd& fd) noexcept;

}  // namespace diskhb::ringd
