// SPDX-License-Identifier: BSD-3-Clause
// TUN interfaces (linux/if_tun.h, Documentation/networking/tuntap.rst). Called at startup and from
// the main loop.
#pragma once

#include <array>
#include <string>

#include "base/owned_fd.hpp"
#include "diskhb/error.hpp"
#include "plugin/net/offload.hpp"

namespace diskhb::ringd {

// The last two have a net::offload_header before each packet or frame.
enum class tun_layer { ip, offloaded_ip, offloaded_ethernet };

// Creates the interface, or attaches to one left by an earlier run. A persistent interface keeps
// its addresses and routes when the daemon exits, so Corosync's sockets do not notice a restart; a
// non-persistent one disappears with the descriptor, however the daemon exits. The descriptor is
// non-blocking. Throws setup_error: exit_in_use if another process holds the interface or it is not
// a plain TUN, exit_permission, exit_failed.
owned_fd open_tun(const std::string& interface, bool persistent = true,
                  tun_layer layer = tun_layer::ip);
// Detaches from the interface. The descriptor stays valid for threads that still use it.
void release_tun(const owned_fd& fd) noexcept;
// Writes the header and the parts as one packet, also to a packet socket with PACKET_VNET_HDR.
// Returns whether the kernel took it.
bool write_offloaded(const owned_fd& fd, const net::offload_header& offloads,
                     const std::array<std::span<const std::byte>, 3>& parts) noexcept;

}  // namespace diskhb::ringd
