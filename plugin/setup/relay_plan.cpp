// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/relay_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace diskhb::cli {
namespace {

// Only diskhbd learns which subnets the other nodes have.
std::string coverage_text(const std::vector<relay_interface>& interfaces) {
    word_list covered;
    std::string others;
    for (const relay_interface& each : interfaces) {
        if (each.why_not_covered.empty()) {
            covered.push_back(each.name);
        } else {
            others += fmt::format("; not {}, since {}", each.name, each.why_not_covered);
        }
    }
    if (covered.empty()) {
        return "covers no interface" + others;
    }
    return fmt::format("covers {}, if another node is in the same subnet{}",
                       fmt::join(covered, ", "), others);
}

}  // namespace

void describe_relay(const plan_facts& input, setup_plan& plan) {
    if (!input.config.has_relay()) {
        plan.price.push_back(fmt::format(
            "If a NIC fails, a neighbour answers ARP for its addresses, and its clients' traffic "
            "crosses the SAN{}. Services stay while that works. diskhbd gets CAP_BPF for it.",
            input.seal.is_used ? "" : " unencrypted"));
        plan.price.push_back("The relay " + coverage_text(input.host.relay) + ".");
    } else if (input.wish.relay) {
        plan.notes.push_back("the relay " + coverage_text(input.host.relay));
    }
    for (const relay_interface& each : input.host.relay) {
        if (!each.withdrawn_by.empty()) {
            plan.notes.push_back(each.withdrawal() + "; " + each.setting);
        }
    }
}

}  // namespace diskhb::cli
