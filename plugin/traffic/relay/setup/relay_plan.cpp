// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/setup/relay_plan.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "plugin/traffic/relay/facts/relay_survey.hpp"

namespace diskhb::traffic {
namespace {

constexpr const char* relay_rights = R"(# For relay = true in diskhb.toml(5).
[Service]
CapabilityBoundingSet=CAP_BPF
AmbientCapabilities=CAP_BPF
SystemCallFilter=bpf
)";

}  // namespace

void survey_for_relay(plan::plan_facts& input, const corosync::link_report& links) {
    if (!input.wish.remove && input.wish.relay.value_or(input.config.has_relay()) &&
        input.host.relay.empty()) {
        input.host.relay = survey_relay(input.config, links, input.wish.volumes);
    }
}

void describe_relay(const plan::plan_facts& input, plan::setup_plan& plan) {
    if (!input.config.has_relay()) {
        plan.price.push_back(fmt::format(
            "If a NIC fails, a neighbour answers ARP for its addresses, and its clients' traffic "
            "crosses the SAN{}. Services stay while that works. diskhbd gets CAP_BPF for it.",
            input.seal.is_used ? "" : " unencrypted"));
        plan.price.push_back("The relay " + relay_coverage(input.host.relay) + ".");
    } else if (input.wish.relay) {
        plan.notes.push_back("the relay " + relay_coverage(input.host.relay));
    }
}

std::vector<plan::setup_action> relay_drop_in_actions(const plan::plan_facts& input,
                                                      bool is_wanted) {
    const plan::setup_action reload{{"systemctl", "daemon-reload"}};
    // Also after a run that was interrupted before the reload.
    if (is_wanted && !(input.host.has_relay_drop_in && input.running.has_relay)) {
        return {{.command = {}, .file = relay_drop_in, .content = relay_rights}, reload};
    }
    if (!is_wanted && input.host.has_relay_drop_in) {
        const std::string folder = std::filesystem::path(relay_drop_in).parent_path();
        return {{{"rm", "-f", relay_drop_in}}, {{"rmdir", folder}, true}, reload};
    }
    return {};
}

}  // namespace diskhb::traffic
