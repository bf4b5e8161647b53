// SPDX-License-Identifier: BSD-3-Clause
// The one owner of the routes and rules with carried_protocol, and of the table inet diskhb_peers.
// The parts of diskhbd say what they want. This sets it, restores what another program deletes,
// removes what is no longer wanted, and lets detours expire if diskhbd freezes. Main thread only.
#pragma once

#include <cerrno>

#include "plugin/config/ring_config.hpp"
#include "plugin/firewall/table_keeper.hpp"
#include "plugin/firewall/wish.hpp"
#include "plugin/net/kernel_news.hpp"

namespace diskhb::traffic {

class reconciler {
  public:
    // No two use the same routing table. Where two divert the same packet, the first one gets it.
    enum class owner { peers, relay, routes, last_resort };

    // The error if a route of `peers` is set, but the kernel uses another one.
    static constexpr int bypassed = EXDEV;

    // The arguments must outlive this object.
    reconciler(const ringd::daemon_config& config, net::netlink& kernel);

    // Removes all routes and rules that any diskhbd has set in this network namespace.
    void clear();
    // Replaces the owner's wish. The kernel has its routes and rules when this returns.
    void want(owner who, firewall::kernel_wish wish);
    // Something of this owner may be gone: the next want() or step() restores it.
    void doubt(owner who) { accounts_[who].due_at = 0; }
    // While this number stays the same, the kernel still has all interfaces, addresses, routes and
    // rules that it had, so nobody need look.
    std::uint64_t changes() const noexcept { return changes_; }
    // Changes that number, since requests may have been lost.
    void doubt_all() noexcept { ++changes_; }
    // Call every 100 ms.
    void step();

    // Why a wanted route or a rule for its table could not be set, as an errno value; otherwise 0.
    // While netlink stalls, a route keeps its former result, and a new one has ETIMEDOUT.
    int error_of(const net::ip_prefix& destination, std::uint32_t table_id = 0) const;
    // Why the table of nftables could not be made when that was last tried; usually empty.
    std::string table_error() const;

  private:
    struct account {
        firewall::kernel_wish wish;
        std::map<std::pair<std::uint32_t, net::ip_prefix>, int> results;  // by table and prefix
        std::uint64_t due_at = 0;   // the step of the next restoration
        std::uint64_t changes = 0;  // changes() at the last one
    };

    bool is_due(const account& kept) const noexcept;
    void apply(owner who, firewall::kernel_wish wish);
    void settle(account& kept, firewall::kernel_wish wish);
    int carry_out(const firewall::kernel_step& step);
    int result_of(const net::prefix_route& route, int error, int rule_error, const account& kept);
    void keep_table();
    void release_waiting_packets(const std::string& port);

    const ringd::daemon_config& config_;
    net::netlink& kernel_;
    net::kernel_news news_;
    std::uint64_t changes_ = 1;
    std::map<owner, account> accounts_;
    firewall::kernel_wish detours_;  // the members that expire, of all owners
    account ways_;                   // for the diversions of all owners
    firewall::table_keeper table_{"diskhb_peers"};
    std::set<std::string> guarded_;                     // interfaces that may have our routes
    std::map<std::string, std::uint64_t> switched_at_;  // the step of its diversion, by port
    std::uint64_t steps_ = 0;
};

}  // namespace diskhb::traffic
