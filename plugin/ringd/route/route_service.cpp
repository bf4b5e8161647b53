// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/route/route_service.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <net/if.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "base/clock.hpp"
#include "base/content_of.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::ringd {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - route_by_ring (warning): a route's gateway does not answer: its prefixes go over the ring
// - route_by_gateway (info): a route's gateway answers: its prefixes use the gateway again
// - route_lost (err): a route's gateway does not answer and no carrier is ready: its prefixes have
//   only the host's own routes
// - route_carrying (info): this node forwards packets that another node sends over the ring
// - route_not_carrying (info): this node no longer forwards packets that another node sends over
//   the ring

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds tick_interval{50};
// How often messages to other nodes are repeated, and how long a received message is valid.
constexpr std::chrono::milliseconds upkeep_interval{1000};
constexpr std::chrono::milliseconds word_is_good_for{3500};
constexpr unsigned route_messages_most = 64;

std::chrono::nanoseconds clock_now() { return std::chrono::nanoseconds(steady_ns()); }

running_ring* ring_of(const std::vector<std::unique_ptr<running_ring>>& rings,
                      const std::string& interface) {
    const auto found = std::find_if(rings.begin(), rings.end(), [&](const auto& ring) {
        return ring->config().interface == interface;
    });
    return found == rings.end() ? nullptr : found->get();
}

route_policy::options policy_options(const route_config& route, std::uint32_t own_id) {
    route_policy::options options{route.down_after, route.up_after, route.carriers};
    std::erase(options.carriers, own_id);
    return options;
}

std::string prefixes_text(const route_config& route) {
    std::vector<std::string> texts;
    for (const auto& prefix : route.prefixes) {
        texts.push_back(net::to_string(prefix));
    }
    return fmt::format("{}", fmt::join(texts, ", "));
}

// Any route of the host with the same prefix comes first.
constexpr std::uint32_t gateway_metric = net::guard_metric - 1;

// IPv6 has no metric 0.
std::uint32_t best_metric(const net::ip_prefix& prefix) {
    return prefix.address.family == net::ip_family::v6 ? 1 : 0;
}

// The length of the longest prefix that contains the address; nullopt if none does.
std::optional<std::uint8_t> longest_bits(const std::vector<net::ip_prefix>& prefixes,
                                         const net::ip_address& address) {
    std::optional<std::uint8_t> longest;
    for (const auto& prefix : prefixes) {
        if (prefix.contains(address)) {
            longest = std::max(longest.value_or(0), prefix.bits);
        }
    }
    return longest;
}

// The route that the kernel would choose: the longest prefix, then the lowest metric.
const net::prefix_route* best_of(const std::vector<net::prefix_route>& routes,
                                 const net::ip_address& address) {
    const net::prefix_route* best = nullptr;
    for (const auto& each : routes) {
        if (each.destination.contains(address) &&
            (best == nullptr || each.destination.bits > best->destination.bits ||
             (each.destination.bits == best->destination.bits && each.metric < best->metric))) {
            best = &each;
        }
    }
    return best;
}

}  // namespace

route_service::used_route::used_route(asio::io_context& loop, const route_config& route,
                                      std::size_t position, const route_user& user,
                                      running_ring& over)
    : config(&route),
      index(position),
      source(user.source),
      ring(&over),
      policy(policy_options(route, user.node_id)),
      probe(loop, route.probe, route.probe != route.gateway),
      interface(route.gateway_interface) {}

route_service::route_service(asio::io_context& loop, const daemon_config& config,
                             const std::vector<std::unique_ptr<running_ring>>& rings,
                             detours& shared, net::netlink& kernel, spdlog::logger& log)
    : config_(config),
      rings_(rings),
      detours_(shared),
      kernel_(kernel),
      log_(log),
      timer_(loop),
      inbox_(loop, route_messages_most, std::bind_front(&route_service::on_message, this)) {
    for (std::size_t index = 0; index < config.routes.size(); ++index) {
        const auto& route = config.routes[index];
        auto* ring = ring_of(rings, route.ring);
        if (const auto* user = route.user(config.node_id); user != nullptr) {
            used_.push_back(std::make_unique<used_route>(loop, route, index, *user, *ring));
        }
        if (route.is_carrier(config.node_id)) {
            for (const auto& user : route.users) {
                if (user.node_id != config.node_id) {
                    carried_.push_back({&route, user, ring, {}, false});
                }
            }
        }
    }
}

