// SPDX-License-Identifier: BSD-3-Clause
// Keeps the nftables table inet diskhb_tap, whose rules show knet's packets to a packet_log. They
// give no verdict on those packets, and do nothing without a reader. A thread talks to the kernel,
// so no call waits. Thread-safe.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::ringd {

// `own`: this node's address and knet's port on each network link. Receipts go to `receipt_port`.
std::vector<std::string> tap_rules(const std::set<std::pair<net::ip_address, std::uint16_t>>& own,
                                   std::uint16_t receipt_port, std::uint16_t group);

class tap_table {
  public:
    struct state {
        bool was_made = false;  // at the last attempt
        std::string error;
    };

    tap_table();
    ~tap_table();  // does not wait, and leaves the table
    tap_table(const tap_table&) = delete;
    tap_table& operator=(const tap_table&) = delete;

    // Makes these rules, and again after a firewall has flushed them. None: removes the table.
    void keep(std::vector<std::string> rules);
    state latest() const;
    // Rises before the rules are made: packets may have passed unseen. Takes no lock.
    unsigned attempts() const noexcept;

  private:
    class keeper;
    std::shared_ptr<keeper> keeper_;
};

}  // namespace diskhb::ringd
