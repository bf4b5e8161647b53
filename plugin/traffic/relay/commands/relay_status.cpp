// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/commands/relay_status.hpp"

#include <fmt/ranges.h>

#include "plugin/health/relayed_ports.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::traffic {

std::string relay_lines(const control::ring_daemon_status& status) {
    if (!status.relay) {
        return {};
    }
    const auto& relay = *status.relay;
    auto text = fmt::format("\n{}: {:.1f} MB sent, {:.1f} MB received, {} packets dropped\n",
                            cli::in_colour(cli::colour::bold, "relay"),
                            static_cast<double>(relay.bytes_sent) / 1e6,
                            static_cast<double>(relay.bytes_received) / 1e6, relay.packets_dropped);
    for (const auto& port : relay.ports) {
        text += fmt::format("  {} on {}: {}\n", health::relay_text(port), port.interface,
                            fmt::join(port.addresses, ", "));
        if (!port.shortfall.empty()) {
            text += "  " +
                    cli::in_colour(cli::colour::bad, "it cannot keep services: " + port.shortfall) +
                    "\n";
        }
    }
    for (const auto& each : relay.interfaces) {
        text += each.covered ? fmt::format("  covers {}\n", each.name)
                             : fmt::format("  does not cover {}: {}\n", each.name, each.reason);
    }
    for (const auto& problem : relay.problems) {
        text += "  " + cli::in_colour(cli::colour::bad, problem) + "\n";
    }
    return text;
}

void add_relay_metrics(const text::sampler& out, const control::ring_daemon_status& status) {
    if (!status.relay) {
        return;
    }
    const auto& relay = *status.relay;
    out.gauge("ready", "Whether nothing keeps the relay off on this node.", relay.problems.empty());
    for (const auto& port : relay.ports) {
        const auto relayed = out.with_node(port)
                                 .with("neighbour", port.neighbour_name)
                                 .with("interface", port.interface);
        relayed.gauge("addresses", "Addresses of the node for which the neighbour answers now.",
                      port.addresses.size());
        if (port.proven) {
            relayed.gauge("proven",
                          "Whether a ping from each address is answered through the relay.",
                          *port.proven);
        }
    }
    for (const auto& each : relay.interfaces) {
        out.with("interface", each.name)
            .gauge("covered", "Whether the relay would take over from this interface.",
                   each.covered);
    }
    out.total("packets_sent", "Relayed packets sent over the ring.", relay.packets_sent);
    out.total("bytes_sent", "Relayed bytes sent over the ring.", relay.bytes_sent);
    out.total("packets_received", "Relayed packets received over the ring.",
              relay.packets_received);
    out.total("bytes_received", "Relayed bytes received over the ring.", relay.bytes_received);
    out.total("packets_dropped", "Packets of the relay for which the ring had no room.",
              relay.packets_dropped);
}

}  // namespace diskhb::traffic
