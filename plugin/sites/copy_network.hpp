// SPDX-License-Identifier: BSD-3-Clause
// UDP messages between the daemons of two nodes, using their addresses on Corosync's link 0
// (daemons.md, "Requests of other nodes"). Ignores messages that do not come from the address of
// the node that they name as the sender. Runs on the thread of its io_context and never blocks it.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <cstdint>
#include <functional>
#include <string>

#include "plugin/config/ring_config.hpp"
#include "plugin/sites/copy_message.hpp"

namespace diskhb::ringd {

class copy_network {
  public:
    using listener = std::function<void(const copy_message&)>;
    // `config` must outlive this object.
    copy_network(boost::asio::io_context& loop, const daemon_config& config, listener on_message);

    // Starts receiving, unless request_port is 0. Returns an error text, or an empty string.
    std::string open();
    // The message may be lost. It is not sent if the node's address is unknown or if open() has
    // failed.
    void send(std::uint32_t to, const std::string& text);

  private:
    void receive();
    bool is_from_its_node(const copy_message& message) const;

    const daemon_config& config_;
    listener on_message_;
    boost::asio::ip::udp::socket socket_;
    boost::asio::ip::udp::endpoint sender_;
    std::array<std::byte, copy_message_bytes_max + 1> received_{};
};

}  // namespace diskhb::ringd
