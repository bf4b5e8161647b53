// SPDX-License-Identifier: BSD-3-Clause
// What the standby of version 0.6.0 has left in the CIB, and when it may go. Pure functions. Each
// returns an XPath to delete, or nothing. One request tests the value and deletes it, so what an
// administrator has written meanwhile is safe.
#pragma once

#include <cstdint>
#include <optional>

#include "plugin/pacemaker/cib/xml.hpp"

namespace diskhb::pacemaker {

// Only that of this node, since a node of 0.6.0 still needs its own. Without `has_network`, it
// stays while another member can run the services, which would otherwise come back here.
std::optional<std::string> leftover_standby(const xml_node& cib, std::uint32_t own_id,
                                            bool has_network);

// The property transition-delay. It stays while a node of 0.6.0 may ask for a fencing.
std::optional<std::string> leftover_delay(const xml_node& cib);

}  // namespace diskhb::pacemaker