void route_service::start(port_evidence& evidence) {
    evidence_ = &evidence;
    check_forwarding();
    for (auto& route : used_) {
        find_gateway_interface(*route);
        keep_gateway_route(*route);
    }
    if (!used_.empty() || !carried_.empty()) {
        wait_for_tick();
    }
}

void route_service::stop() {
    is_stopping_ = true;
    timer_.cancel();
    for (auto& route : used_) {
        route->ring->set_carrier(route->index, 0);
    }
    remove_all_carried(kernel_);
    send_messages();
}

void route_service::wait_for_tick() {
    daemon::run_after(timer_, tick_interval, [this] {
        if (!is_stopping_) {
            tick();
            wait_for_tick();
        }
    });
}

void route_service::tick() {
    const auto now = clock_now();
    detour wanted;
    for (auto& route : used_) {
        step(*route, now);
        add_detour(*route, wanted);
    }
    detours_.set(detours::user::routes, std::move(wanted));
    check_carried(now);
    if (now >= next_upkeep_) {
        next_upkeep_ = now + upkeep_interval;
        check_forwarding();
        check_interfaces();
        for (auto& route : used_) {
            find_gateway_interface(*route);
            keep_gateway_route(*route);
        }
        keep_carried();
        send_messages();
    }
}

void route_service::step(used_route& route, nanoseconds now) {
    route_policy::input seen;
    if (now >= route.next_probe) {
        route.next_probe = now + route.config->probe_interval;
        seen.probe = route.probe.ask(route.interface);
        route.has_lost_probe = seen.probe == false;
    }
    route.by_arp = {};
    if (route.has_lost_probe) {
        evidence_->doubt(route.interface);
        route.by_arp = evidence_->ask(route.interface, route.config->gateway);
    }
    // A router may ignore pings, and forward all the same.
    if (seen.probe && route.by_arp.answers() && route.config->probe == route.config->gateway) {
        seen.probe = true;
    }
    const auto before = route.policy.current();
    // The carriers matter only while the gateway is not responding.
    if (!before.gateway_answers || seen.probe == false) {
        seen.usable = usable_carriers(route, now);
    }
    if (route.policy.step(seen, now)) {
        apply(route, before);
        log_change(route, before);
    }
}

// Packets lost during the change have to be retransmitted by their senders.
void route_service::apply(used_route& route, const route_policy::action& before) {
    const auto& now = route.policy.current();
    if (now.gateway_answers) {
        keep_gateway_route(route);
    } else {
        next_upkeep_ = {};  // it removes that route, after the spare ones are set
    }
    if (now.carrier == before.carrier) {
        return;
    }
    route.ring->set_carrier(route.index, now.carrier);
    for (const auto node_id : {before.carrier, now.carrier}) {
        if (node_id != 0) {
            send_to(*route.ring, node_id);
        }
    }
}

void route_service::log_change(const used_route& route, const route_policy::action& before) {
    const auto& now = route.policy.current();
    const auto& config = *route.config;
    if (now.carrier != 0) {
        daemon::log_event(
            log_, spdlog::level::warn,
            fmt::format("route {}: {} {}; packets to {} go over {} via node {} ({}), unless "
                        "another route works",
                        config.name, net::to_string(config.probe),
                        before.carrier == 0 ? "is not responding" : "is still not responding",
                        prefixes_text(config), config.ring, now.carrier, name_of(now.carrier)),
            daemon::message_id::route_by_ring);
    } else if (now.gateway_answers) {
        daemon::log_event(log_, spdlog::level::info,
                          fmt::format("route {}: {} is responding; packets to {} go via gateway {}",
                                      config.name, net::to_string(config.probe),
                                      prefixes_text(config), net::to_string(config.gateway)),
                          daemon::message_id::route_by_gateway);
    } else {
        daemon::log_event(
            log_, spdlog::level::err,
            fmt::format("route {}: {} is not responding and no carrier is ready: only other routes "
                        "of this host can reach {}",
                        config.name, net::to_string(config.probe), prefixes_text(config)),
            daemon::message_id::route_lost);
    }
}

std::vector<std::uint32_t> route_service::usable_carriers(const used_route& route,
                                                          nanoseconds now) const {
    std::vector<std::uint32_t> usable;
    if (route.ready.empty()) {
        return usable;
    }
    for (const auto& peer : route.ring->engine().statistics().peers) {
        const auto word = route.ready.find(peer.node_id);
        if (peer.hears_us && word != route.ready.end() && word->second.holds(now)) {
            usable.push_back(peer.node_id);
        }
    }
    return usable;
}

