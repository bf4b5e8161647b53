// SPDX-License-Identifier: BSD-3-Clause
// Connects to the peer of a channel over one path, retrying until it succeeds. Runs on the thread
// of the channel_host.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "channel/greeting.hpp"

namespace diskhb::channels {

class connector : public std::enable_shared_from_this<connector> {
  public:
    struct options {
        tcp::endpoint to;
        boost::asio::ip::address from;
        // Timeout for each attempt, and interval between the starts of two attempts.
        std::chrono::nanoseconds timeout;
        std::function<hello()> our_hello;
        // Called when the peer has sent its hello. Takes over the socket, or returns false to
        // reject the peer.
        std::function<bool(tcp::socket& socket, const hello& theirs)> connected;
    };
    connector(boost::asio::io_context& context, options what);

    // Starts connecting. Does nothing if a connection attempt is already under way.
    void start();
    void stop();

  private:
    void attempt();
    void on_connected(const boost::system::error_code& error);
    void try_again();

    options options_;
    boost::asio::io_context& context_;
    boost::asio::steady_timer next_attempt_;
    boost::asio::steady_timer deadline_;
    std::optional<tcp::socket> socket_;
    bool is_working_ = false;
    bool is_stopped_ = false;
};

}  // namespace diskhb::channels
