// SPDX-License-Identifier: BSD-3-Clause
// diskhb setup: prints or runs the steps that add a ring with pcs or crmsh, or checks whether a
// cluster with a ring is safe.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "diskhb/copy.hpp"
#include "diskhb/node.hpp"
#include "plugin/cli/cluster/corosync_answer.hpp"
#include "plugin/cli/cluster/dlm_check.hpp"
#include "plugin/cli/cluster/network_users.hpp"
#include "plugin/cli/cluster/removal.hpp"
#include "plugin/cli/cluster/setup_apply.hpp"
#include "plugin/cli/cluster/setup_facts.hpp"
#include "plugin/cli/cluster/setup_plan.hpp"
#include "plugin/cli/cluster/setup_quorum.hpp"
#include "plugin/cli/cluster/setup_slots.hpp"
#include "plugin/cli/common/configured_rings.hpp"
#include "plugin/cli/common/daemon_status.hpp"
#include "plugin/cli/common/json_output.hpp"
#include "plugin/cli/common/table.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/cli/common/verdict.hpp"
#include "plugin/cli/common/waiting.hpp"
#include "plugin/cli/volume/volume_access.hpp"
#include "plugin/cli/volume/volume_meter.hpp"
#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/daemon/cluster_config.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/drill/cut_guard.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::cli {
namespace {

namespace fs = std::filesystem;

struct setup_command {
    bool pcs = false;
    bool crm = false;
    bool check = false;
    bool apply = false;
    bool remove = false;
    bool keep_timers = false;
    bool json = false;
    bool with_quorum = false;
    bool without_agents = false;
    bool without_peers = false;
    std::string volume;
    std::string interface = interface_default;
    std::optional<unsigned> link;
    std::string network;
    std::string conf;
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    unsigned seconds = 3;
};

// Recommends timers for the measured latency of the volume. If the volume is not measured, for
// example because it is not formatted yet, assumes a slow array.
corosync::timers timers_for(const setup_command& command, bool is_formatted, std::size_t nodes) {
    corosync::ring_times times{50'000, 500'000};
    if (is_formatted && command.seconds != 0) {
        const auto measured = measure_volume({command.volume, std::chrono::seconds(command.seconds),
                                              false, [](auto) { return true; }});
        const auto& write = measured.write.value_or(measured.read);
        const auto poll_us = static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::microseconds>(node_options().poll_idle)
                .count());
        const auto one_way = [&](double write_us, double read_us) {
            return corosync::one_way_us(static_cast<std::uint64_t>(write_us),
                                        static_cast<std::uint64_t>(read_us), poll_us);
        };
        times = {one_way(write.p999_us, measured.read.p999_us),
                 one_way(write.max_us, measured.read.max_us)};
    }
    return corosync::advise_timers(times, static_cast<unsigned>(nodes));
}

// The interface of this host that has the node's address on this link; nullopt if there is none.
std::optional<std::string> interface_of(const corosync::corosync_conf& conf,
                                        const corosync::conf_node& node, unsigned link,
                                        const std::vector<net::interface_address>& present) {
    const auto address = net::resolve(node.ring_address[link], conf.totem.ip_version);
    const auto found = std::ranges::find_if(
        present, [&](const auto& each) { return address && each.address == *address; });
    return found == present.end() ? std::nullopt : std::optional(found->interface);
}

// Refuses to guess which link is the ring: a link whose address this host does not have may be the
// ring that was added on another node, or a network whose interface is down.
void refuse_missing_address(const corosync::corosync_conf& conf, const corosync::conf_node& node,
                            const std::vector<net::interface_address>& present) {
    for (unsigned link = 0; link < conf.links.size(); ++link) {
        if (!node.ring_address[link].empty() && !interface_of(conf, node, link, present)) {
            throw setup_error(
                exit_config,
                fmt::format("{}: link {} has the address {}, which no interface of this host has; "
                            "if another node added this link as the ring, add --link {}; if it is "
                            "a network, configure the address first",
                            conf.path, link, node.ring_address[link], link));
        }
    }
}

