// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/peer_service.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>
#include <utility>

#include "base/clock.hpp"
#include "base/content_of.hpp"
#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/file.hpp"
#include "plugin/net/udp_packet.hpp"

namespace diskhb::ringd {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - peer_by_ring (warning): another node's address does not answer reliably over the network, or
//   Corosync reaches that node only over a ring: traffic to it goes over the ring
// - peer_by_network (info): traffic to that address uses the network again
// - peer_unanswered (err): the network to that address has failed, and traffic to it has left the
//   ring or cannot use it; the text says why

namespace {

// Enough for a probe and a reply for each address of 128 nodes with four networks.
constexpr unsigned peer_messages_most = 1024;

constexpr const char* misleading_text =
    "answers probes, but Corosync has recently reached it only over a ring (check the members of "
    "the bond, and that the firewalls accept Corosync's ports)";

traffic::peer_carrier::time peers_now() { return traffic::peer_carrier::time(steady_ns()); }

std::string subnets_file(const daemon_config& config) {
    return std::filesystem::path(config.control_socket).replace_filename("diskhbd.subnets");
}

std::string loss_text(const peer_policy& policy, const sensor::flow_verdict& flow) {
    constexpr const char* unreliable = "does not answer reliably over the network";
    const sensor::network_verdict& verdict = policy.verdict();
    switch (policy.why_unfit()) {
        case unfitness::misleading:
            return misleading_text;
        case unfitness::lossy:
            return fmt::format("{}, which loses {:.0f} % of the probes", unreliable,
                               100 * verdict.loss_share);
        case unfitness::avoided:
            if (verdict.dropped_bytes != 0) {
                return fmt::format("{}, which drops packets of {} bytes, but not small ones",
                                   unreliable, verdict.dropped_bytes);
            }
            return fmt::format("{}, which {}", unreliable, sensor::fault_text(flow));
        case unfitness::none:
            break;
    }
    return unreliable;
}

std::string peer_text(const peer_path& path) {
    return fmt::format("node {} ({}) at {}", path.node_id, path.name.empty() ? "-" : path.name,
                       net::to_string(path.address));
}

bool stands_back_from(const control::paths_status& paths, std::uint32_t node_id) {
    return std::ranges::any_of(paths.nodes, [&](const control::node_path_status& path) {
        return path.node == node_id && path.ring_stands_back;
    });
}

bool has_stopped(const statistics& ring, std::uint32_t node_id) {
    const auto peer = std::ranges::find(ring.peers, node_id, &peer_status::node_id);
    return peer != ring.peers.end() && peer->state == peer_state::stopped;
}

std::string route_error_text(const peer_path& path, int error) {
    if (error == traffic::reconciler::bypassed) {
        return fmt::format(
            "a routing rule of another program takes precedence; see ip rule and ip -6 rule, and "
            "give it a priority number greater than {}",
            net::peer_priority_last);
    }
    return fmt::format("the route over the ring cannot be set: {}{}", std::strerror(error),
                       error == EINVAL ? fmt::format("; is {} an address of this host?",
                                                     net::to_string(path.source))
                                       : std::string());
}

}  // namespace

peer_service::peer_service(boost::asio::io_context& loop, daemon_config& config,
                           traffic::ring_traffic& ring, paths::path_service& choice,
                           const sensor::sensor& network, traffic::reconciler& shared,
                           net::netlink& kernel, spdlog::logger& log)
    : config_(config),
      ring_(ring),
      choice_(choice),
      log_(log),
      routes_(kernel),
      reconciler_(shared),
      sensor_(network),
      carrier_(config, random_incarnation(), content_of(subnets_file(config))),
      inbox_(loop, peer_messages_most,
             [this](std::uint32_t from, auto bytes) { on_ring_probe(from, bytes); }) {}

void peer_service::add_spare(traffic::ring_traffic& ring) {
    ring.deliver_peers_to(ring_);
    rings_.push_back(&ring);
}

void peer_service::take_config() {
    carrier_.take_config();
    take_paths();
    follow_routes();
}

void peer_service::take_paths() {
    daemon_config probed = config_;
    probed.peers.paths = carrier_.probed_paths();
    choice_.take_config(probed);
    want_routes();
}

traffic::carrier_input peer_service::read() {
    traffic::carrier_input input{
        sensor_.latest(),
        {},
        {},
        {scope_job_.take(), scope_job_.is_running(), filter_job_.take(), filter_job_.is_running()}};
    // The value by which the ring drops packets, so that no route leads them there.
    for (const auto& [address, state] : carrier_.paths()) {
        if (ring_.ring().packets().shuts_out(state.path.node_id)) {
            input.shut_out.insert(state.path.node_id);
        }
    }
    if (arp_) {
        input.subnets.arp_answers = arp_->answers();
    }
    return input;
}

void peer_service::tick() {
    traffic::carrier_input input = read();
    const bool chooses_rings = carrier_.needs_hearers(input.seen);
    for (std::size_t ring = 0; chooses_rings && ring < rings_.size(); ++ring) {
        for (const auto& peer : rings_[ring]->engine().statistics().peers) {
            if (peer.hears_us) {
                input.hearers.push_back({peer.node_id, ring, peer.heard_ago, peer.note});
            }
        }
    }
    const auto todo = carrier_.step(input, peers_now());
    if (chooses_rings) {
        for (const auto& [address, state] : carrier_.paths()) {
            ring_.set_way(state.path.node_id, rings_[state.ring]->ring());
        }
    }
    if (config_.paths.has_host_list()) {
        for (traffic::ring_traffic* const ring : rings_) {
            ring->ring().set_note(carrier_.note());
        }
    }
    act(todo.subnets);
    act(todo);
    follow_routes();
    choice_.take_uncarried(carrier_.why_uncarried());
    std::set<net::ip_address> carried;
    for (const auto& [address, state] : carrier_.paths()) {
        if (state.is_on_ring) {
            carried.insert(address);
        }
    }
    choice_.take_carried(std::move(carried));
}

void peer_service::act(const traffic::subnet_actions& todo) {
    for (const auto& [to, list] : todo.lists) {
        (void)ring_.way_to(to).submit_daemon_message(to, packet_type::control, daemon_topic::routes,
                                                     encode(list));
    }
    if (todo.uses_arp) {
        net::neighbour_socket& socket = arp_ ? *arp_ : arp_.emplace();
        for (const auto& each : todo.questions) {
            socket.ask(each.interface_index, each.asker, each.whom);
        }
    } else {
        arp_.reset();
    }
    if (todo.record) {
        // If that fails, the next diskhbd learns from the other nodes.
        (void)cli::write_record(subnets_file(config_), *todo.record);
    }
    const auto host = carrier_.subnets().host();
    if (todo.survey_scope) {
        std::vector<std::string> volumes;
        for (const ring_config& ring : config_.rings) {
            std::ranges::copy(volume_paths(ring.roles), std::back_inserter(volumes));
        }
        scope_job_.start([volumes, links = *todo.survey_scope, host] {
            return traffic::survey_scope(volumes, *host, links);
        });
    }
    if (todo.survey_filters) {
        filter_job_.start(
            [asked = *todo.survey_filters, host, ring = ring_.config().route_interface] {
                return traffic::survey_filters(asked, *host, ring);
            });
    }
}

void peer_service::act(const traffic::peer_carrier::actions& todo) {
    if (todo.has_new_paths) {
        take_paths();
    }
    for (const auto& [path, probe] : todo.probes) {
        send_over_ring(*path, probe);
    }
    for (const traffic::carried_path* const state : todo.cut_off) {
        log_change(*state);
    }
    has_to_route_ |= todo.has_to_route;
    if (has_to_route_) {
        reconciler_.doubt(traffic::reconciler::owner::peers);
    }
    if (++ticks_ % traffic::peer_carrier::steps_per_upkeep == 0) {
        if (std::exchange(checked_changes_, reconciler_.changes()) != reconciler_.changes()) {
            ring_.check_route_interface();
        }
        has_to_route_ = true;
    }
    if (has_to_route_) {
        want_routes();
    }
}

void peer_service::on_firewall_test(const peer_probe& probe) {
    if (const auto todo = carrier_.take_firewall_test(probe, peers_now()); todo.reply) {
        send_over_ring(*todo.path, *todo.reply);
    }
}

void peer_service::on_ring_probe(std::uint32_t from, std::span<const std::byte> bytes) {
    if (auto list = traffic::parse_subnet_list(bytes)) {
        carrier_.take_list(from, std::move(*list));
    }
    const auto probe = parse_peer_probe(bytes);
    const auto todo = probe ? carrier_.take_probe(from, *probe, peers_now())
                            : traffic::peer_carrier::probe_actions();
    if (todo.path == nullptr) {
        return;
    }
    if (auto claim = traffic::parse_claim(bytes.subspan(peer_probe_bytes), probe->source.family)) {
        has_to_route_ |= claims_.take(*todo.path, std::move(*claim), peers_now());
    }
    if (todo.injects) {
        ring_.inject(net::make_udp_packet(todo.path->address, todo.path->source, config_.peers.port,
                                          encode(*probe)));
        choice_.read_probes();
    } else if (todo.reply) {
        send_over_ring(*todo.path, *todo.reply);
    }
}

void peer_service::send_over_ring(const peer_path& path, const peer_probe& probe) {
    const auto head = encode(probe);
    std::vector<std::byte> message(head.begin(), head.end());
    traffic::append_claim(floating_of(routes_.floating(), path.source), message);
    (void)ring_.way_to(path.node_id)
        .submit_daemon_message(path.node_id, packet_type::control, daemon_topic::peers, message);
}

void peer_service::want_routes() {
    has_to_route_ = false;
    peer_routes::need wanted{config_.peers.paths,
                             {},
                             config_.peers.network_ports,
                             ring_.route_interface_index(),
                             ring_.config().mtu_bytes};
    wanted.network_ports.merge(std::set(sensor_.latest().peers->corosync.ports));
    wanted.floating = claims_.granted(wanted.all, config_.cluster_addresses, peers_now());
    for (const auto& [address, state] : carrier_.paths()) {
        if (!state.is_allowed()) {
            std::erase(wanted.all, state.path);
        } else if (state.wants_ring) {
            wanted.on_ring.push_back(state.path);
            if (traffic::may_hold(state.source)) {
                wanted.held.insert(state.path.source);
            }
        }
    }
    auto wish = routes_.wish_for(wanted);
    if (!wanted.on_ring.empty()) {
        wish.routed = {ring_.config().route_interface};
    }
    reconciler_.want(traffic::reconciler::owner::peers, std::move(wish));
    ring_.peers().set(wanted.all, wanted.network_ports, routes_.floating());
}

void peer_service::follow_routes() {
    const auto route_error = [&](const peer_path& path) {
        const int error = reconciler_.error_of({path.address, path.address.host_prefix_bits()},
                                               net::peer_table_id);
        return error == 0 ? std::string() : route_error_text(path, error);
    };
    for (const traffic::carried_path* const state :
         carrier_.take_routes(route_error, peers_now())) {
        log_change(*state);
    }
}

void peer_service::log_change(const traffic::carried_path& state) {
    const auto who = peer_text(state.path);
    const auto loss = loss_text(state.policy, state.found.flow);
    if (state.is_on_ring) {
        daemon::log_event(log_, spdlog::level::warn,
                          fmt::format("peers: {} {}; traffic to it goes over ring {}", who, loss,
                                      config_.peers.ring),
                          daemon::message_id::peer_by_ring);
    } else if (state.policy.network_answers()) {
        daemon::log_event(log_, spdlog::level::info,
                          fmt::format("peers: traffic to {} uses the network again", who),
                          daemon::message_id::peer_by_network);
    } else if (state.is_shut_out) {
        log_.info("peers: traffic to {} has left the ring, which is closed to that node", who);
    } else if (state.route_error.empty() &&
               stands_back_from(choice_.report(), state.path.node_id)) {
        log_.info("peers: {} {}, and the ring stands back from that node", who, loss);
    } else if (has_stopped(ring_.engine().statistics(), state.path.node_id)) {
        // A host that shuts down may take its network down first.
        log_.info("peers: traffic to {} has left the ring, as diskhbd has stopped there", who);
    } else {
        daemon::log_event(log_, spdlog::level::err,
                          fmt::format("peers: {} {}; traffic to it does not use the ring: {}", who,
                                      loss, carrier_.why_off_ring(state)),
                          daemon::message_id::peer_unanswered);
    }
}

std::string peer_service::error_of(const traffic::carried_path& state) const {
    if (state.source == traffic::source_state::missing || !state.route_error.empty()) {
        return carrier_.why_off_ring(state);
    }
    if (state.found.error.empty() && state.policy.ban() != ring_ban::none && !state.is_on_ring &&
        !state.policy.network_answers()) {
        return fmt::format("{} does not answer probes reliably, and the ring is not used: {}",
                           peer_text(state.path), carrier_.why_off_ring(state));
    }
    if (state.found.error.empty() && state.policy.why_unfit() == unfitness::misleading) {
        return fmt::format("{} {}{}", peer_text(state.path), misleading_text,
                           state.is_on_ring ? "" : "; " + carrier_.why_off_ring(state));
    }
    if (carrier_.hosts().has_other_rule(state.path.node_id)) {
        return fmt::format(
            "{} has another value of services under [paths], so \"stay\" has no effect; write the "
            "same diskhb.toml on all hosts, and reload diskhbd",
            peer_text(state.path));
    }
    return state.found.error.empty() ? reconciler_.table_error() : state.found.error;
}

control::peers_status peer_service::report() const {
    control::peers_status status{config_.peers.ring,
                                 ring_.config().route_interface,
                                 config_.peers.port,
                                 {},
                                 config_.unresolved};
    for (const auto& path : config_.peers.paths) {
        const traffic::carried_path& state = carrier_.paths().at(path.address);
        const peer_traffic& traffic = ring_.peers().traffic(path.address);
        auto& one = status.paths.emplace_back();
        one.node = path.node_id;
        one.name = path.name;
        one.address = net::to_string(path.address);
        one.source = net::to_string(path.source);
        one.link = path.link;
        one.way = state.is_on_ring ? "ring" : "network";
        one.network_answers = state.policy.network_answers();
        one.changes = state.changes;
        const auto since =
            state.changes == 0 ? traffic::peer_carrier::time(0) : peers_now() - state.since;
        one.since_ms = std::chrono::duration<double, std::milli>(since).count();
        one.packets_sent = traffic.sent.packets;
        one.bytes_sent = traffic.sent.bytes;
        one.packets_received = traffic.received.packets;
        one.bytes_received = traffic.received.bytes;
        one.error = error_of(state);
        one.found = path.origin == path_origin::found;
        if (auto obstacle = state.obstacle(); !obstacle.empty()) {
            one.obstacle = std::move(obstacle);
        }
    }
    status.uncovered = carrier_.subnets().uncovered(false);
    if (auto why = carrier_.why_uncarried(); !why.empty()) {
        status.uncarried = std::move(why);
    }
    return status;
}

}  // namespace diskhb::ringd
