// SPDX-License-Identifier: BSD-3-Clause
// A working port, while it speaks for addresses and passes their packets. It uses packet sockets
// alone, so the host becomes no router, and nothing outlives the process. Two threads read them.
// send() is for the engines' threads, and all else for the main thread.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include "base/priority_mutex.hpp"
#include "plugin/traffic/relay/next_hops.hpp"
#include "plugin/traffic/relay/relay_link.hpp"

namespace diskhb::traffic {

class lent_port {
  public:
    // `slow` runs, in order, what may wait for a driver. The references must outlive the port.
    // Throws setup_error.
    lent_port(const net::link_info& link, relay_link& ring, boost::asio::thread_pool& slow);
    lent_port(const lent_port&) = delete;
    lent_port& operator=(const lent_port&) = delete;

    // Call last, so that the destructor does not wait for the kernel.
    void close();
    int index() const noexcept { return index_; }
    const std::set<net::ip_address>& taken() const noexcept { return taken_; }
    void update(port_surroundings surroundings, std::size_t arp_limit);
    // Lets `action` change or read the claims, and then does what they ask for.
    void with_claims(const std::function<void(address_claims&)>& action);
    // A datagram of the kind `outbound`. Returns false if it is not for this port.
    bool send(std::uint32_t from, ring_datagram datagram);

  private:
    void take_addresses(const std::set<net::ip_address>& addresses);
    void on_speech(std::span<const std::byte> frame);
    void on_frame(std::span<const std::byte> bytes);
    void speak();
    void transmit(const net::mac_address& to, std::span<const std::byte> packet,
                  const net::offload_header& offloads = {}) const;

    const int index_;
    relay_link& ring_;
    boost::asio::thread_pool& slow_;
    // Two sockets, so that a flood does not crowd out the announcement of a new holder.
    owned_fd speech_;
    owned_fd data_;
    std::shared_ptr<owned_fd> groups_ = std::make_shared<owned_fd>();  // used only by slow_
    std::set<net::ip_address> taken_;

    priority_mutex lock_;  // guards the next four
    port_surroundings port_;
    speech_budget budget_;
    address_claims claims_{port_, budget_};
    next_hops hops_{port_, budget_};

    std::vector<std::byte> stray_;  // these two belong to data_reader_
    packet_sender sender_;
    ringd::tun_reader speech_reader_;
    ringd::tun_reader data_reader_;
};

}  // namespace diskhb::traffic