// Rejects a link that exists but is a network: one whose address belongs to another interface, or
// one that knet prefers to all links that are not among `rings`.
void refuse_network(const corosync::corosync_conf& conf, const corosync::conf_node& node,
                    unsigned link, const std::string& interface,
                    const std::vector<net::interface_address>& present,
                    const std::vector<unsigned>& rings) {
    if (node.ring_address[link].empty()) {
        return;
    }
    const auto found = interface_of(conf, node, link, present);
    if (found && *found != interface) {
        throw setup_error(exit_config,
                          fmt::format("link {} cannot be the ring: its address {} is on interface "
                                      "{}; correct --link, or the link in diskhb.toml",
                                      link, node.ring_address[link], *found));
    }
    for (const unsigned other : corosync::network_links(conf, rings)) {
        if (other != link && !corosync::takes_precedence(conf, link, other)) {
            return;
        }
    }
    throw setup_error(exit_config,
                      fmt::format("{}: link {} cannot be the ring, because knet would prefer it to "
                                  "all other links; correct --link, or the link in diskhb.toml; if "
                                  "it is the ring, set knet_link_priority to 10 for the network",
                                  conf.path, link));
}

// The link of the ring according to --link and diskhb.toml.
std::optional<unsigned> known_link(const setup_command& command, bool has_config) {
    if (!has_config) {
        return command.link;
    }
    const auto rings = configured_rings(command.config);
    const auto ring = std::ranges::find(rings, command.interface, &configured_ring::interface);
    if (ring == rings.end()) {
        throw setup_error(exit_config,
                          fmt::format("{}: has no [[ring]] with the interface {}; add it, or name "
                                      "the interface of the ring with --interface",
                                      command.config, command.interface));
    }
    if (ring->link >= corosync::link_count_max || command.link.value_or(ring->link) != ring->link) {
        throw setup_error(exit_config,
                          fmt::format("{}: the ring {} has link {}{}", command.config,
                                      command.interface, ring->link,
                                      command.link ? "; leave out --link, or correct the file"
                                                   : ", but the highest number is 7"));
    }
    return ring->link;
}

std::vector<net::ip_prefix> networks_of_host(net::netlink& netlink,
                                             const std::vector<net::interface_address>& present) {
    std::vector<net::ip_prefix> networks;
    for (const auto& route : netlink.foreign_routes(net::ip_family::v4)) {
        networks.push_back(route.destination);
    }
    for (const auto& each : present) {
        networks.push_back(net::network_of(each.address, each.prefix_bits));
    }
    return networks;
}

// Returns false if no readable volume is found, which usually means that the device is not
// formatted yet. Throws if the volume belongs to another cluster or has format 1, and must not be
// touched.
bool is_formatted_for(const std::string& volume, const std::string& cluster_name) {
    device::path_source source(volume, device::path_source::access::read_only);
    const auto opened = device::open_volume(source, "", io_timeout, device::volume_use::reading);
    if (!opened) {
        const auto problem = volume_error(volume, opened.error());
        if (problem.exit_code() == exit_permission || opened.error() == errc::format_1) {
            throw problem;
        }
        return false;
    }
    const std::string& found = opened->superblock.cluster_name;
    if (found != cluster_name) {
        throw setup_error(exit_cluster, fmt::format("{}: belongs to cluster '{}', not to '{}'",
                                                    volume, found, cluster_name));
    }
    return true;
}

// The record leads back to the file before the first run, also after a run that has failed half
// way or has added only a part. Without diskhb.toml, an existing record is a leftover.
setup_plan plan_with_record(plan_facts input) {
    if (input.has_config) {
        input.record = read_record(input.conf.path);
    }
    auto plan = input.with_quorum ? plan_with_quorum(input) : plan_setup(input);
    if (!plan.new_conf.empty()) {
        plan.record = conf_record{input.conf_text, plan.new_conf};
        if (input.record) {
            plan.record->before =
                undone(input.conf_text, input.conf, input.ring_links, *input.record);
        }
    }
    return plan;
}

