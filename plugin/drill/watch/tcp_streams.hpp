// SPDX-License-Identifier: BSD-3-Clause
// The TCP connections of a drill, which test `peers`: one from this node to each of the other
// nodes' addresses on Corosync's networks. Their sockets are unbound, as those of most
// applications, so the kernel may choose a floating address as their source. Each sends a number
// and waits for its echo, again and again. The port is open only while the object exists. Runs on
// the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/health/group_message.hpp"

namespace diskhb::drill {

class tcp_streams {
  public:
    // Listens on peers.port, and keeps trying to connect until stop_connecting().
    tcp_streams(boost::asio::io_context& loop, const control::peers_status& peers);
    ~tcp_streams();
    tcp_streams(const tcp_streams&) = delete;
    tcp_streams& operator=(const tcp_streams&) = delete;

    // Call when the cut begins: a later connection would not show that one survives.
    void stop_connecting();
    // A pause that still lasts counts up to now.
    std::vector<tcp_book> books() const;

  private:
    class client;
    class server;
    std::vector<std::shared_ptr<client>> clients_;
    std::vector<std::shared_ptr<server>> servers_;
};

}  // namespace diskhb::drill
