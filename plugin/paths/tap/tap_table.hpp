// SPDX-License-Identifier: BSD-3-Clause
// The nftables table inet diskhb_tap, whose rules show knet's packets to a packet_log. They give no
// verdict on those packets, and do nothing without a reader. No I/O.
#pragma once

#include <set>

#include "plugin/firewall/table_keeper.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::ringd {

// `own`: this node's address and knet's port on each network link. Receipts go to `receipt_port`.
nft_table tap_table(const std::set<std::pair<net::ip_address, std::uint16_t>>& own,
                    std::uint16_t receipt_port, std::uint16_t group);

}  // namespace diskhb::ringd
