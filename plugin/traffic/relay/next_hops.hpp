// SPDX-License-Identifier: BSD-3-Clause
// The MAC addresses to which a neighbour sends relayed packets. The kernel would find them too, but
// with any number of ARP packets. No I/O; not thread-safe.
#pragma once

#include "plugin/traffic/relay/address_claims.hpp"

namespace diskhb::traffic {

class next_hops {
  public:
    using time = std::chrono::nanoseconds;
    using packet_list = std::vector<std::vector<std::byte>>;

    // Both must outlive this object.
    next_hops(const port_surroundings& port, speech_budget& budget)
        : port_(port), budget_(budget) {}

    // If it is not known, this asks, and keeps the packet for hear(), unless that is empty.
    std::optional<net::mac_address> find(const net::ip_address& hop,
                                         std::span<const std::byte> packet, time now);
    // The sender of a packet, which serves until the host itself has spoken.
    void guess(const net::station& sender, time now);
    // Returns the packets that have waited for this host.
    packet_list hear(const net::station& speaker, time now);
    void step(time now);

  private:
    struct host {
        std::optional<net::mac_address> mac{};
        time ask_at{0};
        time used_at{0};
        packet_list waiting{};
    };

    host* entry_of(const net::ip_address& address, std::size_t entries_most, time now);
    void ask(const net::ip_address& address, host& whom, time now);

    const port_surroundings& port_;
    speech_budget& budget_;
    std::map<net::ip_address, host> hosts_;
};

// By the longest prefix; nullopt if there is no route.
std::optional<net::ip_address> next_hop_to(const net::ip_address& destination,
                                           const std::vector<net::prefix_route>& routes) noexcept;

}  // namespace diskhb::traffic
