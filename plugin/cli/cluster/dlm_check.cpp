// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/dlm_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/daemon/programs.hpp"

namespace diskhb::cli {
namespace {

constexpr const char* dlm_conf_path = "/etc/dlm/dlm.conf";

// The last value of `protocol`; dlm_controld ignores lines that begin with #.
std::string dlm_protocol_in(const std::string& conf) {
    std::string protocol;
    std::istringstream lines(conf);
    for (std::string line; std::getline(lines, line);) {
        std::ranges::replace(line, '=', ' ');
        std::istringstream fields(line);
        if (std::string key; fields >> key && key == "protocol") {
            fields >> protocol;
        }
    }
    return protocol;
}

// A firewall that has no rule for SCTP, and drops by default or on the ring.
bool may_drop_sctp(const std::string& ruleset, const std::string& interface) {
    bool drops = false;
    std::istringstream lines(ruleset);
    for (std::string line; std::getline(lines, line);) {
        const auto has = [&](const std::string& text) { return line.find(text) != line.npos; };
        const auto on_ring = fmt::format("iifname \"{}\" ", interface);
        if (has("sctp") || has(on_ring + "accept")) {
            return false;
        }
        drops = drops || (has("hook input") && has("policy drop")) || has(on_ring + "drop");
    }
    return drops;
}

}  // namespace

dlm_facts find_dlm_facts(const network_users& users, const std::vector<configured_ring>& rings) {
    dlm_facts facts{content_of(dlm_conf_path), users.has_dlm, users.dlm_uses_sctp, true, {}, {}};
    if (!facts.runs_on_sctp && dlm_protocol_in(facts.conf) != "sctp") {
        return facts;
    }
    const auto results =
        daemon::run_programs({daemon::program_call{{"modprobe", "--dry-run", "--verbose", "sctp"}},
                              daemon::program_call{{"nft", "--terse", "list", "ruleset"}}},
                             std::chrono::seconds(2));
    // Hardening guides disable the module with "install sctp /bin/false".
    const bool is_loadable =
        results[0].exit_code == 0 && results[0].output.find("install ") == std::string::npos;
    facts.has_sctp = is_loadable || !content_of("/proc/net/sctp/snmp").empty();
    facts.ruleset = results[1].output;
    for (const auto& ring : rings) {
        facts.ring_interfaces.push_back(ring.interface);
    }
    return facts;
}

std::vector<diagnostic> check_dlm(const dlm_facts& facts) {
    constexpr auto advice = diagnostic::severity::advice;
    const auto protocol = dlm_protocol_in(facts.conf);
    const bool wants_sctp = protocol == "sctp";
    std::vector<diagnostic> found;
    if (facts.is_running && (facts.runs_on_sctp ? protocol == "tcp" : wants_sctp)) {
        found.push_back(
            {advice, fmt::format("{} has protocol={}, but the running DLM uses {}; nodes with "
                                 "different protocols hang each other, so close all lockspaces on "
                                 "all nodes, then restart DLM on all of them",
                                 dlm_conf_path, protocol, wants_sctp ? "TCP" : "SCTP")});
    }
    if (!wants_sctp && !facts.runs_on_sctp) {
        return found;
    }
    found.push_back(
        {diagnostic::severity::note, fmt::format("with SCTP, DLM also uses the ring; check that {} "
                                                 "has protocol=sctp on the other nodes too",
                                                 dlm_conf_path)});
    if (!facts.has_sctp) {
        found.push_back({advice,
                         "DLM needs the kernel module sctp, which cannot be loaded; install it, or "
                         "allow it in /etc/modprobe.d"});
    }
    for (const auto& interface : facts.ring_interfaces) {
        if (may_drop_sctp(facts.ruleset, interface)) {
            found.push_back({advice, fmt::format("the firewall probably drops DLM's packets on the "
                                                 "ring; add this rule to its input chain: iifname "
                                                 "{} sctp dport 21064 accept",
                                                 interface)});
        }
    }
    return found;
}

}  // namespace diskhb::cli
