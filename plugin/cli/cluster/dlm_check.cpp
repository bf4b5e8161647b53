// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/dlm_check.hpp"

#include <fmt/format.h>
#include <strings.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <sstream>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "plugin/cli/cluster/cluster_status.hpp"
#include "plugin/daemon/programs.hpp"

namespace diskhb::cli {
namespace {

using drill::dlm_protocol;

constexpr unsigned dlm_port = 21064;
constexpr const char* dlm_conf_path = "/etc/dlm/dlm.conf";
constexpr const char* dlm_mismatch_text =
    "nodes with different protocols hang each other; to change the protocol, see the section DLM "
    "in /usr/share/doc/diskhb/peers.md";

bool involves_sctp(const drill::dlm_protocols& node) {
    return node.configured == dlm_protocol::sctp || node.running == dlm_protocol::sctp;
}

// A port, or a range as nft (-) or iptables (:) prints it.
bool includes_dlm_port(const std::string& word) {
    std::istringstream fields(word);
    unsigned first = 0;
    unsigned last = 0;
    (fields >> first).ignore() >> last;
    return first <= dlm_port && dlm_port <= std::max(first, last);
}

// Whether the rule has no condition, or one on SCTP or on an interface that DLM's packets meet.
bool matches_dlm(const daemon::firewall_rule& rule, const std::string& interface) {
    const auto actions = {"accept", "drop", "reject", "log", "jump", "goto", "return", "-j", "-g"};
    if (std::ranges::count(actions, rule.words.front()) != 0) {
        return true;
    }
    const bool has_interface = rule.tests_input_interface() || rule.tests_output_interface();
    if (has_interface && rule.names(interface) == rule.is_negated()) {
        return false;
    }
    if (rule.has_word({"sctp"})) {
        return std::ranges::any_of(rule.words, includes_dlm_port) ||
               !rule.has_word({"dport", "--dport", "--dports"});
    }
    return has_interface && rule.service(interface).empty() &&
           !(rule.is_negated() && rule.has_word({"saddr", "daddr", "-s", "-d"}));
}

// The rule that accepts or drops DLM's packets, in this chain or in one that it calls; may be null.
const daemon::firewall_rule* rule_for_dlm(const daemon::firewall_table& table,
                                          const std::string& chain, const std::string& interface,
                                          std::set<std::string>& visited) {
    if (!visited.insert(chain).second) {
        return nullptr;
    }
    for (const auto& rule : table.rules) {
        if (rule.chain != chain || !matches_dlm(rule, interface)) {
            continue;
        }
        if (rule.is_drop() || rule.has_word({"accept", "ACCEPT"})) {
            return &rule;
        }
        const auto* const called = rule.has_word({"jump", "goto", "-j", "-g"})
                                       ? rule_for_dlm(table, rule.words.back(), interface, visited)
                                       : nullptr;
        if (called != nullptr || rule.has_word({"goto", "-g", "return", "RETURN"})) {
            return called;
        }
    }
    return nullptr;
}

bool may_drop_dlm(const daemon::firewall_table& table, const std::string& interface) {
    return std::ranges::any_of(table.rules, [&](const auto& policy) {
        if (!policy.is_policy()) {
            return false;
        }
        std::set<std::string> visited;
        const auto* const rule = rule_for_dlm(table, policy.chain, interface, visited);
        return (rule != nullptr ? *rule : policy).is_drop();
    });
}

std::string sctp_remedy(const daemon::firewall_table& table, const std::string& interface) {
    if (table.is_of_firewalld()) {
        return fmt::format("add the port {}/sctp to the zone of {}", dlm_port, interface);
    }
    const auto command = table.accept_command(interface, "sctp");
    return command.empty() ? fmt::format("accept SCTP port {}", dlm_port)
                           : "accept them: " + command;
}

void check_sctp(const dlm_facts& facts, std::vector<diagnostic>& found) {
    const auto advise = [&](const std::string& text) {
        found.push_back({diagnostic::severity::advice, printable(text)});
    };
    if (!facts.has_sctp) {
        advise(
            "DLM needs the kernel module sctp, which cannot be loaded; install it, or allow it in "
            "/etc/modprobe.d");
    }
    for (const auto& problem : facts.firewall.problems) {
        advise("cannot check whether the firewall accepts DLM's packets: " + problem);
    }
    for (const auto& interface : facts.ring_interfaces) {
        for (const auto& table : facts.firewall.tables) {
            if (!table.is_forwarded() && may_drop_dlm(table, interface)) {
                advise(
                    fmt::format("the firewall table {} probably drops DLM's {} packets on {}; {}",
                                table.name, table.is_outgoing() ? "outgoing" : "incoming",
                                interface, sctp_remedy(table, interface)));
            }
        }
    }
}

// The last value of a key, in lines like "key=value" or "key: value".
std::string last_value(const std::string& conf, const std::string& wanted, std::string value) {
    std::istringstream lines(conf);
    for (std::string line; std::getline(lines, line);) {
        std::ranges::replace_if(
            line, [](char c) { return c == '=' || c == ':'; }, ' ');
        std::istringstream fields(line);
        if (std::string key; fields >> key && key == wanted) {
            fields >> value;
        }
    }
    return value;
}

diagnostic dlm_not_compared(const std::string& why) {
    return {diagnostic::severity::note,
            fmt::format("check by hand that {} has the same protocol on all nodes: {}",
                        dlm_conf_path, why)};
}

}  // namespace

// The default, "detect", selects TCP unless corosync.conf has the obsolete rrp_mode
// (detect_protocol in dlm_controld/action.c).
dlm_protocol dlm_protocol_in(const std::string& conf, const std::string& corosync_conf) {
    const auto value = last_value(conf, "protocol", "detect");
    const auto is = [&](const char* name, const char* number) {
        return strcasecmp(value.c_str(), name) == 0 || value == number;
    };
    const bool is_sctp = is("detect", "2") ? last_value(corosync_conf, "rrp_mode", "none") != "none"
                                           : is("sctp", "1");
    return is_sctp ? dlm_protocol::sctp : dlm_protocol::tcp;
}

drill::dlm_protocols read_dlm_protocols() {
    drill::dlm_protocols found;
    if (access(dlm_conf_path, R_OK) == 0 || errno == ENOENT) {
        found.configured =
            dlm_protocol_in(content_of(dlm_conf_path), content_of(corosync_path_default));
    }
    // 0: TCP, 1: SCTP (fs/dlm/config.c).
    if (const auto text = content_of("/sys/kernel/config/dlm/cluster/protocol"); !text.empty()) {
        found.running = text.starts_with('1') ? dlm_protocol::sctp : dlm_protocol::tcp;
    }
    return found;
}

dlm_facts find_dlm_facts(const std::vector<configured_ring>& rings,
                         const daemon::firewall& firewall) {
    dlm_facts facts{read_dlm_protocols()};
    if (!involves_sctp(facts.local)) {
        return facts;
    }
    const auto results =
        daemon::run_programs({daemon::program_call{{"modprobe", "--dry-run", "--verbose", "sctp"}}},
                             std::chrono::seconds(2));
    // Hardening guides disable the module with "install sctp /bin/false".
    const bool is_loadable =
        results[0].exit_code == 0 && results[0].output.find("install ") == std::string::npos;
    facts.has_sctp = is_loadable || !content_of("/proc/net/sctp/snmp").empty();
    facts.firewall = firewall;
    for (const auto& ring : rings) {
        facts.ring_interfaces.push_back(ring.interface);
    }
    return facts;
}

std::vector<diagnostic> check_dlm(const dlm_facts& facts) {
    std::vector<diagnostic> found;
    if (!involves_sctp(facts.local)) {
        return found;
    }
    const bool runs_on_tcp = facts.local.running == dlm_protocol::tcp;
    if (runs_on_tcp || facts.local.configured == dlm_protocol::tcp) {
        found.push_back({diagnostic::severity::advice,
                         fmt::format("{} {} protocol=sctp, but the running DLM uses {}; {}",
                                     dlm_conf_path, runs_on_tcp ? "has" : "lacks",
                                     runs_on_tcp ? "TCP" : "SCTP", dlm_mismatch_text)});
    }
    check_sctp(facts, found);
    return found;
}

diagnostic compare_dlm(const std::map<std::string, drill::dlm_protocols>& nodes) {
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
        return {running.size() > 1 ? diagnostic::severity::error : diagnostic::severity::advice,
                fmt::format("DLM is set to SCTP on {}, but to TCP on {}; {}",
                            list(dlm_protocol::sctp), list(dlm_protocol::tcp), dlm_mismatch_text)};
    }
    if (places.contains(dlm_protocol::unknown)) {
        return dlm_not_compared(
            fmt::format("diskhb-watch on {} is stopped, is too old, or may not read the file",
                        list(dlm_protocol::unknown)));
    }
    return {diagnostic::severity::note,
            fmt::format("DLM is set to {} on all nodes",
                        places.contains(dlm_protocol::sctp) ? "SCTP" : "TCP")};
}

std::optional<diagnostic> check_dlm_of_cluster(const network_users& users,
                                               const std::string& config,
                                               const std::string& socket) {
    if (!users.has_dlm && !users.dlm_uses_sctp) {
        return std::nullopt;
    }
    try {
        auto picture = ask_cluster(config, socket);
        picture.dlm[picture.local_node_id] = read_dlm_protocols();  // root may read more
        std::map<std::string, drill::dlm_protocols> nodes;
        for (const auto& [node_id, name] : picture.names) {
            nodes[watch::name_of_node(node_id, picture.names)] = picture.dlm[node_id];
        }
        return compare_dlm(nodes);
    } catch (const setup_error& problem) {
        return dlm_not_compared(problem.what());
    }
}

}  // namespace diskhb::cli