setup_plan make_plan(const setup_command& command) {
    if (command.volume.empty() || command.volume.front() != '/') {
        throw setup_error(exit_usage,
                          "--volume: name the shared block device by its absolute path, preferably "
                          "under /dev/disk/by-id");
    }
    plan_facts input;
    input.shell = command.pcs ? cluster_shell::pcs : cluster_shell::crm;
    input.conf_text = daemon::read_text(command.conf);
    input.conf = corosync::parse_corosync_conf(input.conf_text, command.conf);
    refuse_unfit(input.conf);
    std::error_code ignored;
    input.has_config = fs::exists(fs::symlink_status(command.config, ignored));
    input.ring_link = known_link(command, input.has_config);
    if (input.has_config) {
        input.ring_links = links_of(configured_rings(command.config));
    }
    net::netlink netlink;
    const auto present = netlink.addresses();
    input.host_networks = networks_of_host(netlink, present);
    const auto* const node = corosync::find_local_node(input.conf, corosync::read_host_identity());
    if (node != nullptr) {
        input.node_name = node->name;
        if (input.ring_link) {
            refuse_network(input.conf, *node, *input.ring_link, command.interface, present,
                           input.ring_links);
        } else {
            refuse_missing_address(input.conf, *node, present);
        }
    } else if (command.apply) {
        throw setup_error(exit_config,
                          fmt::format("{}: this host is not in the nodelist: neither its name nor "
                                      "its addresses are there",
                                      command.conf));
    }
    input.volume = command.volume;
    input.interface = command.interface;
    input.network = command.network;
    input.config_path = command.config;
    input.has_quorum_config = input.has_config && has_quorum_section(command.config);
    input.running = ask_what_runs();
    const auto users = find_network_users(input.conf, {}, {});
    input.has_dlm_on_tcp =
        (users.has_dlm_resource || !users.dlm_lockspaces.empty()) && !users.dlm_uses_sctp;
    input.cib = stored_cib();
    input.is_formatted = is_formatted_for(command.volume, input.conf.totem.cluster_name);
    look_at_slots(input);
    input.with_quorum = command.with_quorum;
    input.with_shim = has_qdevice_shim();
    input.with_agents = !command.without_agents;
    input.with_peers = !command.without_peers;
    const auto nodes = std::max<std::size_t>(input.conf.nodes.size(), 2);
    input.timers = timers_for(command, input.is_formatted, nodes);
    return plan_with_record(std::move(input));
}

int run_check(const setup_command& command) {
    auto input = gather_setup({command.conf, command.config, command.socket});
    try {
        input.links = ask_corosync();
        take_running_crypto(input.conf.totem);
    } catch (const setup_error& problem) {
        input.links_problem = problem.what();
    }
    if (const auto found = check_dlm_of_cluster(input.users, command.config, command.socket)) {
        input.of_host.push_back(*found);
    }
    const auto diagnostics = check_setup(input);
    if (command.json) {
        print_output(output_of(diagnostics));
    } else {
        fmt::print("{}", folded(setup_check_text(diagnostics), terminal_width()));
    }
    return is_safe(diagnostics) ? exit_ok : exit_failed;
}

int run_remove(const setup_command& command) {
    removal_facts input;
    input.shell = command.pcs ? cluster_shell::pcs : cluster_shell::crm;
    input.conf_text = daemon::read_text(command.conf);
    input.conf = corosync::parse_corosync_conf(input.conf_text, command.conf);
    input.config_path = command.config;
    std::error_code error;
    if (!fs::exists(command.config, error) && !error) {
        fmt::print("# {} does not exist: there is nothing to remove on this node\n",
                   command.config);
        return exit_ok;
    }
    const auto host = daemon::real_host();
    const auto& node = daemon::local_node(input.conf, host);
    const auto present = net::netlink().addresses();
    const auto rings = configured_rings(command.config);
    const auto ring_links = links_of(rings);
    for (const auto& ring : rings) {
        if (ring.link >= corosync::link_count_max) {
            continue;
        }
        refuse_network(input.conf, node, ring.link, ring.interface, present, ring_links);
        input.ring_links.push_back(ring.link);
        if (net::link_info link;
            net::netlink().find_link(ring.interface, link) == 0 && link.kind == "tun") {
            input.interfaces.push_back(ring.interface);
        }
    }
    input.record = read_record(command.conf);
    input.is_in_maintenance = daemon::is_in_maintenance();
    input.has_nft = !drill::nft_program().empty();
    input.keep_timers = command.keep_timers;
    input.running = ask_what_runs();
    input.cib = stored_cib();
    input.with_shim = has_qdevice_shim();
    remove_from_cluster(input, command.socket, command.apply);
    return exit_ok;
}