bool route_service::is_source_carried(const net::ip_address& source) const {
    return std::ranges::any_of(carried_, [&](const carried_route& each) {
        return each.is_carried && each.user.source == source;
    });
}

void route_service::check_carried(nanoseconds now) {
    bool has_changed = false;
    for (auto& each : carried_) {
        const bool wanted = each.wanted.holds(now) && can_carry(*each.config);
        if (wanted == each.is_carried) {
            continue;
        }
        each.is_carried = wanted;
        has_changed = true;
        daemon::log_event(
            log_, spdlog::level::info,
            fmt::format("route {}: {} for node {} ({}) to {}", each.config->name,
                        wanted ? "carrying packets" : "no longer carrying packets",
                        each.user.node_id, name_of(each.user.node_id), prefixes_text(*each.config)),
            wanted ? daemon::message_id::route_carrying : daemon::message_id::route_not_carrying);
    }
    if (has_changed) {
        keep_carried();
    }
}

void route_service::check_interfaces() {
    for (const auto& ring : rings_) {
        ring->check_route_interface();
    }
    for (auto& route : used_) {
        if (route->policy.current().carrier != 0) {
            accept_packets(kernel_, route->ring->route_interface_index());
        }
    }
}

void route_service::check_forwarding() {
    const std::map<net::ip_family, const char*> paths = {
        {net::ip_family::v4, "/proc/sys/net/ipv4/ip_forward"},
        {net::ip_family::v6, "/proc/sys/net/ipv6/conf/all/forwarding"}};
    for (const auto& each : carried_) {
        const auto family = each.user.source.family;
        const bool forwards = content_of(paths.at(family)) == "1\n";
        const auto [known, is_first] = forwards_.try_emplace(family, true);
        if (known->second != forwards) {
            known->second = forwards;
            if (forwards) {
                log_.info("{} is now 1: this host can carry packets for routes", paths.at(family));
            } else {
                log_.warn(
                    "{} is not 1: this host does not forward packets and cannot carry route {} for "
                    "node {}",
                    paths.at(family), each.config->name, each.user.node_id);
            }
        }
    }
}

// A node that uses the route itself can carry it only while its own gateway is responding.
bool route_service::can_carry(const route_config& route) const {
    const auto forwards = forwards_.find(route.prefixes.front().address.family);
    if (is_stopping_ || forwards == forwards_.end() || !forwards->second) {
        return false;
    }
    return std::all_of(used_.begin(), used_.end(), [&](const auto& each) {
        return each->config != &route || each->policy.current().gateway_answers;
    });
}

void route_service::on_message(std::uint32_t from, std::span<const std::byte> bytes) {
    const auto message = parse_route_message(bytes);
    if (!message || message->from != from || message->to != config_.node_id ||
        message->cluster_name != config_.cluster_name) {
        return;
    }
    const auto now = clock_now();
    const auto names = [](const std::vector<std::string>& all, const std::string& name) {
        return std::find(all.begin(), all.end(), name) != all.end();
    };
    for (auto& route : used_) {
        if (route->config->is_carrier(from)) {
            route->ready[from].update(names(message->carries, route->config->name), now,
                                      word_is_good_for);
        }
    }
    for (auto& each : carried_) {
        if (each.user.node_id == from) {
            each.wanted.update(names(message->uses, each.config->name), now, word_is_good_for);
        }
    }
    check_carried(now);
}

void route_service::send_messages() {
    for (const auto& ring : rings_) {
        std::set<std::uint32_t> partners;
        for (const auto& route : used_) {
            if (route->ring == ring.get()) {
                partners.insert(route->config->carriers.begin(), route->config->carriers.end());
            }
        }
        for (const auto& each : carried_) {
            if (each.ring == ring.get()) {
                partners.insert(each.user.node_id);
            }
        }
        partners.erase(config_.node_id);
        for (const auto node_id : partners) {
            send_to(*ring, node_id);
        }
    }
}

void route_service::send_to(running_ring& ring, std::uint32_t node_id) {
    route_message message;
    message.cluster_name = config_.cluster_name;
    message.from = config_.node_id;
    message.to = node_id;
    for (const auto& route : used_) {
        if (!is_stopping_ && route->ring == &ring && route->policy.current().carrier == node_id) {
            message.uses.push_back(route->config->name);
        }
    }
    for (const auto& each : carried_) {
        if (each.ring == &ring && each.user.node_id == node_id && can_carry(*each.config)) {
            message.carries.push_back(each.config->name);
        }
    }
    const auto text = encode(message);
    (void)ring.engine().submit_daemon_message(node_id, packet_type::control, daemon_topic::routes,
                                              std::as_bytes(std::span(text)));
}

