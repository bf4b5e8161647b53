// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/setup_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "diskhb/error.hpp"
#include "plugin/cli/cluster/setup_facts.hpp"
#include "plugin/cli/cluster/setup_slots.hpp"
#include "plugin/cli/common/text.hpp"
#include "plugin/corosync/conf/link_roles.hpp"

namespace diskhb::cli {

namespace {

using corosync::corosync_conf;
using net::ip_address;
using words = std::vector<std::string>;

// Whether a node has an address on this link.
bool is_used(const corosync_conf& conf, unsigned link) {
    return std::ranges::any_of(conf.nodes,
                               [&](const auto& node) { return !node.ring_address[link].empty(); });
}

// Candidates for the ring's network: /24 networks from the private ranges (RFC 1918) that are
// rarely in use.
constexpr std::array network_candidates = {"10.255.77", "10.254.77", "10.253.77",
                                           "172.31.77", "172.30.77", "192.168.177"};

// The first three bytes of an IPv4 address: "10.255.77" for "10.255.77.3".
std::string stem_of(const net::ip_address& address) {
    return fmt::format("{}.{}.{}", address.bytes[0], address.bytes[1], address.bytes[2]);
}

// Whether the cluster or this host uses addresses in this /24 network. A host may have a route to a
// wider network, such as 10.0.0.0/8, without using all of it; with `or_wider`, such a route also
// counts as use.
bool is_taken(const plan_facts& input, const std::string& stem, bool or_wider) {
    const auto is_of = [&](const net::ip_address& address) {
        return address.family == net::ip_family::v4 && stem_of(address) == stem;
    };
    for (const auto& node : input.conf.nodes) {
        for (const auto& text : node.ring_address) {
            if (const auto address = net::parse_ip_address(text); address && is_of(*address)) {
                return true;
            }
        }
    }
    const auto candidate = *net::parse_ip_prefix(stem + ".0/24");
    return std::ranges::any_of(input.host_networks, [&](const net::ip_prefix& network) {
        const bool is_default_route = network.bits == 0;
        return candidate.contains(network.address) ||
               (or_wider && !is_default_route && network.contains(candidate.address));
    });
}

std::string choose_network(const plan_facts& input) {
    if (!input.network.empty()) {
        const auto slash = input.network.find('/');
        const auto address = net::parse_ip_address(input.network.substr(0, slash));
        if (!address || address->family != net::ip_family::v4 ||
            input.network.substr(std::min(slash, input.network.size())) != "/24" ||
            address->bytes[3] != 0) {
            throw setup_error(exit_usage, fmt::format("--network {}: must be an IPv4 network with "
                                                      "a /24 prefix, such as 10.255.77.0/24",
                                                      printable(input.network)));
        }
        if (is_taken(input, stem_of(*address), false)) {
            throw setup_error(exit_usage,
                              fmt::format("--network {}: already in use by this host or this "
                                          "cluster; a ring needs a separate network",
                                          printable(input.network)));
        }
        return stem_of(*address);
    }
    for (const bool or_wider : {true, false}) {
        for (const auto* const stem : network_candidates) {
            if (!is_taken(input, stem, or_wider)) {
                return stem;
            }
        }
    }
    throw setup_error(exit_config, "no free network found; choose one with --network");
}

// Returns the first number above all links in use. If links have equal priorities, knet prefers the
// lowest number, which then belongs to a network link and not to the ring.
unsigned choose_link(const corosync_conf& conf) {
    unsigned link = 0;
    for (unsigned number = 0; number < conf.links.size(); ++number) {
        if (conf.links[number].configured) {
            link = number + 1;
        }
    }
    if (link >= conf.links.size()) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: link {} is in use, so no number above the other links is free; choose a free "
                "one with --link, and set knet_link_priority to 10 for all network links first",
                conf.path, link - 1));
    }
    return link;
}

constexpr std::uint16_t usual_probe_port = corosync::default_port - 1;

// diskhbd refuses a peer_port that a link uses; see diskhb.toml(5).
std::uint16_t free_probe_port(const corosync_conf& conf) {
    auto port = usual_probe_port;
    while (std::ranges::count(conf.links, port, &corosync::knet_link::port) != 0) {
        --port;
    }
    return port;
}

class planner {
  public:
    explicit planner(const plan_facts& input) : input_(input) {}

