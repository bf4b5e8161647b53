// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::traffic {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - relay_begins (warning): a node has lost its NIC, and a neighbour answers for its addresses
// - relay_ends (info): that has ended; the text says how much was relayed

namespace {

constexpr unsigned steps_until_logged = 10;

bool has_port(const control::relay_status& status, const control::relayed_port_status& port) {
    return std::ranges::any_of(status.ports, [&](const auto& each) {
        return each.node == port.node && each.neighbour == port.neighbour &&
               each.interface == port.interface;
    });
}

}  // namespace

control::relayed_port_status relayed_port(const config::path_config& config, std::uint32_t node_id,
                                          std::uint32_t neighbour, const std::string& interface,
                                          const std::vector<net::ip_address>& addresses) {
    const auto name = [&names = config.names](std::uint32_t whose) {
        return names.contains(whose) && !names.at(whose).empty() ? names.at(whose)
                                                                 : fmt::format("node {}", whose);
    };
    control::relayed_port_status status{node_id,         name(node_id), neighbour,
                                        name(neighbour), interface,     {}};
    for (const net::ip_address& each : addresses) {
        status.addresses.push_back(net::to_string(each));
    }
    return status;
}

std::string shortfall_of(sensor::relay_state state) {
    switch (state) {
        case sensor::relay_state::no_witness:
            return "no gateway or other host is known that could answer a ping";
        case sensor::relay_state::off:
        case sensor::relay_state::unanswered:
            return "pings through it are not answered for every address";
        case sensor::relay_state::overloaded:
            return "it loses too many packets";
        case sensor::relay_state::withdrawn:
            return "the NIC has lost an address or a route";
        case sensor::relay_state::guests:
            return "it does not carry guests";
        case sensor::relay_state::forwards:
            return "it does not carry what the node forwards, or addresses on loopback";
        case sensor::relay_state::policy_routing:
            return "it cannot choose between the gateways of several routing tables";
        case sensor::relay_state::bound_server:
            return "it does not carry the answers of a server that is bound to the interface";
        case sensor::relay_state::smaller_mtu:
            return "the neighbour's NIC has a smaller MTU";
        case sensor::relay_state::node_is_client:
            return "another node asks for an address that peers does not carry";
        case sensor::relay_state::other_network:
            return "another interface has failed too, and is not served";
        case sensor::relay_state::complete:
            break;
    }
    return "";
}

void relay_journal::step(control::relay_status now) {
    for (const auto& each : former_.ports) {
        if (!has_port(now, each)) {
            daemon::log_event(
                log_, spdlog::level::info,
                fmt::format("relay: {} no longer relays for {}; {} B sent and {} B received so far",
                            each.neighbour_name, each.name, now.bytes_sent, now.bytes_received),
                daemon::message_id::relay_ends);
        }
    }
    auto proofs = std::exchange(proofs_, {});
    for (const auto& each : now.ports) {
        if (!has_port(former_, each)) {
            daemon::log_event(
                log_, spdlog::level::warn,
                fmt::format("relay: {} relays for {} on {}: {}", each.neighbour_name, each.name,
                            each.interface, fmt::join(each.addresses, ", ")),
                daemon::message_id::relay_begins);
        }
        const std::pair key(each.node, each.interface);
        follow_proof(each, proofs_[key] = proofs[key]);
    }
    for (const std::string& each : now.problems) {
        if (!std::ranges::contains(former_.problems, each)) {
            log_.warn("{}", each);
        }
    }
    former_ = std::move(now);
}

void relay_journal::follow_proof(const control::relayed_port_status& port, proof_record& record) {
    record.steps =
        std::exchange(record.latest, port.shortfall) == port.shortfall ? record.steps + 1 : 0;
    if (record.steps != steps_until_logged || record.logged == port.shortfall) {
        return;
    }
    record.logged = port.shortfall;
    if (port.shortfall.empty()) {
        log_.info("relay: it serves all clients of {} now", port.interface);
    } else {
        log_.warn("relay: it does not serve all clients of {}: {}", port.interface, port.shortfall);
    }
}

}  // namespace diskhb::traffic