const char* route_service::name_of(std::uint32_t node_id) const {
    for (const auto& ring : config_.rings) {
        for (const auto& peer : ring.peers) {
            if (peer.node_id == node_id && !peer.name.empty()) {
                return peer.name.c_str();
            }
        }
    }
    return "-";
}

std::vector<control::route_status> route_service::report() const {
    const auto now = clock_now();
    std::vector<control::route_status> all;
    for (const auto& route : config_.routes) {
        control::route_status one;
        one.name = route.name;
        one.ring = route.ring;
        for (const auto& prefix : route.prefixes) {
            one.prefixes.push_back(net::to_string(prefix));
        }
        for (const auto& used : used_) {
            if (used->config == &route) {
                add_use(one, *used, now);
            }
        }
        if (route.is_carrier(config_.node_id)) {
            one.can_carry = can_carry(route);
            one.carried_for.emplace();
            for (const auto& each : carried_) {
                if (each.config == &route) {
                    one.carried_for->push_back(
                        {each.user.node_id, net::to_string(each.user.source), each.is_carried});
                }
            }
        }
        all.push_back(std::move(one));
    }
    return all;
}

void route_service::add_use(control::route_status& report, const used_route& used,
                            nanoseconds now) const {
    const auto& current = used.policy.current();
    report.way = current.carrier != 0 ? "ring" : current.gateway_answers ? "gateway" : "none";
    report.carrier = current.carrier == 0 ? control::nullable<std::uint32_t>() : current.carrier;
    report.gateway = net::to_string(used.config->gateway);
    report.gateway_interface = used.interface;
    report.gateway_answers = current.gateway_answers;
    report.source = net::to_string(used.source);
    report.changes = used.policy.changes();
    const auto since = report.changes == 0 ? nanoseconds(0) : now - used.policy.since();
    report.since_ms = std::chrono::duration<double, std::milli>(since).count();
    report.carriers_ready = usable_carriers(used, now);
}

// --- Routes and rules in the kernel.

void route_service::find_gateway_interface(used_route& route) {
    if (!route.config->gateway_interface.empty()) {
        return;
    }
    net::way_to way;
    std::array<char, IF_NAMESIZE> name{};
    // Require a direct path to the gateway: if packets to the gateway go through another gateway,
    // the interface to the gateway's own network is down at the moment.
    if (kernel_.find_way(route.config->gateway, way) == 0 && way.on_link &&
        way.interface_index != route.ring->route_interface_index() &&
        if_indextoname(static_cast<unsigned>(way.interface_index), name.data()) != nullptr) {
        route.interface = name.data();
    }
}

void route_service::keep_gateway_route(used_route& route) {
    keep_cluster_ways(route);
    net::link_info link;
    if (route.interface.empty() || kernel_.find_link(route.interface, link) != 0 || !link.up) {
        return;
    }
    for (const auto& prefix : route.config->prefixes) {
        const net::prefix_route wanted{prefix, route.config->gateway, link.index, route.source,
                                       0,      gateway_metric};
        if (route.policy.current().gateway_answers) {
            note(route,
                 fmt::format("{} via gateway {}", net::to_string(prefix),
                             net::to_string(route.config->gateway)),
                 kernel_.add_prefix_route(wanted));
        } else {
            (void)kernel_.remove_prefix_route(wanted);
        }
    }
}