    setup_plan make() {
        find_ring();
        if (input_.conf.totem.ip_version == net::ip_preference::v6_only && input_.network.empty()) {
            for (auto& [id, address] : change_.ring_addrs) {  // unique local addresses, RFC 4193
                address =
                    fmt::format("fd5d:91c4:7b3e:{}::{:x}:{:x}", plan_.link, id >> 16, id & 0xffff);
            }
        }
        if (has_to_add_device()) {
            change_.device = input_.device;
        }
        if (change_.ring_link || change_.device) {
            plan_.new_conf = edited(input_.conf_text, input_.conf, change_);
        }
        add_volume_steps();
        if (input_.shell == cluster_shell::pcs) {
            add_pcs_steps();
        } else {
            add_crm_steps();
        }
        if (input_.with_quorum) {
            run("on every node: start the quorum device now, and enable it to start with Corosync",
                {"systemctl", "enable", "--now", "diskhb-quorumd.service"});
        }
        if (change_.ring_link) {
            advise_network_timers();
        }
        add_agent_steps();
        add_closing_steps();
        return std::move(plan_);
    }

  private:
    void run(std::string what, words command) {
        plan_.steps.push_back({std::move(what), std::move(command), {}, {}, false, false});
    }
    void add_manual_step(std::string what, words command = {}) {
        plan_.steps.push_back({std::move(what), std::move(command), {}, {}, true, false});
    }

    std::vector<unsigned> networks_of(const corosync_conf& conf) const {
        auto rings = input_.ring_links;
        rings.push_back(plan_.link);
        return corosync::network_links(conf, rings);
    }

    void add_closing_steps() {
        add_manual_step("if another node has no ring yet: set it up there",
                        command_for_others(input_, plan_.link));
        if (input_.ring_links.size() > 1) {
            add_manual_step(
                "on each node in turn, while the network works and diskhb.toml has all rings: "
                "restart the daemons to start the new ring; then run diskhb setup --check",
                {"systemctl", "try-restart", "diskhbd.service", "diskhb-watch.service"});
            return;
        }
        run("check the result once all nodes have completed these steps",
            {"diskhb", "setup", "--check"});
        plan_.steps.back().may_fail = true;
        plan_.steps.back().needs = precondition::connected;
    }

    // Chooses the link and the addresses of the ring. Adds no link if another node or an earlier
    // run has already added it.
    void find_ring() {
        plan_.link = input_.ring_link ? *input_.ring_link : choose_link(input_.conf);
        if (is_used(input_.conf, plan_.link)) {
            return;
        }
        const bool is_old = input_.running ? input_.running->links.contains(plan_.link)
                                           : input_.ring_link && has_resource("diskhb-ring-clone");
        if (is_old) {
            throw setup_error(
                exit_config,
                fmt::format("{0}: has no ring{1}_addr, but the cluster already uses link {1}; copy "
                            "corosync.conf from a node where it has this link, then run this again",
                            input_.conf.path, plan_.link));
        }
        if (input_.has_dlm_on_tcp) {
            throw setup_error(
                exit_config,
                "no link was added: DLM uses TCP, and some kernels do not start it over TCP if "
                "Corosync has more than one link; stop the cluster, set protocol=sctp in "
                "/etc/dlm/dlm.conf on all nodes, start the cluster, and run this again");
        }
        for (const unsigned above : networks_of(input_.conf)) {
            if (above > plan_.link && input_.conf.links[above].priority <= 1) {
                throw setup_error(
                    exit_config, fmt::format("{}: knet would prefer the ring (link {}) to the "
                                             "network (link {}); set knet_link_priority to 10 for "
                                             "link {} first, or give the ring a higher link number",
                                             input_.conf.path, plan_.link, above, above));
            }
        }
        const auto stem = choose_network(input_);
        change_.ring_link = plan_.link;
        change_.timers = input_.timers;
        change_.other_rings = input_.ring_links;
        for (const auto& [id, number] : host_numbers(input_.conf)) {
            change_.ring_addrs[id] = fmt::format("{}.{}", stem, number);
        }
    }

    void add_volume_steps() {
        if (!input_.is_formatted) {
            run("on one node: format the volume; this fails if the device is not empty",
                {"diskhb", "format", input_.volume, "--cluster", input_.conf.totem.cluster_name,
                 "--slots", std::to_string(input_.slots)});
        }
        if (input_.has_config && input_.with_quorum && !input_.has_quorum_config) {
            throw setup_error(
                exit_config,
                fmt::format("{}: has no [quorum] section; on all nodes, add the line [quorum] and "
                            "below it the line volumes = [{}], then run this again",
                            input_.config_path, toml_string(input_.volume)));
        }
        if (!input_.has_config) {
            add_config_step();
        }
        if (input_.lacks_slots) {
            run("on one node: give each node id a slot on the volume",
                {"diskhb", "slot", "add", "--config", input_.config_path});
        }
    }

