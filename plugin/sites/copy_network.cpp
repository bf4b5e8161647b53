// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/copy_network.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <utility>

#include "plugin/net/endpoint.hpp"

namespace diskhb::ringd {

namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;

namespace {

const network_address* find_node(const daemon_config& config, std::uint32_t node_id) {
    const auto found = std::ranges::find(config.network, node_id, &network_address::node_id);
    return found == config.network.end() ? nullptr : &*found;
}

}  // namespace

copy_network::copy_network(asio::io_context& loop, const daemon_config& config, listener on_message)
    : config_(config), on_message_(std::move(on_message)), socket_(loop) {}

// Binds to our address on link 0, which may not exist yet (IP_FREEBIND).
std::string copy_network::open() {
    if (config_.request_port == 0) {
        return {};
    }
    const network_address* const own = find_node(config_, config_.node_id);
    if (own == nullptr) {
        return fmt::format("{} has no ring0_addr for this node", config_.corosync_conf_path);
    }
    const udp::endpoint here(net::to_asio(own->address), config_.request_port);
    if (const auto error = net::bind_freely(socket_, here)) {
        return fmt::format("UDP port {} on {}: {}", config_.request_port,
                           here.address().to_string(), error.message());
    }
    receive();
    return {};
}

void copy_network::send(std::uint32_t to, const std::string& text) {
    const network_address* const node = find_node(config_, to);
    if (node == nullptr || !socket_.is_open()) {
        return;
    }
    error_code ignored;
    (void)socket_.send_to(asio::buffer(text),
                          udp::endpoint(net::to_asio(node->address), config_.request_port), 0,
                          ignored);
}

void copy_network::receive() {
    socket_.async_receive_from(
        asio::buffer(received_), sender_, [this](const error_code& error, std::size_t bytes) {
            if (error == asio::error::operation_aborted) {
                return;
            }
            const auto message =
                error ? std::nullopt : parse_copy_message(std::span(received_).first(bytes));
            if (message && is_from_its_node(*message)) {
                on_message_(*message);
            }
            receive();
        });
}

bool copy_network::is_from_its_node(const copy_message& message) const {
    const network_address* const node = find_node(config_, message.from);
    return node != nullptr && net::to_asio(node->address) == sender_.address();
}

}  // namespace diskhb::ringd
