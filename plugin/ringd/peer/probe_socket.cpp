// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/probe_socket.hpp"

#include <linux/pkt_sched.h>

#include "plugin/net/endpoint.hpp"

namespace diskhb::ringd {

boost::system::error_code probe_socket::open() {
    if (socket_.is_open()) {
        return {};
    }
    if (const auto error = net::bind_freely(socket_, {net::to_asio(own_), port_})) {
        return error;
    }
    // Probes to dead nodes wait for ARP, and must not fill the buffer for the others.
    const int buffer_bytes = 4 << 20;
    const int priority = TC_PRIO_INTERACTIVE;
    const int fd = socket_.native_handle();
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &buffer_bytes, sizeof buffer_bytes);
    (void)setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority);
    receive();
    return {};
}

void probe_socket::close() {
    boost::system::error_code ignored;
    (void)socket_.close(ignored);
}

boost::asio::ip::udp::endpoint probe_socket::other_end(const peer_probe& probe) const {
    return {net::to_asio(probe.source == own_ ? probe.target : probe.source), port_};
}

boost::system::error_code probe_socket::send(const peer_probe& probe) {
    const auto bytes = encode(probe);
    boost::system::error_code error;
    socket_.send_to(boost::asio::buffer(bytes), other_end(probe), 0, error);
    return error;
}

void probe_socket::receive() {
    socket_.async_receive_from(
        boost::asio::buffer(buffer_), sender_,
        [this, self = shared_from_this()](const boost::system::error_code& error,
                                          std::size_t size) {
            if (!socket_.is_open()) {
                return;
            }
            const auto probe = parse_peer_probe(std::span(buffer_).first(error ? 0 : size));
            if (probe && (probe->is_reply ? probe->source : probe->target) == own_ &&
                (probe->tests_firewalls() || sender_ == other_end(*probe))) {
                on_probe_(*probe);
            }
            receive();
        });
}

}  // namespace diskhb::ringd