// Waits while `is_due` holds for another node. `what` completes the text "node 2 ...".
void wait_for_peers(const std::string& socket, std::chrono::seconds timeout, const char* what,
                    bool (*is_due)(const peer_facts&)) {
    try {
        wait_while(timeout, true, [&] {
            const auto status = ask_status<control::ring_daemon_status>(socket);
            const auto peers = facts_of(status, ask_corosync(), "").peers;
            const auto due = std::ranges::find_if(peers, is_due);
            return due == peers.end() ? "" : fmt::format("node {} {}", due->node_id, what);
        });
    } catch (const setup_error&) {
        // The check that follows reports a daemon that does not respond.
    }
}

// Gives a new ring time to connect. A node that is not heard soon has not been set up yet. knet
// needs two pongs for a new link.
void wait_for_ring(const std::string& socket) {
    wait_for_peers(socket, std::chrono::seconds(2), "is not heard over the volume yet",
                   [](const peer_facts& peer) { return peer.on_network && !peer.heard; });
    wait_for_peers(socket, std::chrono::seconds(15), "is not connected over the ring yet",
                   [](const peer_facts& peer) { return peer.heard && !peer.on_ring; });
}

int run_setup(setup_command command) {
    if (command.pcs + command.crm + command.check != 1) {
        throw setup_error(exit_usage, "choose one of --pcs, --crm and --check");
    }
    command.conf = command.conf.empty() ? corosync_path_in(command.config)
                                        : fs::absolute(command.conf).string();
    if (command.remove) {
        return run_remove(command);
    }
    if (command.check) {
        return run_check(command);
    }
    const auto plan = make_plan(command);
    if (command.apply) {
        apply_plan(plan, command.conf, [&](precondition) { wait_for_ring(command.socket); });
    } else {
        fmt::print("{}", to_text(plan));
    }
    return exit_ok;
}

}  // namespace

verb add_setup(CLI::App& app) {
    auto options = std::make_shared<setup_command>();
    CLI::App* const command = app.add_subcommand(
        "setup", "Add or remove a ring with pcs or crmsh, or check the configuration");
    command->add_flag("--pcs", options->pcs, "use pcs");
    command->add_flag("--crm", options->crm, "use crmsh");
    command->add_flag("--check", options->check,
                      "check the running cluster and suggest a fix for each problem");
    command->add_flag("--apply", options->apply,
                      "run the steps on this host; on the other nodes, add --link");
    command->add_option("--volume", options->volume, "the shared block device");
    command->add_option("--interface", options->interface, "name of the ring's network interface")
        ->capture_default_str();
    command
        ->add_option("--link", options->link,
                     "the ring's Corosync link number; required if another node has added "
                     "the link")
        ->check(CLI::Range(0U, static_cast<unsigned>(corosync::link_count_max - 1)));
    command->add_option("--network", options->network,
                        "IPv4 network of the ring; default: a free private one");
    command->add_flag("--quorum", options->with_quorum,
                      "also set up a quorum device on the volume");
    command->add_flag("--no-agents", options->without_agents, "do not set up resource agents");
    command->add_flag("--no-peers", options->without_peers,
                      "let the ring carry only Corosync's traffic");
    command->add_option("--seconds", options->seconds, "how long to measure the volume, in seconds")
        ->check(CLI::Range(0, 3600))
        ->capture_default_str();
    command->add_option("--corosync", options->conf,
                        "corosync.conf; default: the file that the daemons read");
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    add_socket_option(*command, options->socket);
    command->add_flag("--json", options->json, "with --check: print JSON");
    auto* const remove = command->add_flag(
        "--remove", options->remove, "take agents, quorum device and all rings out of the cluster");
    remove->excludes("--check", "--volume", "--interface", "--link", "--network", "--quorum",
                     "--no-agents", "--no-peers");
    command
        ->add_flag("--keep-timers", options->keep_timers,
                   "with --remove: do not restore the former values in corosync.conf")
        ->needs(remove);
    return {command, [options] { return run_setup(*options); }};
}

}  // namespace diskhb::cli
