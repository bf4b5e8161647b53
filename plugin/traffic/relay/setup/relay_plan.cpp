// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/setup/relay_plan.hpp"

#include <fmt/format.h>

#include "plugin/status/findings/warnings.hpp"

namespace diskhb::cli {

void describe_relay(const plan_facts& input, setup_plan& plan) {
    if (!input.config.has_relay()) {
        plan.price.push_back(fmt::format(
            "If a NIC fails, a neighbour answers ARP for its addresses, and its clients' traffic "
            "crosses the SAN{}. Services stay while that works. diskhbd gets CAP_BPF for it.",
            input.seal.is_used ? "" : " unencrypted"));
        plan.price.push_back("The relay " + health::relay_coverage(input.host.relay) + ".");
    } else if (input.wish.relay) {
        plan.notes.push_back("the relay " + health::relay_coverage(input.host.relay));
    }
    std::ranges::transform(health::relay_warnings(input.host.relay), std::back_inserter(plan.notes),
                           &finding::line);
}

}  // namespace diskhb::cli
