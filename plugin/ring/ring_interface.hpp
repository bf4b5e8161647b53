// SPDX-License-Identifier: BSD-3-Clause
// The network interface of one ring on the host: a persistent TUN with our address, a host route to
// each peer, a guard route behind each host route, and a queue discipline that drops packets when
// it is full. The interface is set up once, then checked and repaired regularly, because other
// software may change interfaces. Does not take over addresses in another network of the host:
// reports them, and carries no traffic for them until the conflict is resolved. Main thread only;
// other threads use the descriptor, see fd().
//
// Why guard routes: when the link is down but still has its address, packets for the peers would
// take the default route. An unreachable route with the worst metric catches them, and knet gets
// EHOSTUNREACH (libknet, transport_udp.c). Why pfifo: without a queue discipline, a send to a full
// TUN fails with ENOBUFS. knet's threads then retry forever, which stops all links. The interface
// and the guard routes remain when the daemon exits.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "plugin/config/ring_config.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/ring/tun_device.hpp"

namespace diskhb::ringd {

// The result of a check: what was found and what was repaired; one line each.
struct interface_report {
    bool is_known = true;  // false: the kernel did not answer, so only `repairs` is valid
    bool up = false;
    std::string qdisc;
    std::vector<std::string> repairs;
    std::vector<std::string> errors;
};

class ring_interface {
  public:
    // `config` and `kernel` must outlive this object. Throws setup_error.
    ring_interface(const ring_config& config, net::netlink& kernel);

    // The descriptor's number never changes: if the interface vanishes and is recreated, the new
    // device replaces the old one behind the same descriptor in one step, even while threads use
    // it.
    int fd() const noexcept { return fd_.get(); }
    int index() const noexcept { return index_; }

    // Repairs the interface. If an administrator has taken the interface down, leaves it down, and
    // repairs only the guard routes and the queue discipline.
    interface_report check();

    // Detaches from the TUN permanently: fd() stays valid, but no longer refers to the TUN. A
    // thread that hangs in device I/O keeps the process's descriptors open. If one of them still
    // referred to the TUN, the next diskhbd could not use the interface.
    void release() noexcept;

  private:
    interface_report repair();
    void set_up();
    void replace_device();
    void remove_addresses(const std::function<bool(const net::ip_address&)>& has_to_go);
    void withdraw();
    void check_queue(interface_report& report);
    void check_addresses(interface_report& report);
    void check_guards(interface_report& report);
    void find_conflicts();
    [[noreturn]] void fail(const std::string& what, int error) const;

    const ring_config& config_;
    net::netlink& kernel_;
    owned_fd fd_;
    int index_ = 0;
    std::string own_conflict_;                            // see own_conflict(); usually empty
    std::map<std::uint32_t, std::string> peer_conflict_;  // by node id; see peer_conflict()
};

// Removes routes left by an earlier configuration: those to addresses on no configured ring, and
// those over an interface that is no longer the ring's. Also removes the addresses of such an
// interface. Assumes one daemon per network namespace.
void remove_stale_routes(const daemon_config& config, net::netlink& kernel);

}  // namespace diskhb::ringd
