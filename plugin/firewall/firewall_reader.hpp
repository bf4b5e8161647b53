// SPDX-License-Identifier: BSD-3-Clause
// Reads the rules of this host's firewall. Thread-safe.
#pragma once

#include "plugin/firewall/firewall.hpp"

namespace diskhb::firewall {

// Runs nft(8) and iptables-save(8), for at most 4 s.
daemon::firewall read_firewall();

}  // namespace diskhb::firewall
