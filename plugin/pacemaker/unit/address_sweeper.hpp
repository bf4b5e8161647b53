// SPDX-License-Identifier: BSD-3-Clause
// Deletes the virtual IPs that IPaddr2 leaves behind (policy/stranded_address.hpp), or that only
// our drop-in has saved (policy/withheld_losses.hpp). Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include "plugin/net/netlink.hpp"
#include "plugin/pacemaker/policy/withheld_losses.hpp"
#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class address_sweeper {
  public:
    explicit address_sweeper(spdlog::logger& log) : log_(log) {}

    // Pacemaker gives an address up by a change of the CIB, which can come long before the node
    // counts as cut off. So call this at once after each change.
    void step(pacemaker_view& view);
    bool is_watching() const noexcept { return !watched_until_.empty(); }
    // Call it at each turn. See withheld_losses::step().
    void make_up(const pacemaker_view& view, const std::set<std::string>& kept, bool is_left_out);

  private:
    bool is_stranded(const net::interface_address& found);
    void settle(pacemaker_view& view, const net::interface_address& found, bool is_stranded);

    spdlog::logger& log_;
    net::netlink kernel_;
    std::map<net::ip_address, moment> watched_until_;
    withheld_losses withheld_;
};

}  // namespace diskhb::pacemaker
