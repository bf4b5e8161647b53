// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/ring_config.hpp"

#include <fmt/format.h>
#include <net/if.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include "plugin/config/host_list.hpp"
#include "plugin/config/log_config.hpp"
#include "plugin/config/relay_keys.hpp"
#include "plugin/config/tuning_config.hpp"
#include "plugin/corosync/conf/timer_advice.hpp"

namespace diskhb::ringd {

namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

nanoseconds default_ttl(const corosync::knet_link& link, bool can_starve) {
    if (can_starve) {
        return milliseconds(corosync::loop_ttl_ms(link));
    }
    const milliseconds fraction(link.ping_timeout_ms / ttl_fraction_of_ping_timeout);
    return std::clamp(fraction, ttl_default_min, ttl_default_max);
}

const char* backend_name(io_backend backend) {
    return backend == io_backend::uring   ? "io_uring, if this host allows it"
           : backend == io_backend::posix ? "pread and pwrite"
                                          : "automatically selected I/O";
}

// The address of one node on the ring's link.
net::ip_address ring_address(const daemon::toml_section& section,
                             const corosync::corosync_conf& conf, const corosync::conf_node& node,
                             unsigned link, const daemon::host_questions& host) {
    const auto& text = node.ring_address[link];
    const auto here = fmt::format("node {} in {}:{}", node.node_id, conf.path, node.line);
    if (text.empty()) {
        section.fail("link", fmt::format("{} has no ring{}_addr", here, link));
    }
    const auto address = host.resolve(text, conf.totem.ip_version);
    if (!address) {
        throw daemon::not_yet(
            section.error_text("link", fmt::format("ring{}_addr {} of {} is neither an IP address "
                                                   "nor a name that this host can resolve",
                                                   link, text, here)));
    }
    if (!address->is_routable_unicast()) {
        section.fail("link", fmt::format("ring{}_addr {} of {} is a multicast, loopback, "
                                         "link-local or zero address; give each node its own "
                                         "address, from a network used for nothing else",
                                         link, text, here));
    }
    // The route to this address would lead the packets of the other link into the ring.
    for (const auto& each : conf.nodes) {
        for (unsigned other = 0; other < each.ring_address.size(); ++other) {
            const auto& used = each.ring_address[other];
            if (other != link && (used == text || net::parse_ip_address(used) == address)) {
                section.fail("link", fmt::format("ring{}_addr {} of {} is also used on link {}; "
                                                 "give the ring addresses of its own",
                                                 link, text, here, other));
            }
        }
    }
    return *address;
}

void read_addresses(const daemon::toml_section& section, const corosync::corosync_conf& conf,
                    const corosync::conf_node& local, const daemon::host_questions& host,
                    ring_config& ring) {
    ring.address = ring_address(section, conf, local, ring.link, host);
    for (const auto& node : conf.nodes) {
        if (node.node_id == local.node_id) {
            continue;
        }
        const auto address = ring_address(section, conf, node, ring.link, host);
        if (address.family != ring.address.family) {
            section.fail("link", fmt::format("nodes {} and {} in {} mix IPv4 and IPv6 on link {}",
                                             local.node_id, node.node_id, conf.path, ring.link));
        }
        if (address == ring.address ||
            std::ranges::contains(ring.peers, address, &ring_peer::address)) {
            section.fail("link",
                         fmt::format("address {} of node {} in {}:{} is used twice on link {}",
                                     net::to_string(address), node.node_id, conf.path, node.line,
                                     ring.link));
        }
        ring.peers.push_back({node.node_id, node.name, address});
    }
}

void check_against_corosync(const daemon::toml_section& section,
                            const corosync::corosync_conf& conf, const ring_config& ring) {
    const auto& link = conf.links[ring.link];
    if (!link.configured) {
        section.fail("link", fmt::format("{} has no link {}: give each node a ring{}_addr",
                                         conf.path, ring.link, ring.link));
    }
    if (link.transport != "udp") {
        section.fail("link",
                     fmt::format("link {} in {} has knet_transport {}, but a ring carries only udp",
                                 ring.link, conf.path, link.transport));
    }
    // If the ring's MTU is smaller than knet's, the TUN rejects knet's large packets, which are
    // then lost without an error.
    if (conf.totem.knet_mtu_bytes > ring.mtu_bytes) {
        section.fail("mtu", fmt::format("the ring's mtu {} is smaller than totem.knet_mtu {} in {}",
                                        ring.mtu_bytes, conf.totem.knet_mtu_bytes, conf.path));
    }
}

ring_config read_ring(daemon::toml_section& section, const corosync::corosync_conf& conf,
                      const corosync::conf_node& local, const daemon::host_questions& host) {
    ring_config ring;
    ring.interface = read_interface(section);
    ring.route_interface = route_interface_of(ring.interface);
    ring.link = read_link(section);
    for (const auto& node : conf.nodes) {
        if (node.node_id != local.node_id) {
            ring.engine.peers.push_back(node.node_id);
        }
    }
    ring.roles = read_volume_roles(section, local.node_id, ring.engine.peers);
    ring.volume = ring.roles.send_volume;
    ring.engine.receive_from = ring.roles.receive_from;
    ring.mtu_bytes = static_cast<std::uint32_t>(
        section.integer("mtu", mtu_bytes_default, net::mtu_bytes_min, net::mtu_bytes_max));
    ring.queue_packets = static_cast<std::uint32_t>(
        section.integer("queue_length", queue_packets_default, 100, 100000));
    check_against_corosync(section, conf, ring);
    ring.knet = {conf.links[ring.link].port, conf.totem.encrypted(),
                 conf.totem.crypto_cipher != "none", conf.totem.hash_bytes(), ring.mtu_bytes};
    ring.engine.node_id = local.node_id;
    ring.engine.cluster_name = conf.totem.cluster_name;
    ring.engine.ttl =
        default_ttl(conf.links[ring.link], conf.is_realtime() && host.is_loop(ring.volume));
    ring.engine.poll_spare = milliseconds(corosync::spare_poll_ms(conf.nodes.size()));
    ring.engine.receive_bytes = 0;         // no buffer: packets go straight to the TUN
    ring.engine.message_window_bytes = 0;  // no message service: IP packets do not need it
    // An idle Corosync holds the token; the ring must stay at work meanwhile.
    ring.engine.work_time = std::clamp<nanoseconds>(
        2 * milliseconds(conf.totem.hold_ms), ring.engine.work_time, std::chrono::seconds(60));
    read_tuning(section, ring.engine);
    for (const auto* key :
         {"ttl_ms", "beat_interval_ms", "flush_deadline_us", "poll_idle_ms", "poll_spare_ms"}) {
        ring.given_times.push_back(section.number(key, 0, std::numeric_limits<double>::max()));
    }
    // read_peers() needs all rings, and so runs later.
    for (const char* const key : {"peers", "peer_port", "peer_addresses"}) {
        section.take_table(key);
    }
    section.refuse_unknown_keys();
    read_addresses(section, conf, local, host, ring);
    return ring;
}

void refuse_twins(const daemon::toml_section& section, const std::vector<ring_config>& rings,
                  const ring_config& added) {
    for (const auto& ring : rings) {
        if (ring.interface == added.interface) {
            section.fail("interface", fmt::format("two rings use interface {}", added.interface));
        }
        if (ring.link == added.link) {
            section.fail("link", "two rings have the same link");
        }
        const auto theirs = volume_paths(ring.roles);
        for (const auto& path : volume_paths(added.roles)) {
            if (std::ranges::contains(theirs, path)) {
                section.fail(added.roles.is_shared ? "volume" : "send_volume",
                             fmt::format("two rings use the same volume {}; give each ring its own "
                                         "volume, so that one failure does not stop both",
                                         path));
            }
        }
    }
}

// The nodes' addresses for copy requests over the network; names that do not resolve are left out.
std::vector<network_address> read_network(const corosync::corosync_conf& conf,
                                          const daemon::host_questions& host) {
    std::vector<network_address> all;
    for (const auto& node : conf.nodes) {
        if (const auto address = host.address_of(conf, node.ring_address[0])) {
            all.push_back({node.node_id, *address});
        }
    }
    return all;
}

// Unresolved names whose addresses are needed: on all links for [[route]] and `peers`, on link
// 0 for copy requests. Names on the rings' own links have already been resolved.
std::vector<std::string> unresolved_names(const corosync::corosync_conf& conf,
                                          const daemon::host_questions& host,
                                          const daemon_config& config) {
    std::vector<std::string> names;
    for (const auto& node : conf.nodes) {
        for (std::size_t link = 0; link < node.ring_address.size(); ++link) {
            const auto& text = node.ring_address[link];
            const bool is_needed = !config.routes.empty() || !config.peers.ring.empty() ||
                                   config.paths.avoids_faulty_network ||
                                   (link == 0 && has_copies(config));
            if (is_needed && !text.empty() && !host.resolve(text, conf.totem.ip_version)) {
                names.push_back(text);
            }
        }
    }
    return names;
}

// Routes over a ring have their own interface. Its name, from route_interface_of(), must differ
// from the names of all rings' interfaces.
void refuse_interface_twins(const std::string& path, const std::vector<ring_config>& rings) {
    std::set<std::string> names;
    for (const auto& ring : rings) {
        names.insert(ring.interface);
    }
    for (const auto& ring : rings) {
        const bool has_route = ring.engine.routed_queue_bytes != 0;
        if (has_route && !names.insert(ring.route_interface).second) {
            throw setup_error(
                exit_config,
                fmt::format(
                    "{}: the routes over ring {} need an interface named {}, but a ring already "
                    "uses that name: choose another 'interface' for one of the rings",
                    path, ring.interface, ring.route_interface));
        }
    }
}

void read_routes(daemon::toml_section& top, const corosync::corosync_conf& conf,
                 const daemon::host_questions& host, daemon_config& config) {
    std::vector<std::string> names;
    for (const auto& ring : config.rings) {
        names.push_back(ring.interface);
    }
    config.routes = ringd::read_routes(top, conf, host, names);
    config.cluster_addresses = cluster_addresses(conf, host);
    for (auto& ring : config.rings) {
        const bool has_route =
            std::any_of(config.routes.begin(), config.routes.end(), [&](const auto& route) {
                return route.ring == ring.interface &&
                       (route.user(config.node_id) != nullptr || route.is_carrier(config.node_id));
            });
        if (has_route || !config.peers.ring.empty()) {
            ring.engine.routed_queue_bytes = routed_queue_bytes_default;
            ring.engine.routed_flush_bytes = routed_queue_bytes_default / 2;
            ring.engine.has_relay_queue = config.peers.relays;
        }
    }
}

// A ring is an additional Corosync link, and only knet supports more than one link.
void refuse_other_transports(const corosync::corosync_conf& conf) {
    if (conf.totem.transport != "knet") {
        throw setup_error(
            exit_config,
            fmt::format("{}: totem.transport is {}; only knet supports more than one link",
                        conf.path, conf.totem.transport));
    }
}

// Our threads must not take precedence over a Corosync with ordinary scheduling. And if Corosync
// occupies the only processor, the kernel leaves some time to ordinary threads, but none to
// real-time threads with a lower priority.
bool does_realtime_help(const corosync::corosync_conf& conf, const daemon::host_questions& host) {
    return conf.is_realtime() && host.processors > 1;
}

void read_scheduling(daemon::toml_section section, const corosync::corosync_conf& conf,
                     const daemon::host_questions& host, daemon_config& config) {
    const auto realtime = section.boolean_or_auto("realtime");
    (void)config::wants_debug_messages(section);  // only checks it
    section.refuse_unknown_keys();
    config.realtime = realtime.value_or(false);
    if (realtime.value_or(does_realtime_help(conf, host))) {
        for (auto& ring : config.rings) {
            ring.engine.realtime_priority = daemon::realtime_priority;
        }
    }
}

const char* scheduling_text(const daemon_config& config) {
    if (config.realtime) {
        return "; real-time scheduling";
    }
    const bool is_for_rings = std::ranges::any_of(
        config.rings, [](const auto& ring) { return ring.engine.realtime_priority != 0; });
    return is_for_rings ? "; real-time scheduling for the rings" : "";
}

void read_sockets(const toml::table& root, const std::string& path, daemon_config& config) {
    auto section = daemon::top_of(root, path).section("control");
    config.control_socket = daemon::read_socket(section, socket_path_default);
    config.copy_socket = section.text("copy_socket").value_or(copy_socket_path_default);
    config.request_port =
        static_cast<std::uint16_t>(section.integer("request_port", request_port_default, 0, 65535));
    section.refuse_unknown_keys();
}

bool are_all_sealed(const std::vector<ring_config>& rings) {
    return !rings.empty() && std::ranges::all_of(rings, [](const ring_config& ring) {
        return ring.engine.key.requires_seal();
    });
}

// Without the key, the first ring has peers if nobody could read that traffic on a volume. No
// default may be a reason to refuse the file.
bool implies_peers(const std::vector<ring_config>& rings) {
    std::set<std::string> names;
    for (const auto& ring : rings) {
        names.insert({ring.interface, ring.route_interface});
    }
    return are_all_sealed(rings) && names.size() == 2 * rings.size();
}

void read_peer_keys(std::vector<daemon::toml_section>& rings, const toml::table& root,
                    const nodelist_facts& facts, daemon_config& config) {
    auto& peers = config.peers;
    const bool is_asked =
        std::ranges::any_of(rings, [](auto& ring) { return ring.boolean("peers", false); });
    peers.is_implied = std::ranges::none_of(rings, [](auto& ring) { return ring.has("peers"); }) &&
                       !config::has_host_list(root) && implies_peers(config.rings);
    const bool probes = config.paths.avoids_faulty_network || peers.is_implied;
    if (probes && !is_asked && root["paths"]["avoid_faulty_network"] != true) {
        peers.port = free_peer_port(facts.conf);
    }
    for (std::size_t index = 0; index < rings.size(); ++index) {
        read_peers(rings[index], config.rings[index].interface, facts,
                   probes && !is_asked && index == 0, peers);
    }
}

daemon_config build(const toml::table& root, const std::string& path,
                    const daemon::host_questions& host) {
    auto top = daemon::top_of(root, path);
    daemon_config config;
    read_sockets(root, path, config);

    const auto conf = daemon::read_cluster(root, path, host);
    refuse_other_transports(conf);
    config.corosync_conf_path = conf.path;
    auto rings = top.sections("ring", "[[ring]]");
    if (rings.empty()) {
        top.fail("ring", "at least one [[ring]] table with link and volume is required");
    }
    const auto& local = daemon::local_node(conf, host);
    config.cluster_name = conf.totem.cluster_name;
    config.node_id = local.node_id;
    config.node_name = local.name;
    config.nodes = conf.nodes;
    for (auto& section : rings) {
        auto ring = read_ring(section, conf, local, host);
        ring.engine.key = daemon::key_in(root, path, host.was_sealed(ring.link));
        refuse_twins(section, config.rings, ring);
        config.rings.push_back(std::move(ring));
    }
    read_scheduling(top.section("process"), conf, host, config);
    nodelist_facts facts{conf, host, local.node_id, {}};
    for (const auto& ring : config.rings) {
        facts.ring_links.insert(ring.link);
    }
    auto paths = top.section("paths");
    config::read_relay_keys(paths, config.peers);
    config.paths = config::has_host_list(root) ? config::read_host_paths(paths, facts)
                                               : config::read_paths(paths, facts);
    read_peer_keys(rings, root, facts, config);
    if (config.paths.avoids_faulty_network) {
        add_nodelist_paths(facts, config.peers);
    }
    config::check_relay_keys(paths, config.peers);
    read_routes(top, conf, host, config);
    refuse_interface_twins(path, config.rings);
    config.unresolved = unresolved_names(conf, host, config);
    if (has_copies(config)) {
        config.network = read_network(conf, host);
    } else {
        config.request_port = 0;
    }
    config.settings = config::settings_in(root);
    std::erase_if(config.settings,
                  [](const auto& each) { return each.first.starts_with("quorum."); });
    return config;
}

}  // namespace

