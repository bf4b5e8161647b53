// SPDX-License-Identifier: BSD-3-Clause
// The control socket: a unix stream socket that answers each request line with one reply line. The
// server does not interpret these lines. Runs on the io_context's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "diskhb/error.hpp"

namespace diskhb::daemon {

class control_server {
  public:
    // Sends the reply. Call it once for each request, immediately or later, on any thread. Without
    // a call, the connection is closed when the last copy has gone.
    struct answer_function : std::function<void(std::string reply)> {
        using std::function<void(std::string reply)>::function;

        // Whether the client is still there. Call on the io_context's thread.
        std::function<bool()> is_awaited = [] { return true; };
    };
    using request_handler = std::function<void(const std::string& line, answer_function answer)>;

    // Beyond this limit, a connection replaces the one that has been idle longest; if none is idle,
    // it gets an error and is closed. Connections that have been idle for a minute are closed.
    static constexpr std::size_t connections_max = 32;

    // Creates the socket with mode 0660, and its directory if that is missing. Replaces a stale
    // socket. Throws setup_error(exit_in_use) if another process is listening on it (the error
    // names `program`), or if the path is not a socket.
    control_server(boost::asio::io_context& context, const char* program, std::string path,
                   request_handler handler);
    ~control_server();  // removes the socket
    control_server(const control_server&) = delete;
    control_server& operator=(const control_server&) = delete;

  private:
    class session;
    void accept();
    bool make_room();

    std::string path_;
    request_handler handler_;
    boost::asio::local::stream_protocol::acceptor acceptor_;
    std::vector<std::weak_ptr<session>> sessions_;
};

}  // namespace diskhb::daemon
