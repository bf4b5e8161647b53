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

constexpr std::uint16_t dlm_port = 21064;
constexpr const char* dlm_conf_path = "/etc/dlm/dlm.conf";
constexpr const char* dlm_mismatch_text =
    "nodes with different protocols hang each other; to change the protocol, see the section DLM "
    "in /usr/share/doc/diskhb/peers.md";

bool involves_sctp(const drill::dlm_protocols& node) {
    return node.configured == dlm_protocol::sctp || node.running == dlm_protocol::sctp;
}

daemon::firewall_packet packet_on(const configured_ring& ring,
                                  const corosync::corosync_conf& conf) {
    daemon::firewall_packet packet{.interface = ring.interface};
    const auto* const own = corosync::find_local_node(conf, corosync::read_host_identity());
    for (const auto& node : conf.nodes) {
        const auto text = ring.link < node.ring_address.size() ? node.ring_address[ring.link] : "";
        if (const auto address = net::resolve(text, conf.totem.ip_version)) {
            (&node == own ? packet.local : packet.remote) = *address;
            packet.family = address->family;
        }
    }
    return packet;
}

// Empty if the table passes the packet.
std::string sctp_obstacle(const daemon::firewall_table& table,
                          const daemon::firewall_packet& packet) {
    const auto outcome = table.follow(packet);
    if (!outcome.is_dropped()) {
        return {};
    }
    return fmt::format(
        "the firewall table {} probably drops DLM's {} packets on {}; {}", table.name,
        packet.is_outgoing() ? "outgoing" : "incoming", packet.interface,
        table.is_of_firewalld()
            ? fmt::format("add the port {}/sctp to the zone of {}", dlm_port, packet.interface)
            : "accept them and save the rules: " +
                  table.accept_command(outcome.chain, packet, "sctp"));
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
    using enum daemon::packet_direction;
    for (auto packet : facts.ring_packets) {
        packet.protocol = "sctp";
        packet.port = dlm_port;
        for (const auto& table : facts.firewall.tables) {
            for (const auto direction : {incoming, outgoing}) {
                packet.direction = direction;
                if (const auto text = sctp_obstacle(table, packet); !text.empty()) {
                    advise(text);
                }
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

dlm_facts find_dlm_facts(const corosync::corosync_conf& conf,
                         const std::vector<configured_ring>& rings,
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
        facts.ring_packets.push_back(packet_on(ring, conf));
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