std::string interface_problem(const std::string& name) {
    const bool printable = std::all_of(name.begin(), name.end(), [](unsigned char c) {
        return c > ' ' && c < 0x7f && c != '/' && c != ':' && c != '%';
    });
    const bool is_valid =
        !name.empty() && name.size() < IFNAMSIZ && printable && name != "." && name != "..";
    return is_valid ? ""
                    : fmt::format(
                          "is not a valid interface name: it must have 1 to {} "
                          "characters, and no space, '/', ':' or '%'",
                          IFNAMSIZ - 1);
}

std::string read_interface(daemon::toml_section& section) {
    auto name = section.text("interface").value_or(interface_default);
    if (const auto problem = interface_problem(name); !problem.empty()) {
        section.fail("interface", problem);
    }
    return name;
}

unsigned read_link(daemon::toml_section& section) {
    const auto link = section.integer("link", 0, std::int64_t{corosync::link_count_max} - 1);
    if (!link) {
        section.fail(
            "",
            "'link' is missing: set it to the number of the Corosync link that this ring carries");
    }
    return static_cast<unsigned>(*link);
}

bool has_copies(const daemon_config& config) noexcept {
    return std::ranges::any_of(config.rings,
                               [](const auto& ring) { return !ring.roles.receive_from.empty(); });
}

