// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/dlm_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <set>

#include "base/printable.hpp"
#include "plugin/firewall/findings/firewall_check.hpp"

namespace diskhb::cli {
namespace {

using control::dlm_protocol;

constexpr std::uint16_t dlm_port = 21064;
constexpr const char* dlm_mismatch_text =
    "nodes with different protocols hang each other; to change the protocol, see the section DLM "
    "in /usr/share/doc/diskhb/setup.md";

void check_sctp(const dlm_facts& facts, std::vector<finding>& found) {
    const auto advise = [&](const std::string& text) {
        found.push_back({finding::severity::advice, printable(text)});
    };
    if (!facts.has_sctp) {
        advise(
            "DLM needs the kernel module sctp, which cannot be loaded; install it, or allow it in "
            "/etc/modprobe.d");
    }
    for (const auto& problem : facts.firewall.problems) {
        advise("cannot check whether the firewall accepts DLM's packets: " + problem);
    }
    for (auto packet : facts.ring_packets) {
        packet.protocol = "sctp";
        packet.port = dlm_port;
        std::ranges::move(obstacles_for("DLM", packet, facts.firewall), std::back_inserter(found));
    }
}

finding dlm_not_compared(const std::string& why) {
    return {finding::severity::note,
            fmt::format("check by hand that {} has the same protocol on all nodes: {}",
                        control::dlm_conf_path, why)};
}

}  // namespace

std::vector<finding> check_dlm(const dlm_facts& facts) {
    std::vector<finding> found;
    if (!involves_sctp(facts.local)) {
        return found;
    }
    const bool runs_on_tcp = facts.local.running == dlm_protocol::tcp;
    if (runs_on_tcp || facts.local.configured == dlm_protocol::tcp) {
        found.push_back({finding::severity::advice,
                         fmt::format("{} {} protocol=sctp, but the running DLM uses {}; {}",
                                     control::dlm_conf_path, runs_on_tcp ? "has" : "lacks",
                                     runs_on_tcp ? "TCP" : "SCTP", dlm_mismatch_text)});
    }
    check_sctp(facts, found);
    return found;
}

finding compare_dlm(const std::map<std::string, control::dlm_protocols>& nodes) {
    std::map<dlm_protocol, std::vector<std::string>> places;
    std::set<dlm_protocol> running;
    for (const auto& [name, node] : nodes) {
        const bool is_running = node.running != dlm_protocol::unknown;
        const bool is_changing = is_running && node.running != node.configured;
        places[node.configured].push_back(is_changing ? name + " (dlm.conf)" : name);
        if (is_changing) {
            places[node.running].push_back(name + " (running)");
        }
        if (is_running) {
            running.insert(node.running);
        }
    }
    const auto list = [&](dlm_protocol which) { return fmt::join(places.at(which), ", "); };
    if (places.contains(dlm_protocol::tcp) && places.contains(dlm_protocol::sctp)) {
        return {running.size() > 1 ? finding::severity::error : finding::severity::advice,
                fmt::format("DLM is set to SCTP on {}, but to TCP on {}; {}",
                            list(dlm_protocol::sctp), list(dlm_protocol::tcp), dlm_mismatch_text)};
    }
    if (places.contains(dlm_protocol::unknown)) {
        return dlm_not_compared(
            fmt::format("diskhb-watch on {} is stopped, is too old, or may not read the file",
                        list(dlm_protocol::unknown)));
    }
    return {finding::severity::note,
            fmt::format("DLM is set to {} on all nodes",
                        places.contains(dlm_protocol::sctp) ? "SCTP" : "TCP")};
}

}  // namespace diskhb::cli