    void add_config_step() {
        const auto port = free_probe_port(input_.conf);
        // Only the administrator knows an MTU that all networks of all nodes carry.
        const bool avoids = input_.conf.totem.knet_mtu_bytes != 0;
        const bool probes = avoids || input_.with_peers;
        auto content = fmt::format(
            "# See diskhb.toml(5). Keep this file the same on all nodes.\n[[ring]]\n"
            "interface = {}\nlink = {}\nvolume = {}\n{}{}{}",
            toml_string(input_.interface), plan_.link, toml_string(input_.volume),
            input_.with_peers ? "peers = true\n" : "",
            !probes || port == usual_probe_port ? "" : fmt::format("peer_port = {}\n", port),
            avoids ? "\n[paths]\navoid_faulty_network = true\n" : "");
        if (input_.with_quorum) {
            content += fmt::format("\n[quorum]\nvolumes = [{}]\n", toml_string(input_.volume));
        }
        content += corosync_section(input_.conf.path);
        std::string what = "on every node: write the diskhb configuration";
        if (probes) {
            what += fmt::format(
                "; a firewall must accept UDP port {} from the other nodes, for the probes of the "
                "network",
                port);
        }
        if (input_.with_peers) {
            what +=
                "; with peers = true, the ring also carries other traffic between the nodes, "
                "unencrypted, while the network is lost (--no-peers leaves that out)";
        }
        plan_.steps.push_back({what, {}, input_.config_path, std::move(content), false});
    }

    void add_pcs_steps() {
        if (change_.ring_link) {
            add_pcs_network_timers();
            add_pcs_totem();
            words add = {"pcs", "cluster", "link", "add"};
            for (const auto& node : input_.conf.nodes) {
                add.push_back(fmt::format("{}={}", node.name, change_.ring_addrs.at(node.node_id)));
            }
            const auto& timers = input_.timers;
            for (const auto& option :
                 {std::string("options"), fmt::format("linknumber={}", plan_.link),
                  std::string("link_priority=1"),
                  fmt::format("ping_interval={}", timers.ring_ping_interval_ms),
                  fmt::format("ping_timeout={}", timers.ring_ping_timeout_ms),
                  fmt::format("pong_count={}", timers.pong_count)}) {
                add.push_back(option);
            }
            run("on one node: add the ring to Corosync as another link; no node leaves the cluster",
                add);
        }
        activate(may_lack_reload());
        if (has_to_add_device()) {
            if (!input_.with_shim) {
                add_manual_step(
                    "on every node: install a substitute for the corosync-qdevice service; pcs "
                    "starts that service for any quorum device, and does not start Pacemaker "
                    "without it",
                    {"apt-get", "install", "diskhb-qdevice-shim"});
                plan_.steps.back().is_first = true;
            }
            // pcs only knows the model "net", hence --force. Generic options go before the model.
            run("on one node: add the quorum device; pcs warns about the model and the option "
                "votes",
                {"pcs", "quorum", "device", "add",
                 fmt::format("timeout={}", input_.device.timeout_ms),
                 fmt::format("sync_timeout={}", input_.device.sync_timeout_ms),
                 fmt::format("votes={}", input_.device.votes), "model", "disk", "--force"});
        }
    }

    // Corosync applies these changes on a reload, but pcs refuses to make them while the cluster
    // runs. The next command of pcs copies the file to all nodes.
    void add_pcs_network_timers() {
        const auto text = with_network_timers(input_.conf_text, input_.conf, change_);
        if (text != input_.conf_text) {
            plan_.steps.push_back(
                {"on one node: edit corosync.conf to shorten the timers of the network links; run "
                 "the next pcs command on the same node",
                 {},
                 input_.conf.path,
                 text,
                 false});
        }
    }

    // For links whose existing interface section is left as it is.
    void advise_network_timers() {
        const auto conf = corosync::parse_corosync_conf(plan_.new_conf, input_.conf.path);
        const auto& timers = input_.timers;
        for (const unsigned link : networks_of(conf)) {
            if (is_used(conf, link) &&
                conf.links[link].ping_timeout_ms > timers.network_ping_timeout_ms) {
                add_manual_step(fmt::format("to detect a network failure sooner, and to be able to "
                                            "avoid a faulty network: set "
                                            "knet_ping_interval: {} and knet_ping_timeout: {} for "
                                            "link {} in corosync.conf on all nodes, and reload",
                                            timers.network_ping_interval_ms,
                                            timers.network_ping_timeout_ms, link),
                                reload_command(input_.shell));
            }
        }
    }

    void add_pcs_totem() {
        words update = {"pcs", "cluster", "config", "update", "totem"};
        const auto& totem = input_.conf.totem;
        const auto& timers = input_.timers;
        const auto raise = [&](const char* key, std::uint32_t value) {
            const auto given = input_.conf.find(fmt::format("totem.{}", key));
            std::uint32_t present = 0;
            if (given) {
                (void)std::from_chars(given->data(), given->data() + given->size(), present);
            }
            if (present < value) {
                update.push_back(fmt::format("{}={}", key, value));
            }
        };
        raise("token", timers.token_ms);
        if (input_.conf.find("totem.consensus")) {
            raise("consensus", needed_consensus_ms(input_.conf, timers.token_ms));
        }
        raise("join", timers.join_ms);
        raise("token_retransmits_before_loss_const", timers.token_retransmits_before_loss);
        if (update.size() > 5) {
            run(fmt::format("on one node: raise the token timeout (now {} ms) above the time "
                            "needed to switch between links",
                            totem.token_ms),
                update);
        }
    }

