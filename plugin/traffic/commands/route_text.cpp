// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/commands/route_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>

#include "plugin/firewall/findings/firewall_check.hpp"
#include "plugin/firewall/firewall_reader.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

std::string way_text(const control::route_status& route) {
    if (route.way == "gateway") {
        return in_colour(colour::good, "via gateway " + route.gateway.value_or(""));
    }
    if (route.way == "ring") {
        const auto carrier = route.carrier.value_or(std::nullopt).value_or(0);
        return in_colour(colour::bold,
                         fmt::format("over ring {} via node {}", route.ring, carrier));
    }
    return in_colour(colour::bad,
                     "not possible: the gateway is not responding and no carrier is ready");
}

std::string route_use_lines(const control::route_status& route) {
    const auto changes = route.changes.value_or(0);
    auto text = fmt::format(
        "  from {} {}{}\n", route.source.value_or(""), way_text(route),
        changes == 0 ? std::string()
                     : fmt::format(" for {}, {} changes",
                                   duration_text(route.since_ms.value_or(0) / 1000), changes));
    const auto interface = route.gateway_interface.value_or("");
    const auto ready = route.carriers_ready.value_or(std::vector<std::uint32_t>());
    text += fmt::format("  gateway {} on {} {}; carriers ready: {}\n", route.gateway.value_or(""),
                        interface.empty() ? "an unknown interface" : interface,
                        route.gateway_answers.value_or(false)
                            ? "is responding"
                            : in_colour(colour::bad, "is not responding"),
                        ready.empty() ? "none" : fmt::format("{}", fmt::join(ready, ", ")));
    return text;
}

std::string carried_lines(const control::route_status& route) {
    std::string text;
    for (const auto& each : route.carried_for.value_or(std::vector<control::carried_node>())) {
        text += fmt::format("  carried for node {} from {}: {}\n", each.node, each.source,
                            each.now ? "now" : "not now");
    }
    const auto firewall = route.carried_for ? firewall::read_firewall() : daemon::firewall{};
    if (const auto warning = relay_firewall_warning(route, firewall); !warning.empty()) {
        text += fmt::format("  {}\n", in_colour(colour::bad, warning));
    }
    if (!route.can_carry.value_or(true)) {
        text += fmt::format("  {}\n",
                            in_colour(colour::bad,
                                      "this node cannot carry it now: IP forwarding is off, or its "
                                      "own gateway is not responding"));
    }
    return text;
}

}  // namespace

std::string route_lines(const std::vector<control::route_status>& routes) {
    std::string text;
    for (const auto& route : routes) {
        if (!route.way && !route.carried_for) {
            continue;
        }
        text += fmt::format("\nroute {}: {}\n", in_colour(colour::bold, route.name),
                            fmt::join(route.prefixes, ", "));
        if (route.way) {
            text += route_use_lines(route);
        }
        text += carried_lines(route);
    }
    return text;
}

}  // namespace diskhb::cli
