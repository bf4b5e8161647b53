// SPDX-License-Identifier: BSD-3-Clause
// What this node can tell about its own networks without another node: their carrier, and whether
// their gateways answer. Main thread only.
#pragma once

#include <map>

#include "base/owned_fd.hpp"
#include "plugin/net/gateway_probe.hpp"
#include "plugin/net/ports.hpp"
#include "plugin/rules/path_view.hpp"

namespace diskhb::ringd {

class port_watch {
  public:
    // The references must outlive the watch. `had_gateway`: one has answered an earlier diskhbd.
    port_watch(boost::asio::io_context& loop, net::netlink& kernel, bool had_gateway);

    // Call every 100 ms, with this node's addresses on Corosync's networks.
    port_state step(const std::set<net::ip_address>& own);

  private:
    struct gateway {
        net::ip_address address;
        std::string interface;
        std::shared_ptr<net::gateway_probe> probe;
    };

    bool has_news();
    void find_gateway(const net::host_ports& ports, const net::ip_address& own);
    void probe();

    boost::asio::io_context& loop_;
    net::netlink& kernel_;
    owned_fd events_;
    std::set<net::ip_address> own_;
    std::map<net::ip_address, gateway> gateways_;  // by our address; kept if the route goes
    unsigned steps_ = 0;
    bool is_current_ = false;
    bool has_carrier_ = true;
    bool had_gateway_;
    bool has_answered_ = false;
    unsigned missed_ = 0;
};

}  // namespace diskhb::ringd
