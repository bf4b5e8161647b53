// SPDX-License-Identifier: BSD-3-Clause
// diskhb metrics: exports the daemons' metrics for Prometheus. Prints them, writes them to a file
// for node_exporter, or serves them on a loopback address. HTTP clients talk to this separate
// program, so that they cannot keep a daemon busy.
#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <csignal>
#include <fstream>
#include <memory>

#include "control/control_client.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_sockets.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/host/file.hpp"
#include "plugin/status/commands/metrics.hpp"
#include "plugin/status/watch/level_server.hpp"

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

// Unset if diskhbd is older, or does not answer.
std::optional<control::episodes_reply> episodes_for_metrics(const std::string& socket) try {
    const auto reply =
        control::control_client(socket).demand({{"verb", "episodes"}}, repeated_status_timeout);
    return reply.contains("episodes") ? std::optional(read_status<control::episodes_reply>(reply))
                                      : std::nullopt;
} catch (const setup_error&) {
    return std::nullopt;
}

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
    const auto episodes = ring.status ? episodes_for_metrics(command.sockets.ring) : std::nullopt;
    return metrics_text(ring.status, episodes, quorum.status, read_last_drill(), name,
                        status::ask_level(command.sockets.ring));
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

// Evaluates only the request line.
std::string http_answer(const std::string& request, const metrics_command& command) {
    const auto answer = [](const char* status, const std::string& body, const char* detail = "") {
        return fmt::format(
            "HTTP/1.1 {}\r\nContent-Type: text/plain{}\r\nContent-Length: {}\r\n"
            "Connection: close\r\n\r\n{}",
            status, detail, body.size(), body);
    };
    const auto line = request.substr(0, request.find('\r'));
    if (!line.starts_with("GET ")) {
        return answer("405 Method Not Allowed", "only GET is supported\n");
    }
    if (line.substr(4, line.find_first_of(" ?", 4) - 4) != "/metrics") {
        return answer("404 Not Found", "see /metrics\n");
    }
    try {
        return answer("200 OK", gather(command), "; version=0.0.4; charset=utf-8");
    } catch (const setup_error& problem) {
        return answer("500 Internal Server Error", fmt::format("{}\n", problem.what()));
    }
}

// One request and its answer. Pending operations keep the session alive.
struct http_session {
    tcp::socket socket;
    asio::steady_timer timer{socket.get_executor(), request_timeout};
    std::string text{};

    void close() {
        error_code ignored;
        timer.cancel();
        (void)socket.shutdown(tcp::socket::shutdown_both, ignored);
        (void)socket.close(ignored);
    }
};

void start_session(const std::shared_ptr<http_session>& session, const metrics_command& command) {
    const auto close = [session](auto...) { session->close(); };
    const auto answer = [session, close, &command](const error_code& error, std::size_t) {
        if (error) {
            return close();
        }
        session->text = http_answer(session->text, command);
        asio::async_write(session->socket, asio::buffer(session->text), close);
    };
    session->timer.async_wait(close);
    asio::async_read_until(session->socket, asio::dynamic_buffer(session->text, request_bytes_max),
                           "\r\n\r\n", answer);
}

int serve(const metrics_command& command) {
    const auto endpoint = parse_endpoint(command.listen);
    asio::io_context loop;
    tcp::acceptor acceptor(loop);
    try {
        acceptor.open(endpoint.protocol());
        acceptor.set_option(tcp::acceptor::reuse_address(true));
        acceptor.bind(endpoint);
        acceptor.listen(connections_max);
    } catch (const boost::system::system_error& problem) {
        throw setup_error(exit_in_use,
                          fmt::format("--listen {}: {}", command.listen, problem.code().message()));
    }
    std::vector<std::weak_ptr<http_session>> open;
    const std::function<void(const error_code&, tcp::socket)> accept = [&](const error_code& error,
                                                                           tcp::socket socket) {
        std::erase_if(open, [](const auto& each) { return each.expired(); });
        // Close surplus connections without a response: the client is local, and will retry.
        if (!error && open.size() < connections_max) {
            const auto session = std::make_shared<http_session>(http_session{std::move(socket)});
            open.push_back(session);
            start_session(session, command);
        }
        acceptor.async_accept(accept);
    };
    acceptor.async_accept(accept);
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
