// SPDX-License-Identifier: BSD-3-Clause
#include "control/control_client.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "control/daemon_status.hpp"

namespace diskhb::control {

namespace {

constexpr std::size_t reply_bytes_max = 4 << 20;

}  // namespace

control_client::control_client(const std::string& path, std::string daemon)
    : path_(path), daemon_(std::move(daemon)) {
    sockaddr_un name{};
    name.sun_family = AF_UNIX;
    if (path.size() >= sizeof name.sun_path) {
        throw connection_error(exit_usage, fmt::format("socket {}: the path is too long", path),
                               "the path is too long");
    }
    std::memcpy(name.sun_path, path.c_str(), path.size() + 1);
    socket_ = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (socket_ < 0 || connect(socket_, reinterpret_cast<sockaddr*>(&name), sizeof name) != 0) {
        const int error = errno;
        if (socket_ >= 0) {
            close(socket_);
        }
        const bool denied = error == EACCES || error == EPERM;
        throw connection_error(
            denied ? exit_permission : exit_no_daemon,
            denied ? fmt::format("{}: {}; run as root", path, std::strerror(error))
                   : fmt::format("{0} is not responding on {1}: {2}; run systemctl status {0}",
                                 daemon_, path, std::strerror(error)),
            std::strerror(error));
    }
}

control_client::~control_client() { close(socket_); }

json control_client::ask(const json& request, std::chrono::milliseconds timeout) {
    send_line(json_text(request));
    const auto line = receive_line(std::chrono::steady_clock::now() + timeout);
    auto reply = parse_json(line);
    if (!reply.is_object() || !reply.contains("ok") || !reply["ok"].is_boolean()) {
        fail("the reply did not come from " + daemon_);
    }
    return reply;
}

json control_client::demand(const json& request, std::chrono::milliseconds timeout) {
    return accepted(ask(request, timeout));
}

json control_client::accepted(json reply) const {
    reply_head head;
    read_json(reply, head);
    if (!head.ok) {
        const int code = head.exit_code.value_or(exit_failed);
        throw setup_error(code >= exit_failed && code <= 255 ? code : exit_failed,
                          head.error.value_or(daemon_ + " gave no reason"));
    }
    return reply;
}

// A request is far smaller than the buffer of the socket.
void control_client::send_line(const std::string& line) {
    const auto whole = line + "\n";
    const auto size = send(socket_, whole.data(), whole.size(), MSG_NOSIGNAL);
    if (size != std::ssize(whole)) {
        fail(std::strerror(size < 0 ? errno : EMSGSIZE));
    }
}

std::optional<std::string> control_client::take_line() {
    for (std::size_t searched = 0; searched <= reply_bytes_max;) {
        if (const auto feed = received_.find('\n', searched); feed != std::string::npos) {
            auto line = received_.substr(0, feed);
            received_.erase(0, feed + 1);
            return line;
        }
        searched = received_.size();
        char buffer[65536];
        const auto size = recv(socket_, buffer, sizeof buffer, 0);
        if (size < 0 && errno == EAGAIN) {
            return std::nullopt;
        }
        if (size <= 0) {
            fail(size == 0 ? "it closed the connection" : std::strerror(errno));
        }
        received_.append(buffer, static_cast<std::size_t>(size));
    }
    fail("it is not responding");
}

std::string control_client::receive_line(std::chrono::steady_clock::time_point end) {
    while (true) {
        if (auto line = take_line()) {
            return std::move(*line);
        }
        const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
            end - std::chrono::steady_clock::now());
        if (left.count() <= 0) {
            fail("it is not responding");
        }
        pollfd waiting{socket_, POLLIN, 0};
        (void)poll(&waiting, 1, static_cast<int>(left.count()) + 1);
    }
}

void control_client::fail(const std::string& reason) const {
    throw connection_error(exit_no_daemon, fmt::format("{} on {}: {}", daemon_, path_, reason),
                           reason.c_str());
}

}  // namespace diskhb::control