daemon_config parse_config(std::string_view text, const std::string& path,
                           const daemon::host_questions& host) {
    return config_in(daemon::parse_toml(text, path), path, host);
}

daemon_config config_in(const toml::table& root, const std::string& path,
                        const daemon::host_questions& host) {
    // Each name is looked up once: if the name service is lost, each attempt waits for a timeout.
    std::map<std::string, std::optional<net::ip_address>> addresses;
    auto remembering = host;
    remembering.resolve = [&](const std::string& name, net::ip_preference preference) {
        if (!addresses.contains(name)) {
            addresses[name] = host.resolve(name, preference);
        }
        return addresses[name];
    };
    return build(root, path, remembering);
}

daemon_config read_config(const std::string& path, const daemon::host_questions& host) {
    return parse_config(daemon::read_text(path), path, host);
}

daemon_config sockets_in(const std::string& path) {
    daemon_config config;
    read_sockets(daemon::parse_toml(daemon::read_text(path), path), path, config);
    return config;
}

std::string describe(const daemon_config& config) {
    auto text =
        fmt::format("node {} ({}) of cluster {}, from {}; control socket {}{}\n", config.node_id,
                    config.node_name.empty() ? "-" : config.node_name, config.cluster_name,
                    config.corosync_conf_path, config.control_socket, scheduling_text(config));
    for (const auto& ring : config.rings) {
        const auto& engine = ring.engine;
        text +=
            fmt::format("ring {}: link {}, UDP port {}{}, volume {} ({})\n", ring.interface,
                        ring.link, ring.knet.port, ring.knet.encrypted ? " (knet encrypts)" : "",
                        ring.volume, backend_name(engine.backend));
        text += describe(ring.roles);
        text += fmt::format("  TUN with address {}/{}, mtu {} B, queue {} packets (pfifo)\n",
                            net::to_string(ring.address), ring.address.host_prefix_bits(),
                            ring.mtu_bytes, ring.queue_packets);
        text += tuning_text(engine);
        for (const auto& peer : ring.peers) {
            text += fmt::format("  node {} ({}) at {}, with an unreachable route as fallback\n",
                                peer.node_id, peer.name.empty() ? "-" : peer.name,
                                net::to_string(peer.address));
        }
    }
    if (are_all_sealed(config.rings)) {
        text += "all volumes must be sealed\n";
    }
    for (const auto& route : config.routes) {
        text += describe(route, config.node_id);
    }
    if (config.paths.avoids_faulty_network) {
        text += fmt::format("paths: probes use UDP port {}\n", config.peers.port);
    }
    return text + describe(config.peers) + describe(config.paths);
}

}  // namespace diskhb::ringd
