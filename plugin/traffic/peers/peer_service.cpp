// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/peer_service.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <utility>

#include "base/clock.hpp"
#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::ringd {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - peer_by_ring (warning): another node's address does not answer reliably over the network, or
//   Corosync reaches that node only over a ring: traffic to it goes over the ring
// - peer_by_network (info): traffic to that address uses the network again
// - peer_unanswered (err): the network to that address has failed, and traffic to it has left the
//   ring or cannot use it; the text says why

namespace {

constexpr unsigned upkeep_ticks = 10;
// Enough for a probe and a reply for each address of 128 nodes with four networks.
constexpr unsigned peer_messages_most = 1024;

constexpr const char* misleading_text =
    "answers probes, but Corosync has recently reached it only over a ring (check the members of "
    "the bond, and that the firewalls accept Corosync's ports)";

std::string loss_text(const peer_policy& policy, const flow_verdict& flow) {
    constexpr const char* unreliable = "does not answer reliably over the network";
    const network_verdict& verdict = policy.verdict();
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
            return fmt::format("{}, which {}", unreliable, fault_text(flow));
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
    if (error == reconciler::bypassed) {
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

peer_service::path_state::path_state(const peer_path& chosen)
    : path(chosen), first_token(random_incarnation() % (firewall_test_bit / 2)) {}

peer_service::peer_service(boost::asio::io_context& loop, daemon_config& config, ring_traffic& ring,
                           path_service& choice, const sensor& network, reconciler& shared,
                           net::netlink& kernel, spdlog::logger& log)
    : config_(config),
      ring_(ring),
      choice_(choice),
      log_(log),
      routes_(kernel),
      reconciler_(shared),
      sensor_(network),
      subnets_(config, ring.config().route_interface,
               [this](std::uint32_t to, std::span<const std::byte> bytes) {
                   (void)ring_.way_to(to).submit_daemon_message(to, packet_type::control,
                                                                daemon_topic::routes, bytes);
               }),
      inbox_(loop, peer_messages_most,
             [this](std::uint32_t from, auto bytes) { on_ring_probe(from, bytes); }) {}

void peer_service::add_spare(ring_traffic& ring) {
    ring.deliver_peers_to(ring_);
    rings_.push_back(&ring);
}

void peer_service::start() { take_paths(); }

void peer_service::take_config() {
    subnets_.take_config();
    take_paths();
}

void peer_service::take_paths() {
    auto& paths = config_.peers.paths;
    std::erase_if(paths, [](const auto& each) { return each.origin != path_origin::configured; });
    learned_ = subnets_.paths();
    daemon_config probed = config_;
    std::ranges::copy(learned_, std::back_inserter(probed.peers.paths));
    choice_.take_config(probed);
    std::ranges::copy_if(learned_, std::back_inserter(paths),
                         [](const auto& each) { return each.origin == path_origin::found; });
    std::erase_if(
        paths_, [&](const auto& each) { return std::ranges::count(paths, each.second.path) == 0; });
    for (const auto& path : paths) {
        paths_.try_emplace(path.address, path).first->second.filters = subnets_.verdict_on(path);
    }
    want_routes();
    follow_routes();
}

// By way of path_service, each note would be up to two steps older.
void peer_service::compare_hosts() {
    std::set<net::ip_address> confirmed;
    for (const auto& [address, state] : paths_) {
        if (state.policy.ring_answers(nanoseconds(steady_ns()))) {
            confirmed.insert(address);
        }
    }
    const node_note note = hosts_.compare(sensor_.latest(), notes_, confirmed);
    for (ring_traffic* const ring : rings_) {
        ring->ring().set_note(note);
    }
}

// Where no probe has ever passed, Corosync's link tells.
std::set<std::uint32_t> peer_service::doubted_nodes(const corosync::link_report& links) const {
    std::set<std::uint32_t> nodes;
    for (const auto& [address, state] : paths_) {
        const peer_path& path = state.path;
        const network_verdict& verdict = state.found.verdict;
        if (path.link && beating_.contains(path.node_id) && verdict.missed > 1 &&
            (!state.policy.is_overruled() ||
             view_of(path.node_id, path.link, links) != link_view::up)) {
            nodes.insert(path.node_id);
        }
    }
    return nodes;
}

void peer_service::follow_subnets(const snapshot& seen) {
    doubted_ = doubted_nodes(seen.peers->corosync.links);
    if (subnets_.step(seen, beating_, doubted_)) {
        for (auto& [address, state] : paths_) {
            state.filters = subnets_.verdict_on(state.path);
        }
        has_to_route_ = true;
    }
    if (subnets_.paths() != learned_) {
        take_paths();
    }
}

std::string peer_service::obstacle_of(const path_state& state) const {
    return state.filters.opens.empty()
               ? state.filters.drops
               : state.filters.opens + "; to carry it anyway, list it in peer_addresses";
}

std::string peer_service::why_uncarried() const {
    for (const auto& [address, state] : paths_) {
        const peer_path& path = state.path;
        const network_verdict& verdict = state.found.verdict;
        // The policy distrusts probes that have not passed since the start, but nothing shows that
        // such a network works.
        const bool is_unknown =
            !path.link && !verdict.is_proven && verdict.is_lost() &&
            (path.origin == path_origin::found || doubted_.contains(path.node_id));
        if (!beating_.contains(path.node_id) || !(state.policy.needs_ring() || is_unknown)) {
            continue;
        }
        auto why = obstacle_of(state);
        if (why.empty() && !state.is_on_ring && !(state.is_shut_out && state.uses_ring)) {
            why = why_off_ring(state);
        }
        if (!why.empty()) {
            return subnets_.text_of(path) + ": " + why;
        }
    }
    const auto others = subnets_.uncovered(true);
    return others.empty() ? "" : others.front();
}

void peer_service::tick() {
    const snapshot latest = sensor_.latest();
    const auto& seen = latest.peers;
    auto findings = seen->addresses;
    std::set<std::uint32_t> blocked;
    for (auto& [address, state] : paths_) {
        const network_finding former = std::exchange(state.found, std::move(findings[address]));
        // Our own address may have gone, and our route with it.
        has_to_route_ |= state.wants_ring && state.found.is_unroutable && !former.is_unroutable;
        if (state.policy.are_probes_blocked()) {
            blocked.insert(state.path.node_id);
        }
    }
    auto on_ring = choose_rings();
    follow_subnets(latest);
    const auto shut_out = choice_.shut_out();
    if (config_.paths.has_host_list()) {
        compare_hosts();
    }
    const auto& links = seen->corosync.links;
    for (auto& [address, state] : paths_) {
        const peer_path& path = state.path;
        peer_facts facts{state.found.verdict, state.found.is_avoided, on_ring[path.node_id],
                         view_of(path.node_id, path.link, links)};
        if (state.found.is_drilled && facts.link == link_view::up && facts.network.is_lost()) {
            facts.link = link_view::down;
        }
        if (config_.paths.has_host_list()) {
            hosts_.add_facts(address, facts);
        }
        if (path.link) {
            facts.knet_delay = config_.peers.knet_delay;
        }
        facts.depends_on_ring = view_of(path.node_id, std::nullopt, links) == link_view::down;
        facts.are_others_blocked = !path.link && blocked.contains(path.node_id);
        if (!state.filters.opens.empty()) {
            facts.ring = ring_view::absent;
        }
        state.is_shut_out = shut_out.contains(path.node_id);
        step(state, facts);
    }
    if (has_to_route_) {
        reconciler_.doubt(reconciler::owner::peers);
    }
    if (++ticks_ % upkeep_ticks == 0) {
        ring_.check_route_interface();
        has_to_route_ = true;
    }
    if (has_to_route_) {
        want_routes();
    }
    follow_routes();
    choice_.take_uncarried(why_uncarried());
    std::set<net::ip_address> carried;
    for (const auto& [address, state] : paths_) {
        if (state.is_on_ring) {
            carried.insert(address);
        }
    }
    choice_.take_carried(std::move(carried));
}

// The engine's statistics are costly, and matter only if a network is in doubt, or for host_watch.
std::map<std::uint32_t, ring_view> peer_service::choose_rings() {
    std::map<std::uint32_t, ring_view> nodes;
    const auto is_well = [](const auto& each) {
        return each.second.found.verdict.missed <= 1 && each.second.policy.network_answers();
    };
    std::map<std::uint32_t, ring_traffic*> ways;
    notes_.clear();
    const bool is_needed = !std::ranges::all_of(paths_, is_well) || config_.paths.has_host_list() ||
                           ticks_ % upkeep_ticks == 0;
    if (!is_needed) {
        return nodes;
    }
    beating_.clear();
    for (ring_traffic* const ring : rings_) {
        for (const auto& peer : ring->engine().statistics().peers) {
            const auto view =
                peer.heard_ago < path_policy::falter ? ring_view::beating : ring_view::faltering;
            ring_view& best = nodes[peer.node_id];
            if (peer.hears_us && best != ring_view::beating && best != view) {
                best = view;
                ways[peer.node_id] = ring;
                notes_[peer.node_id] = peer.note;
            }
            if (best == ring_view::beating) {
                beating_.insert(peer.node_id);
            }
        }
    }
    for (const auto& [address, state] : paths_) {
        const auto node_id = state.path.node_id;
        ring_.set_way(node_id, ways.try_emplace(node_id, &ring_).first->second->ring());
    }
    return nodes;
}

// `wanted`: a link; if unset, all links other than rings together.
link_view peer_service::view_of(std::uint32_t node_id, std::optional<unsigned> wanted,
                                const corosync::link_report& links) const {
    const auto node = std::ranges::find(links.others, node_id, &corosync::node_links::node_id);
    auto view = link_view::unknown;
    for (unsigned link = 0; node != links.others.end() && link < node->links.size(); ++link) {
        if (!node->links[link].connected) {
            continue;
        }
        const bool is_ring = std::ranges::count(config_.rings, link, &ring_config::link) != 0;
        if (!is_ring && wanted.value_or(link) == link) {
            return link_view::up;
        }
        view = link_view::down;
    }
    return view;
}

void peer_service::step(path_state& state, const peer_facts& facts) {
    const auto actions = state.policy.step(facts, nanoseconds(steady_ns()));
    if (actions.probe_ring) {
        const auto token = (state.first_token + *actions.probe_ring) |
                           (actions.probe_firewalls ? firewall_test_bit : 0);
        send_over_ring(state.path, {false, state.path.source, state.path.address, token});
    }
    if (actions.is_cut_off && !state.is_shut_out) {
        log_change(state);
    }
    // The probes go on for a node that is shut out, so that the choice knows what an open ring
    // would carry, and so that the other node does not suspect a firewall.
    state.uses_ring = actions.use_ring && state.filters.opens.empty();
    const bool wants_ring = state.uses_ring && !state.is_shut_out;
    if (std::exchange(state.wants_ring, wants_ring) != wants_ring) {
        has_to_route_ = true;
    }
}

// The path whose two addresses the probe names; null if this node has none.
peer_service::path_state* peer_service::find(const peer_probe& probe) {
    const auto found = paths_.find(probe.is_reply ? probe.target : probe.source);
    const auto& own = probe.is_reply ? probe.source : probe.target;
    return found != paths_.end() && found->second.path.source == own ? &found->second : nullptr;
}

void peer_service::on_firewall_test(const peer_probe& probe) {
    path_state* const state = find(probe);
    if (state == nullptr) {
        return;
    }
    // Anything on the network can send such a datagram; only the one that we injected counts.
    if (auto& injected = state->injected.at(probe.is_reply ? 1 : 0); injected == probe) {
        injected.reset();
        take_ring_probe(*state, probe);
    }
}

// Does not verify the token: the ring delivers nothing that is old or from another node.
void peer_service::on_ring_probe(std::uint32_t from, std::span<const std::byte> bytes) {
    const auto probe = parse_peer_probe(bytes);
    if (!probe) {
        subnets_.take_message(from, bytes);
        return;
    }
    subnets_.take_ring_probe(from, *probe);
    path_state* const state = find(*probe);
    if (state == nullptr || state->path.node_id != from || !state->filters.opens.empty()) {
        return;
    }
    if (auto claim = parse_claim(bytes.subspan(peer_probe_bytes), probe->source.family)) {
        has_to_route_ |= claims_.take(state->path, std::move(*claim), nanoseconds(steady_ns()));
    }
    // Without a route, the reverse-path filter would drop the test, and the network is lost anyway.
    if (probe->tests_firewalls() && !state->found.is_unroutable) {
        state->injected.at(probe->is_reply ? 1 : 0) = probe;
        ring_.inject(net::make_udp_packet(state->path.address, state->path.source,
                                          config_.peers.port, encode(*probe)));
    } else {
        take_ring_probe(*state, *probe);
    }
}

void peer_service::take_ring_probe(path_state& state, const peer_probe& probe) {
    if (probe.is_reply) {
        state.policy.take_ring_reply((probe.token & ~firewall_test_bit) - state.first_token,
                                     nanoseconds(steady_ns()));
    } else {
        send_over_ring(state.path, {true, probe.source, probe.target, probe.token});
    }
}

void peer_service::send_over_ring(const peer_path& path, const peer_probe& probe) {
    const auto head = encode(probe);
    std::vector<std::byte> message(head.begin(), head.end());
    append_claim(floating_of(routes_.floating(), path.source), message);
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
    wanted.floating =
        claims_.granted(wanted.all, config_.cluster_addresses, nanoseconds(steady_ns()));
    for (const auto& [address, state] : paths_) {
        if (!state.filters.opens.empty()) {
            std::erase(wanted.all, state.path);
        } else if (state.wants_ring) {
            wanted.on_ring.push_back(state.path);
        }
    }
    auto wish = routes_.wish_for(wanted);
    if (!wanted.on_ring.empty()) {
        wish.routed = {ring_.config().route_interface};
    }
    reconciler_.want(reconciler::owner::peers, std::move(wish));
    ring_.peers().set(wanted.all, wanted.network_ports, routes_.floating());
}

void peer_service::follow_routes() {
    for (auto& [address, state] : paths_) {
        const int error =
            reconciler_.error_of({address, address.host_prefix_bits()}, net::peer_table_id);
        const bool is_on_ring = state.wants_ring && error == 0;
        const bool is_new_error = std::exchange(state.route_error, error) != error && error != 0;
        const bool has_changed = std::exchange(state.is_on_ring, is_on_ring) != is_on_ring;
        if (has_changed) {
            ++state.changes;
            state.since = nanoseconds(steady_ns());
        }
        if (has_changed || is_new_error) {
            log_change(state);
        }
    }
}

std::string peer_service::why_off_ring(const path_state& state) const {
    if (state.route_error != 0) {
        return route_error_text(state.path, state.route_error);
    }
    if (!state.filters.opens.empty()) {
        return obstacle_of(state);
    }
    if (state.policy.ban() == ring_ban::network_works) {
        return fmt::format(
            "the network may still carry other traffic; check it for loss, and that all firewalls "
            "accept UDP port {}",
            config_.peers.port);
    }
    if (state.policy.ban() == ring_ban::failover) {
        return "that could keep a service on a host that clients cannot reach; repair the network, "
               "or set services = \"stay\" under [paths] on all hosts";
    }
    if (state.policy.is_overruled()) {
        return fmt::format(
            "Corosync reports no loss of that network; if this lasts, check the firewall for UDP "
            "port {}",
            config_.peers.port);
    }
    return fmt::format(
        "it does not answer over the ring; if diskhbd runs there, check that both firewalls accept "
        "UDP port {} on {}",
        config_.peers.port, ring_.config().route_interface);
}

void peer_service::log_change(const path_state& state) {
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
    } else if (state.route_error == 0 && stands_back_from(choice_.report(), state.path.node_id)) {
        log_.info("peers: {} {}, and the ring stands back from that node", who, loss);
    } else if (has_stopped(ring_.engine().statistics(), state.path.node_id)) {
        // A host that shuts down may take its network down first.
        log_.info("peers: traffic to {} has left the ring, as diskhbd has stopped there", who);
    } else {
        daemon::log_event(log_, spdlog::level::err,
                          fmt::format("peers: {} {}; traffic to it does not use the ring: {}", who,
                                      loss, why_off_ring(state)),
                          daemon::message_id::peer_unanswered);
    }
}

std::string peer_service::error_of(const path_state& state) const {
    if (state.route_error != 0) {
        return route_error_text(state.path, state.route_error);
    }
    if (state.found.error.empty() && state.policy.ban() != ring_ban::none && !state.is_on_ring &&
        !state.policy.network_answers()) {
        return fmt::format("{} does not answer probes reliably, and the ring is not used: {}",
                           peer_text(state.path), why_off_ring(state));
    }
    if (state.found.error.empty() && state.policy.why_unfit() == unfitness::misleading) {
        return fmt::format("{} {}{}", peer_text(state.path), misleading_text,
                           state.is_on_ring ? "" : "; " + why_off_ring(state));
    }
    if (hosts_.has_other_rule(state.path.node_id)) {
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
        const path_state& state = paths_.at(path.address);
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
            state.changes == 0 ? nanoseconds(0) : nanoseconds(steady_ns()) - state.since;
        one.since_ms = std::chrono::duration<double, std::milli>(since).count();
        one.packets_sent = traffic.sent.packets;
        one.bytes_sent = traffic.sent.bytes;
        one.packets_received = traffic.received.packets;
        one.bytes_received = traffic.received.bytes;
        one.error = error_of(state);
        one.found = path.origin == path_origin::found;
        if (auto obstacle = obstacle_of(state); !obstacle.empty()) {
            one.obstacle = std::move(obstacle);
        }
    }
    status.uncovered = subnets_.uncovered(false);
    if (auto why = why_uncarried(); !why.empty()) {
        status.uncarried = std::move(why);
    }
    return status;
}

}  // namespace diskhb::ringd
