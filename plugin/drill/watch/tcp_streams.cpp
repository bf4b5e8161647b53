// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/watch/tcp_streams.hpp"

#include <netinet/tcp.h>

#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <map>
#include <set>

#include "plugin/net/endpoint.hpp"

namespace diskhb::drill {

namespace {

using boost::asio::ip::tcp;
using tcp_error = boost::system::error_code;
using tcp_clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds echo_interval{20};
constexpr std::chrono::milliseconds connect_interval{200};

// Retransmits at a constant interval at first (tcp-thin.rst), so that a pause shows when the path
// was back, not how far TCP had backed off.
void tune(tcp::socket& socket) {
    const int on = 1;
    for (const int option : {TCP_NODELAY, TCP_THIN_LINEAR_TIMEOUTS}) {
        (void)setsockopt(socket.native_handle(), IPPROTO_TCP, option, &on, sizeof on);
    }
}

template <class Socket>
void close_quietly(Socket& socket) {
    tcp_error ignored;
    (void)socket.close(ignored);
}

}  // namespace

// Pending operations keep a client or a server alive until close() has cancelled them.
class tcp_streams::client : public std::enable_shared_from_this<client> {
  public:
    client(boost::asio::io_context& loop, tcp::endpoint there, tcp_book book)
        : there_(there), book_(std::move(book)), socket_(loop), timer_(loop) {}

    void connect() {
        close_quietly(socket_);
        socket_.async_connect(there_, [this, self = shared_from_this()](const tcp_error& error) {
            if (is_closed_) {
                return;
            }
            if (error) {
                after(connect_interval, &client::connect);
                return;
            }
            tune(socket_);
            tcp_error ignored;
            (void)socket_.non_blocking(true, ignored);
            book_.was_connected = true;
            ask();
        });
    }

    void close() {
        is_closed_ = true;
        close_quietly(socket_);
        timer_.cancel();
    }

    tcp_book book() const {
        auto book = book_;
        if (asked_at_) {
            const auto pause = std::chrono::duration_cast<std::chrono::milliseconds>(
                tcp_clock::now() - *asked_at_);
            book.longest_pause_ms =
                std::max(book.longest_pause_ms, static_cast<std::uint32_t>(pause.count()));
        }
        return book;
    }

  private:
    void after(std::chrono::milliseconds pause, void (client::*next)()) {
        timer_.expires_after(pause);
        timer_.async_wait([this, next, self = shared_from_this()](const tcp_error&) {
            if (!is_closed_) {
                (this->*next)();
            }
        });
    }

    void ask() {
        asked_at_ = tcp_clock::now();
        ++number_;
        tcp_error ignored;  // the read then fails, too
        boost::asio::write(socket_, boost::asio::buffer(&number_, sizeof number_), ignored);
        boost::asio::async_read(socket_, boost::asio::buffer(&echo_, sizeof echo_),
                                [this, self = shared_from_this()](const tcp_error& error, auto) {
                                    book_ = book();
                                    asked_at_.reset();
                                    book_.is_lost = error || echo_ != number_;
                                    if (!book_.is_lost) {
                                        after(echo_interval, &client::ask);
                                    }
                                });
    }

    const tcp::endpoint there_;
    tcp_book book_;
    tcp::socket socket_;
    boost::asio::steady_timer timer_;
    std::uint64_t number_ = 0;
    std::uint64_t echo_ = 0;
    std::optional<tcp_clock::time_point> asked_at_;
    bool is_closed_ = false;
};

// Serves one connection from each of the other nodes' addresses, and as many from other addresses,
// which may be floating ones.
class tcp_streams::server : public std::enable_shared_from_this<server> {
  public:
    server(boost::asio::io_context& loop, const tcp::endpoint& here) : acceptor_(loop) {
        tcp_error error = net::bind_freely(acceptor_, here);
        if (!error && acceptor_.listen(tcp::acceptor::max_listen_connections, error)) {
            close_quietly(acceptor_);
        }
    }

    void expect(const boost::asio::ip::address& address) {
        expected_.insert(address);
        ++others_left_;
    }

    void accept() {
        acceptor_.async_accept([this, self = shared_from_this()](const tcp_error& error,
                                                                 tcp::socket socket) {
            if (!acceptor_.is_open() ||
                (error && error != boost::asio::error::connection_aborted)) {
                return;
            }
            tcp_error unknown;
            const bool is_expected =
                expected_.erase(socket.remote_endpoint(unknown).address()) != 0;
            if (!error && (is_expected || others_left_ != 0)) {
                others_left_ -= is_expected ? 0 : 1;
                tune(socket);
                echo(*connections_.emplace_back(std::make_unique<connection>(std::move(socket))));
            }
            accept();
        });
    }

    void close() {
        close_quietly(acceptor_);
        for (const auto& each : connections_) {
            close_quietly(each->socket);
        }
    }

  private:
    struct connection {
        explicit connection(tcp::socket accepted) : socket(std::move(accepted)) {}
        tcp::socket socket;
        std::uint64_t number = 0;
    };

    void echo(connection& one) {
        const auto buffer = boost::asio::buffer(&one.number, sizeof one.number);
        boost::asio::async_read(
            one.socket, buffer,
            [this, &one, buffer, self = shared_from_this()](tcp_error error, std::size_t) {
                if (!error && !one.socket.non_blocking(true, error) &&
                    boost::asio::write(one.socket, buffer, error) == buffer.size()) {
                    echo(one);
                }
            });
    }

    tcp::acceptor acceptor_;
    std::set<boost::asio::ip::address> expected_;
    unsigned others_left_ = 0;
    std::vector<std::unique_ptr<connection>> connections_;
};

tcp_streams::tcp_streams(boost::asio::io_context& loop, const control::peers_status& peers) {
    const auto port = static_cast<std::uint16_t>(peers.port);
    std::map<net::ip_address, std::shared_ptr<server>> servers;
    for (const auto& path : peers.paths) {
        const auto source = net::parse_ip_address(path.source);
        const auto address = net::parse_ip_address(path.address);
        if (!path.link || !source || !address) {
            continue;
        }
        auto& listener = servers[*source];
        if (!listener) {
            listener = std::make_shared<server>(loop, tcp::endpoint(net::to_asio(*source), port));
            listener->accept();
            servers_.push_back(listener);
        }
        listener->expect(net::to_asio(*address));
        clients_.push_back(std::make_shared<client>(
            loop, tcp::endpoint(net::to_asio(*address), port), tcp_book{path.node, path.address}));
        clients_.back()->connect();
    }
}

tcp_streams::~tcp_streams() {
    for (const auto& each : clients_) {
        each->close();
    }
    for (const auto& each : servers_) {
        each->close();
    }
}

void tcp_streams::stop_connecting() {
    for (const auto& each : clients_) {
        if (!each->book().was_connected) {
            each->close();
        }
    }
}

std::vector<tcp_book> tcp_streams::books() const {
    std::vector<tcp_book> all;
    all.reserve(clients_.size());
    for (const auto& each : clients_) {
        all.push_back(each->book());
    }
    return all;
}

}  // namespace diskhb::drill
