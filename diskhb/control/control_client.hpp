// SPDX-License-Identifier: BSD-3-Clause
// Sends requests to a running daemon over its control socket, one line of JSON each way
// (diskhbd(8), diskhb-quorumd(8), "CONTROL SOCKET"). Not thread-safe.
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "diskhb/copy.hpp"
#include "diskhb/error.hpp"

namespace diskhb::control {

class connection_error : public setup_error {
  public:
    connection_error(int exit_code, const std::string& message, const char* reason)
        : setup_error(exit_code, message), reason_(reason) {}
    // Without the daemon, the path and the remedy.
    const char* reason() const noexcept { return reason_.what(); }

  private:
    std::runtime_error reason_;  // unlike a string, its copy cannot throw
};

class control_client {
  public:
    // Throws connection_error: exit_no_daemon if the connection fails, exit_permission if it is
    // denied, exit_usage if the path is too long. `daemon`: name of the daemon for error messages.
    explicit control_client(const std::string& path, std::string daemon = "diskhbd");
    ~control_client();
    control_client(const control_client&) = delete;
    control_client& operator=(const control_client&) = delete;

    // Returns the reply, in which "ok" is true or false. Throws setup_error(exit_no_daemon) if no
    // valid reply arrives in time.
    nlohmann::ordered_json ask(const nlohmann::ordered_json& request,
                               std::chrono::milliseconds timeout);
    // Like ask(), but if "ok" is false, throws a setup_error with the error text and exit code from
    // the reply.
    nlohmann::ordered_json demand(const nlohmann::ordered_json& request,
                                  std::chrono::milliseconds timeout);
    // Returns the reply, or throws like demand().
    nlohmann::ordered_json accepted(nlohmann::ordered_json reply) const;

    // For a caller with an event loop. None of these waits; they throw connection_error.
    int fd() const noexcept { return socket_; }
    void send_line(const std::string& line);
    // The next reply without its line feed; unset until all of it has come.
    std::optional<std::string> take_line();

  private:
    std::string receive_line(std::chrono::steady_clock::time_point end);
    [[noreturn]] void fail(const std::string& reason) const;

    std::string path_;
    std::string daemon_;
    int socket_ = -1;
    std::string received_;
};

}  // namespace diskhb::control
