// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/control_server.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <filesystem>
#include <utility>

#include "plugin/daemon/control_reply.hpp"

namespace diskhb::daemon {

namespace asio = boost::asio;
using asio::local::stream_protocol;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds idle_max{60};
constexpr std::chrono::milliseconds accept_pause{100};
constexpr mode_t socket_mode = 0660;

// Whether a process is listening on the socket.
bool is_alive(asio::io_context& context, const std::string& path) {
    stream_protocol::socket probe(context);
    error_code error;
    probe.connect(stream_protocol::endpoint(path), error);
    return !error;
}

[[noreturn]] void throw_socket_error(const std::string& path, const std::error_code& error) {
    throw setup_error(error == std::errc::permission_denied ? exit_permission : exit_failed,
                      fmt::format("control socket {}: {}", path, error.message()));
}

}  // namespace

// One connection, kept alive by its pending operations.
class control_server::session : public std::enable_shared_from_this<session> {
  public:
    using time_point = asio::steady_timer::time_point;

    session(stream_protocol::socket socket, request_handler handler)
        : socket_(std::move(socket)), idle_(socket_.get_executor()), handler_(std::move(handler)) {}

    // time_point::max() while the client waits for a reply.
    time_point idle_until() const { return idle_.expiry(); }

    void close() {
        error_code ignored;
        (void)socket_.close(ignored);
    }

    void refuse(const std::string& reason, int exit_code) {
        closing_ = true;
        write(error_reply(reason, exit_code));
    }

    void read() {
        close_when_idle();
        asio::async_read_until(
            socket_, asio::dynamic_buffer(input_, request_bytes_max), '\n',
            [self = shared_from_this()](const error_code& error, std::size_t size) {
                self->idle_.expires_at(time_point::max());
                self->on_line(error, size);
            });
    }

  private:
    void close_when_idle() {
        idle_.expires_after(idle_max);
        idle_.async_wait([self = shared_from_this()](const error_code& error) {
            if (!error) {
                self->close();
            }
        });
    }

    void on_line(const error_code& error, std::size_t size) {
        if (error == asio::error::not_found) {
            refuse(fmt::format("the request is too long: at most {} bytes are allowed",
                               request_bytes_max),
                   exit_usage);
            return;
        }
        if (error) {
            close();
            return;
        }
        const std::string line = input_.substr(0, size - 1);
        input_.erase(0, size);
        answer_function answer([self = shared_from_this()](std::string reply) {
            asio::post(self->socket_.get_executor(), [self, reply = std::move(reply)]() mutable {
                self->write(std::move(reply));
            });
        });
        answer.is_awaited = [self = shared_from_this()] { return !self->has_hung_up(); };
        handler_(line, std::move(answer));
    }

    // A client that has only shut down its sending still waits.
    bool has_hung_up() {
        pollfd watched{socket_.native_handle(), 0, 0};
        return poll(&watched, 1, 0) == 1;
    }

    void write(std::string reply) {
        output_ = std::move(reply);
        output_ += '\n';
        close_when_idle();  // if the client does not read its reply
        asio::async_write(socket_, asio::buffer(output_),
                          [self = shared_from_this()](const error_code& error, std::size_t) {
                              self->idle_.cancel();
                              if (error || self->closing_) {
                                  self->close();
                              } else {
                                  self->read();
                              }
                          });
    }

    stream_protocol::socket socket_;
    asio::steady_timer idle_;
    request_handler handler_;
    std::string input_;
    std::string output_;
    bool closing_ = false;
};

control_server::control_server(asio::io_context& context, const char* program, std::string path,
                               request_handler handler)
    : path_(std::move(path)), handler_(std::move(handler)), acceptor_(context) {
    const auto folder = std::filesystem::path(path_).parent_path();
    if (std::error_code problem; !std::filesystem::create_directories(folder, problem) && problem) {
        throw_socket_error(path_ + ": directory " + folder.string(), problem);
    }
    if (is_alive(context, path_)) {
        throw setup_error(exit_in_use, fmt::format("another {} is already using {}; stop it first",
                                                   program, path_));
    }
    struct stat found{};
    if (lstat(path_.c_str(), &found) == 0 && !S_ISSOCK(found.st_mode)) {
        throw setup_error(
            exit_in_use,
            fmt::format("control socket {}: this path exists but is not a socket", path_));
    }
    unlink(path_.c_str());
    error_code error;
    acceptor_.open(stream_protocol(), error);
    if (!error) {
        // Set the mode with umask(2), so that the socket has the right mode from the start.
        const auto mask = umask(0777 & ~socket_mode);
        acceptor_.bind(stream_protocol::endpoint(path_), error);
        umask(mask);
    }
    if (!error) {
        acceptor_.listen(asio::socket_base::max_listen_connections, error);
    }
    if (error) {
        throw_socket_error(path_, error);
    }
    accept();
}

control_server::~control_server() { unlink(path_.c_str()); }

bool control_server::make_room() {
    const auto idle_until = [](const std::weak_ptr<session>& each) {
        const auto open = each.lock();  // the thread of a late reply may end a session
        return open ? open->idle_until() : session::time_point::min();
    };
    if (sessions_.size() == connections_max) {
        const auto oldest = std::ranges::min_element(sessions_, {}, idle_until);
        if (idle_until(*oldest) == session::time_point::max()) {
            return false;
        }
        if (const auto open = oldest->lock()) {
            open->close();
        }
        sessions_.erase(oldest);
    }
    return true;
}

void control_server::accept() {
    acceptor_.async_accept([this](const error_code& error, stream_protocol::socket socket) {
        if (error == asio::error::operation_aborted) {
            return;
        }
        if (!error) {
            const auto added = std::make_shared<session>(std::move(socket), handler_);
            if (make_room()) {
                sessions_.push_back(added);
                added->read();
            } else {
                added->refuse(
                    fmt::format("too many connections: at most {} are allowed", connections_max),
                    exit_failed);
            }
            accept();
            return;
        }
        // Probably out of file descriptors: retry after a pause.
        auto pause = std::make_shared<asio::steady_timer>(acceptor_.get_executor(), accept_pause);
        pause->async_wait([this, pause](const error_code& stopped) {
            if (!stopped) {
                accept();
            }
        });
    });
}

}  // namespace diskhb::daemon
