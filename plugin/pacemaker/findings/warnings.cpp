// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/warnings.hpp"

#include <fmt/format.h>

#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::pacemaker {
namespace {

finding warning_of(std::string text, std::string fix, const char* subject = "network") {
    return {finding::severity::note, std::move(text), std::move(fix), subject};
}

}  // namespace

// With two_node, each node keeps its quorum when the ring closes.
std::optional<finding> fence_race_warning(const corosync::corosync_conf& conf,
                                          const config::path_rules& rules, const std::string& cib) {
    if (rules.services == config::service_rule::stay || conf.nodes.size() != 2 ||
        conf.find("quorum.two_node") != "1" || rules.arbiter != config::quorum_arbiter::none ||
        rules.tie_winner != 0 || !property_against_stonith(cib).empty()) {
        return std::nullopt;
    }
    const auto agents = fence_agents_in(cib);
    const auto has = [&](const char* type) { return std::ranges::contains(agents, type); };
    if (has("fence_heuristics_ping")) {
        return std::nullopt;
    }
    // A quorum disk needs a longer sync phase than SBD's default watchdog allows.
    return warning_of(
        "when the ring closes, either node may fence the other, as without diskhb",
        has("fence_sbd") || has("external/sbd")
            ? "put fence_heuristics_ping before SBD, so that a node without network cannot; see "
              "/usr/share/doc/diskhb/quorum-disk.md"
            : "set up with --quorum=tie-breaker, so that the one with the better network wins");
}

std::optional<finding> pair_warning(const corosync::corosync_conf& conf) {
    const auto is_set = [&](const char* key) { return conf.find(key).value_or("0") != "0"; };
    if (conf.nodes.size() != 2 || conf.nodes[0].votes != conf.nodes[1].votes ||
        !conf.find("quorum.provider") || conf.find("quorum.device.model") ||
        is_set("quorum.two_node") || is_set("quorum.auto_tie_breaker")) {
        return std::nullopt;
    }
    return warning_of("quorum needs both nodes",
                      "if fencing works, add two_node: 1 to the quorum section on both, and reload",
                      "quorum");
}

finding faulty_network_warning() {
    return warning_of("Corosync stalls on a network that loses packets or flaps",
                      "on all nodes, set avoid_faulty_network = true under [paths] in diskhb.toml, "
                      "and reload diskhbd");
}

finding no_agents_warning(const std::string& cause) {
    return warning_of(fmt::format("Pacemaker gets no attributes from diskhb{}{}",
                                  cause.empty() ? "" : ", since ", cause),
                      "failed starts are then not cleared");
}

finding stopped_unit_warning() {
    return warning_of(
        "the node attributes of diskhb are not updated, since diskhb-attributes does not run",
        "run systemctl unmask diskhb-attributes && systemctl start diskhb-attributes");
}

finding former_rules_warning(const std::string& effect) {
    return warning_of(
        "the rules diskhb-follow-* are not needed" +
            (effect.empty() ? ""
                            : fmt::format(", but without them Pacemaker would act ({})", effect)),
        effect.empty() ? run_setup_text : "set a resource-stickiness, and run this again");
}

}  // namespace diskhb::pacemaker