    bool has_to_add_device() const {
        return input_.with_quorum && !input_.conf.find("quorum.device.model");
    }

    // Whether an earlier run may have failed between the change of the file and the reload.
    bool may_lack_reload() const {
        const bool has_link = !change_.ring_link;
        if (!input_.running) {
            return has_link && input_.record;
        }
        return (has_link && !input_.running->links.contains(plan_.link)) ||
               (has_disk_device(input_.conf) && !input_.running->has_device);
    }

    void add_crm_steps() {
        const bool is_changed = !plan_.new_conf.empty();
        if (is_changed) {
            plan_.steps.push_back(
                {fmt::format(
                     "on one node: crmsh 4 has no command for links, so write the whole file, with "
                     "the link{} and the timers added (the old file is kept as .before-diskhb)",
                     input_.with_quorum ? ", the quorum device" : ""),
                 {},
                 input_.conf.path,
                 plan_.new_conf,
                 false});
        }
        activate(is_changed || may_lack_reload());
    }

    void activate(bool has_to_copy) {
        if (has_to_copy) {
            run("copy the file to all other nodes", push_command(input_.shell));
        }
        run("on every node: start the ring now, and enable it to start before Corosync",
            {"systemctl", "enable", "--now", "diskhbd.service"});
        if (has_to_copy) {
            run("reload the file in the running Corosync; no node leaves the cluster",
                reload_command(input_.shell));
        }
    }

    void add_agent_steps() {
        if (!input_.with_agents) {
            return;
        }
        add_agent("ring", "5s");
        if (input_.with_quorum) {
            add_agent("quorum", "10s");
        }
        if (!change_.ring_link && has_resource("diskhb-ring-clone")) {
            return;
        }
        add_manual_step(
            "make a resource prefer nodes that have the network (this needs three nodes) or, with "
            "diskhb-storage, the storage; do not use a negative score: the resource could not run "
            "anywhere after all nodes had lost the network",
            input_.shell == cluster_shell::pcs
                ? words{"pcs", "constraint", "location", "RESOURCE", "rule", "score=100000",
                        "diskhb-network", "eq", "1"}
                : words{"crm", "configure", "location", "RESOURCE-network", "RESOURCE", "rule",
                        "100000:", "diskhb-network", "eq", "1"});
    }

    bool has_resource(const std::string& id) const {
        return input_.cib.find(fmt::format(" id=\"{}\"", id)) != std::string::npos;
    }

    void add_agent(const std::string& name, const std::string& interval) {
        const auto id = fmt::format("diskhb-{}", name);
        const auto agent = fmt::format("ocf:diskhb:{}", name);
        const auto every = fmt::format("interval={}", interval);
        const auto what = fmt::format("on one node: create the agent {} for all nodes", name);
        const auto clone = id + "-clone";
        if (has_resource(clone)) {
            // The clone was created from another node, and could not start on this one without a
            // ring.
            run(fmt::format("clear earlier failures of the agent {} on this node, so that it can "
                            "start",
                            id),
                {"crm_resource", "--cleanup", "--resource", id, "--node", input_.node_name});
            plan_.steps.back().may_fail = true;
        } else if (input_.shell == cluster_shell::pcs) {
            run(what, {"pcs", "resource", "create", id, agent, "op", "monitor", every,
                       "timeout=20s", "clone"});
        } else {
            if (!has_resource(id)) {
                run(what, {"crm", "configure", "primitive", id, agent, "op", "monitor", every,
                           "timeout=20s"});
            }
            run("clone the agent to all nodes", {"crm", "configure", "clone", clone, id});
        }
    }

    const plan_facts& input_;
    setup_plan plan_;
    conf_change change_;
};

}  // namespace

setup_plan plan_setup(const plan_facts& input) { return planner(input).make(); }

words command_for_others(const plan_facts& input, unsigned link) {
    words command = {"diskhb",
                     "setup",
                     input.shell == cluster_shell::pcs ? "--pcs" : "--crm",
                     "--volume",
                     input.volume,
                     "--link",
                     std::to_string(link)};
    if (input.interface != interface_default) {
        command.insert(command.end(), {"--interface", input.interface});
    }
    if (input.with_quorum) {
        command.emplace_back("--quorum");
    }
    if (!input.with_agents) {
        command.emplace_back("--no-agents");
    }
    if (!input.with_peers) {
        command.emplace_back("--no-peers");
    }
    command.emplace_back("--apply");
    return command;
}

}  // namespace diskhb::cli
