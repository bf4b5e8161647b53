// SPDX-License-Identifier: BSD-3-Clause
// Sends the probes and the replies that probe_rounds orders, and gives it what arrives. Use only on
// its loop's thread.
#pragma once

#include <functional>
#include <map>

#include "plugin/sensor/probe_socket.hpp"

namespace diskhb::sensor {

class network_watch {
  public:
    // Gets the datagrams for which peer_probe::tests_firewalls(); they are not answered here.
    using firewall_listener = std::function<void(const ringd::peer_probe&)>;

    network_watch(boost::asio::io_context& loop, firewall_listener on_firewall_test);

    // Addresses that remain keep their state. `tests_size`: send large probes too.
    void set_paths(const std::vector<ringd::peer_path>& paths, std::uint16_t port, bool tests_size);
    // Takes what has arrived.
    void read();
    // Reads, answers and probes. Call every network_judge::probe_interval.
    void probe(const std::function<bool(const ringd::peer_path&)>& is_down_for_knet);
    // Leaves out candidates that have never answered.
    network_findings findings() const;
    std::uint16_t port() const noexcept { return port_; }

  private:
    void open_sockets();
    void take(const probe_datagram& datagram, std::chrono::nanoseconds waited);

    boost::asio::io_context& loop_;
    const firewall_listener on_firewall_test_;
    std::uint16_t port_ = 0;
    probe_rounds rounds_;
    std::map<net::ip_address, ringd::probe_socket> sockets_;  // by our address
    std::map<net::ip_address, std::string> socket_errors_;
};

}  // namespace diskhb::sensor
