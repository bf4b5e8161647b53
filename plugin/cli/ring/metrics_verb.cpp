// SPDX-License-Identifier: BSD-3-Clause
// diskhb metrics: exports the daemons' metrics for Prometheus. Prints them, writes them to a file
// for node_exporter, or serves them on a loopback address. HTTP clients talk to this separate
// program, so that they cannot keep a daemon busy.
#include <fmt/format.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <memory>

#include "diskhb/error.hpp"
#include "plugin/cli/common/daemon_sockets.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/cli/ring/metrics.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/host/daemon_status.hpp"
#include "plugin/host/file.hpp"

namespace diskhb::cli {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::chrono::seconds request_timeout{5};
constexpr std::size_t request_bytes_max = 8192;
constexpr std::size_t connections_max = 8;

struct metrics_command {
    daemon_sockets sockets;
    std::string output;
    std::string listen;
};

std::string gather(const metrics_command& command) {
    // If a daemon is not responding, report that as diskhb_up = 0 instead of failing.
    const auto ring = ask_status_if_any<control::ring_daemon_status>(command.sockets.ring,
                                                                     repeated_status_timeout);
    const auto quorum = ask_status_if_any<control::quorum_daemon_status>(command.sockets.quorum,
                                                                         repeated_status_timeout);
    std::optional<std::string> name;
    if (daemon::is_in_maintenance()) {
        std::ifstream(daemon::maintenance_path) >> name.emplace();
    }
    return metrics_text(ring.status, quorum.status, read_last_drill()) + maintenance_metric(name);
}

tcp::endpoint parse_endpoint(const std::string& text) {
    const auto colon = text.rfind(':');
    error_code error;
    auto host = text.substr(0, colon);
    if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
        host = host.substr(1, host.size() - 2);
    }
    const auto address = asio::ip::make_address(host, error);
    const auto digits = colon == std::string::npos ? std::string() : text.substr(colon + 1);
    const bool is_number = !digits.empty() && digits.size() <= 5 &&
                           digits.find_first_not_of("0123456789") == std::string::npos;
    const int port = is_number ? std::stoi(digits) : 0;
    if (error || port < 1 || port > 65535 || !address.is_loopback()) {
        throw setup_error(exit_usage,
                          fmt::format("--listen {}: must be a loopback address and a port, such "
                                      "as 127.0.0.1:9720 or [::1]:9720",
                                      text));
    }
    return {address, static_cast<std::uint16_t>(port)};
}

// Handles one request per connection. Pending operations keep the session alive.
class http_session : public std::enable_shared_from_this<http_session> {
  public:
    http_session(tcp::socket socket, const metrics_command& command,
                 std::shared_ptr<std::size_t> open)
        : socket_(std::move(socket)),
          timer_(socket_.get_executor()),
          command_(command),
          open_(std::move(open)) {
        ++*open_;
    }
    ~http_session() { --*open_; }

    void start() {
        timer_.expires_after(request_timeout);
        timer_.async_wait([self = shared_from_this()](const error_code& error) {
            if (!error) {
                self->close();
            }
        });
        asio::async_read_until(socket_, asio::dynamic_buffer(input_, request_bytes_max), "\r\n\r\n",
                               [self = shared_from_this()](const error_code& error, std::size_t) {
                                   error ? self->close() : self->answer();
                               });
    }

  private:
    void answer() {
        try {
            output_ = metrics_answer(input_, [this] { return gather(command_); });
        } catch (const setup_error& problem) {
            output_ = http_answer("500 Internal Server Error", "text/plain",
                                  fmt::format("{}\n", problem.what()));
        }
        asio::async_write(
            socket_, asio::buffer(output_),
            [self = shared_from_this()](const error_code&, std::size_t) { self->close(); });
    }
    void close() {
        error_code ignored;
        timer_.cancel();
        (void)socket_.shutdown(tcp::socket::shutdown_both, ignored);
        (void)socket_.close(ignored);
    }

    tcp::socket socket_;
    asio::steady_timer timer_;
    const metrics_command& command_;
    std::shared_ptr<std::size_t> open_;
    std::string input_;
    std::string output_;
};

class http_server {
  public:
    http_server(asio::io_context& loop, const metrics_command& command)
        : command_(command), acceptor_(loop) {
        const auto endpoint = parse_endpoint(command.listen);
        error_code error;
        acceptor_.open(endpoint.protocol(), error);
        if (!error) {
            acceptor_.set_option(tcp::acceptor::reuse_address(true));
            acceptor_.bind(endpoint, error);
        }
        if (!error) {
            acceptor_.listen(connections_max, error);
        }
        if (error) {
            throw setup_error(exit_in_use,
                              fmt::format("--listen {}: {}", command.listen, error.message()));
        }
        accept();
    }

  private:
    void accept() {
        acceptor_.async_accept([this](const error_code& error, tcp::socket socket) {
            // Close surplus connections without a response: the client is local, and will retry.
            if (!error && *open_ < connections_max) {
                std::make_shared<http_session>(std::move(socket), command_, open_)->start();
            }
            if (error != asio::error::operation_aborted) {
                accept();
            }
        });
    }

    const metrics_command& command_;
    tcp::acceptor acceptor_;
    std::shared_ptr<std::size_t> open_ = std::make_shared<std::size_t>(0);
};

int serve(const metrics_command& command) {
    asio::io_context loop;
    const http_server server(loop, command);
    asio::signal_set signals(loop, SIGTERM, SIGINT);
    signals.async_wait([&loop](const error_code&, int) { loop.stop(); });
    loop.run();
    return exit_ok;
}

int run_metrics(const metrics_command& command) {
    if (!command.listen.empty()) {
        return serve(command);
    }
    const auto text = gather(command);
    if (command.output.empty()) {
        fmt::print("{}", text);
    } else {
        replace_file(command.output, text);
    }
    return exit_ok;
}

}  // namespace

verb add_metrics(CLI::App& app) {
    auto options = std::make_shared<metrics_command>();
    CLI::App* const command =
        app.add_subcommand("metrics", "Export the metrics of the daemons for Prometheus");
    add_socket_options(*command, options->sockets);
    auto* const output =
        command->add_option("--output", options->output,
                            "write to this file, for the textfile collector of node_exporter");
    command
        ->add_option("--listen", options->listen,
                     "serve HTTP on this loopback address and port until SIGTERM")
        ->excludes(output);
    return {command, [options] { return run_metrics(*options); }};
}

}  // namespace diskhb::cli