// The ring gets the packets for which the host has no route of its own, and those whose route is
// proven dead. Lost pings are no such proof.
void route_service::add_detour(const used_route& route, detour& all) const {
    const auto& current = route.policy.current();
    if (current.gateway_answers) {
        return;
    }
    const auto found = evidence_->ports().find(route.interface);
    const port_facts port = found == evidence_->ports().end() ? port_facts() : found->second;
    const ring_config& ring = route.ring->config();
    const int ring_index = route.ring->route_interface_index();
    // With the MTU of the network, connections do not notice the change of path.
    const std::uint32_t mtu_bytes = std::min(port.link.mtu_bytes, ring.mtu_bytes);
    for (const auto& prefix : route.config->prefixes) {
        if (port.link.up) {
            all.spare.push_back({prefix, route.config->gateway, port.link.index, route.source, 0,
                                 gateway_metric, net::spare_port_table_id});
        }
        if (current.carrier != 0) {
            all.spare.push_back(
                {prefix, {}, ring_index, route.source, mtu_bytes, 1, net::spare_ring_table_id});
            all.routed[ring.route_interface] = true;
        }
    }
    if (current.carrier == 0 || (!is_lost(port.verdict) && !route.by_arp.is_silent())) {
        return;
    }
    const auto hop =
        is_lost(port.verdict) ? "" : "rt " + address_match("nexthop", route.config->gateway);
    for (const auto& prefix : route.config->prefixes) {
        const auto match = fmt::format("{} {}/{} {}", address_match("saddr", route.source),
                                       address_match("daddr", prefix.address), prefix.bits, hop);
        all.diverted.push_back({route.interface, match, ring.link, ring_index, mtu_bytes});
    }
}

// Keeps Corosync's packets off [[route]]: a route may switch to the ring while the network still
// works, and its gateway may not forward them. Usually the more specific route of a connected
// network ensures this. Where there is no such route, each of Corosync's addresses gets a host
// route along the path that its packets would take without [[route]], for as long as it is needed.
void route_service::keep_cluster_ways(used_route& route) {
    const auto wanted = cluster_ways(route);
    if (kernel_.stall()) {
        return;  // `wanted` is incomplete
    }
    for (const auto& old : route.cluster_ways) {
        if (std::find(wanted.begin(), wanted.end(), old) == wanted.end()) {
            (void)kernel_.remove_prefix_route(old);
        }
    }
    for (const auto& way : wanted) {
        note(route, fmt::format("Corosync's route to {}", net::to_string(way.destination.address)),
             kernel_.add_prefix_route(way));
    }
    route.cluster_ways = wanted;
}

std::vector<net::prefix_route> route_service::cluster_ways(const used_route& route) {
    std::vector<net::prefix_route> ways;
    // The host's routes that do not belong to [[route]]. Read only when needed, because there may
    // be many.
    std::optional<std::vector<net::prefix_route>> foreign;
    for (const auto& address : config_.cluster_addresses) {
        const auto bits = longest_bits(route.config->prefixes, address);
        net::route_entry entry;
        if (!bits || (kernel_.find_entry(address, entry) == 0 &&
                      (!entry.is_unicast || (!entry.is_ours && entry.prefix_bits > *bits)))) {
            continue;
        }
        if (!foreign) {
            foreign = kernel_.foreign_routes(address.family);
        }
        const auto* best = best_of(*foreign, address);
        if (best != nullptr && best->destination.bits <= *bits && best->interface_index != 0) {
            net::prefix_route way;
            way.destination = {address, address.host_prefix_bits()};
            way.gateway = best->gateway;
            way.interface_index = best->interface_index;
            way.metric = best_metric(way.destination);
            ways.push_back(way);
        }
    }
    return ways;
}

// Logs each error once, until it is resolved.
void route_service::note(used_route& route, const std::string& what, int error) {
    if (error == 0 || error == EEXIST) {
        route.errors.erase(what);
        return;
    }
    if (route.errors.insert(what).second) {
        log_.error(
            "route {}: {} cannot be set: {}{}", route.config->name, what, std::strerror(error),
            error == EINVAL
                ? fmt::format("; is {} an address of this host?", net::to_string(route.source))
                : std::string());
    }
}

// Makes the kernel forward replies from outside into the ring, for the nodes whose packets we are
// currently relaying.
void route_service::keep_carried() {
    for (const auto& each : carried_) {
        const auto& source = each.user.source;
        net::prefix_route way;
        way.destination = {source, source.host_prefix_bits()};
        way.interface_index = each.ring->route_interface_index();
        way.metric = best_metric(way.destination);
        way.table_id = net::carried_table;
        if (is_source_carried(source)) {
            const int error = kernel_.add_prefix_route(way);
            const int rule_error = kernel_.add_carry_rules(source);
            for (const int one : {error, rule_error}) {
                if (one != 0 && one != EEXIST && !kernel_.stall()) {
                    log_.error("route {}: packets for {} cannot be routed into the ring: {}",
                               each.config->name, net::to_string(source), std::strerror(one));
                }
            }
            rules_.insert(source);
        } else if (rules_.erase(source) != 0) {
            (void)kernel_.remove_carry_rules(source);
            (void)kernel_.remove_prefix_route(way);
        }
    }
}

}  // namespace diskhb::ringd
