// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/routes/route_service.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "base/clock.hpp"
#include "base/content_of.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/firewall/detour_table.hpp"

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

traffic::ring_traffic* ring_of(const std::vector<std::unique_ptr<traffic::ring_traffic>>& rings,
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

// The table counts only if the host has no route. Marked packets never take the ring.
void add_spare(const net::prefix_route& route, firewall::kernel_wish& all) {
    all.routes.push_back(route);
    all.rules.push_back({.family = route.destination.address.family,
                         .priority = route.table_id,
                         .what = net::routing_rule::action::look_up,
                         .table_id = route.table_id});
    if (route.table_id == net::spare_ring_table_id) {
        all.rules.back().mark = 0;
    }
}

// Makes the kernel forward replies for `user` into the ring. This host's own packets take that way
// only if the main table has no route.
void add_carried(const net::ip_address& user, int ring_index, firewall::kernel_wish& all) {
    using action = net::routing_rule::action;
    const net::ip_prefix host{user, user.host_prefix_bits()};
    all.routes.push_back({host, {}, ring_index, {}, 0, best_metric(host), net::carried_table});
    for (const auto& [priority, what] : {std::pair(net::own_packets_priority, action::prefer_main),
                                         std::pair(net::carried_priority, action::look_up_all)}) {
        all.rules.push_back({.family = user.family,
                             .priority = priority,
                             .what = what,
                             .table_id = net::carried_table,
                             .destination = user});
    }
}

}  // namespace

route_service::used_route::used_route(const route_config& route, std::size_t position,
                                      const route_user& user, traffic::ring_traffic& over)
    : config(&route),
      index(position),
      source(user.source),
      ring(&over),
      policy(policy_options(route, user.node_id)),
      interface(route.gateway_interface) {}

route_service::route_service(asio::io_context& loop, const daemon_config& config,
                             const std::vector<std::unique_ptr<traffic::ring_traffic>>& rings,
                             const sensor::sensor& network, traffic::reconciler& shared,
                             net::netlink& kernel, spdlog::logger& log)
    : config_(config),
      rings_(rings),
      sensor_(network),
      reconciler_(shared),
      kernel_(kernel),
      log_(log),
      timer_(loop),
      inbox_(loop, route_messages_most, std::bind_front(&route_service::on_message, this)) {
    for (std::size_t index = 0; index < config.routes.size(); ++index) {
        const auto& route = config.routes[index];
        auto* ring = ring_of(rings, route.ring);
        if (const auto* user = route.user(config.node_id); user != nullptr) {
            used_.push_back(std::make_unique<used_route>(route, index, *user, *ring));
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

void route_service::start() {
    seen_ = sensor_.latest();
    check_forwarding();
    for (auto& route : used_) {
        look_at_host(*route);
    }
    want_routes();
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
    seen_ = sensor_.latest();
    const auto now = clock_now();
    for (auto& route : used_) {
        step(*route, now);
    }
    check_carried(now);
    want_routes();
    if (now >= next_upkeep_) {
        next_upkeep_ = now + upkeep_interval;
        check_forwarding();
        for (const auto& ring : rings_) {
            ring->check_route_interface();
        }
        for (auto& route : used_) {
            look_at_host(*route);
        }
        want_routes();
        log_errors();
        send_messages();
    }
}

void route_service::step(used_route& route, nanoseconds now) {
    route_policy::input seen;
    const sensor::route_state& sensed = seen_.own->routes.at(route.index);
    if (std::exchange(route.sensed, sensed).probes != sensed.probes) {
        // A router may ignore pings, and forward all the same.
        seen.probe = sensed.was_answered || (sensed.gateway == notes::network_state::answers &&
                                             route.config->probe == route.config->gateway);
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
        look_at_host(route);  // the port may have just come up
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

void route_service::check_carried(nanoseconds now) {
    for (auto& each : carried_) {
        const bool wanted = each.wanted.holds(now) && can_carry(*each.config);
        if (wanted == each.is_carried) {
            continue;
        }
        each.is_carried = wanted;
        daemon::log_event(
            log_, spdlog::level::info,
            fmt::format("route {}: {} for node {} ({}) to {}", each.config->name,
                        wanted ? "carrying packets" : "no longer carrying packets",
                        each.user.node_id, name_of(each.user.node_id), prefixes_text(*each.config)),
            wanted ? daemon::message_id::route_carrying : daemon::message_id::route_not_carrying);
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
        return std::ranges::contains(all, name);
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
    want_routes();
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

void route_service::send_to(traffic::ring_traffic& ring, std::uint32_t node_id) {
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

// --- What the kernel shall have.

void route_service::look_at_host(used_route& route) {
    if (const auto* const network =
            seen_.network(seen_.own->routes.at(route.index).interface_index)) {
        route.interface = network->link.name;
    }
    auto ways = cluster_ways(route);
    net::link_info link;
    const bool is_up =
        !route.interface.empty() && kernel_.find_link(route.interface, link) == 0 && link.up;
    if (!kernel_.stall()) {  // in which the answers are incomplete
        route.cluster_ways = std::move(ways);
        route.interface_index = is_up ? link.index : 0;
    }
}

void route_service::want_routes() {
    firewall::kernel_wish all;
    for (const auto& route : used_) {
        std::ranges::copy(route->cluster_ways, std::back_inserter(all.routes));
        for (const auto& prefix : route->config->prefixes) {
            if (route->policy.current().gateway_answers && route->interface_index != 0) {
                all.routes.push_back({prefix, route->config->gateway, route->interface_index,
                                      route->source, 0, gateway_metric});
            }
        }
        add_detour(*route, all);
    }
    for (const auto& each : carried_) {
        if (each.is_carried) {
            add_carried(each.user.source, each.ring->route_interface_index(), all);
        }
    }
    reconciler_.want(traffic::reconciler::owner::routes, std::move(all));
}

// The ring gets the packets for which the host has no route of its own, and those whose route is
// proven dead. Lost pings are no such proof.
void route_service::add_detour(const used_route& route, firewall::kernel_wish& all) const {
    const auto& current = route.policy.current();
    if (current.gateway_answers) {
        return;
    }
    const sensor::network_facts* const network = seen_.network(route.interface);
    const net::link_info port = network == nullptr ? net::link_info() : network->link;
    const bool is_port_lost = network != nullptr && is_lost(seen_.verdict_on(*network));
    const ring_config& ring = route.ring->config();
    const int ring_index = route.ring->route_interface_index();
    // With the MTU of the network, connections do not notice the change of path.
    const std::uint32_t mtu_bytes = std::min(port.mtu_bytes, ring.mtu_bytes);
    for (const auto& prefix : route.config->prefixes) {
        if (port.up) {
            add_spare({prefix, route.config->gateway, port.index, route.source, 0, gateway_metric,
                       net::spare_port_table_id},
                      all);
        }
        if (current.carrier != 0) {
            add_spare(
                {prefix, {}, ring_index, route.source, mtu_bytes, 1, net::spare_ring_table_id},
                all);
            all.routed.insert(ring.route_interface);
            all.accepting.insert(ring_index);
        }
    }
    if (current.carrier == 0 || (!is_port_lost && !is_lost(route.sensed.gateway))) {
        return;
    }
    const auto hop =
        is_port_lost ? "" : "rt " + firewall::address_match("nexthop", route.config->gateway);
    for (const auto& prefix : route.config->prefixes) {
        const auto match =
            fmt::format("{} {}/{} {}", firewall::address_match("saddr", route.source),
                        firewall::address_match("daddr", prefix.address), prefix.bits, hop);
        all.diverted.push_back({route.interface, match, ring.link, ring_index, mtu_bytes});
    }
}

// Keeps Corosync's packets off [[route]]: a route may switch to the ring while the network still
// works, and its gateway may not forward them. Usually the more specific route of a connected
// network ensures this. Where there is no such route, each of Corosync's addresses gets a host
// route along the path that its packets would take without [[route]], for as long as it is needed.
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

// Logs each error once, until it is resolved. The daemon reports a stall.
void route_service::log_errors() {
    if (kernel_.stall()) {
        return;
    }
    const auto logged = std::exchange(errors_, {});
    const auto note = [&](const route_config& route, const std::string& what, int error,
                          const std::string& hint) {
        const auto text = fmt::format("route {}: {}: {}{}", route.name, what, std::strerror(error),
                                      error == EINVAL ? hint : "");
        if (error != ETIMEDOUT && errors_.insert(text).second && !logged.contains(text)) {
            log_.error("{}", text);
        }
    };
    for (const auto& route : used_) {
        const route_config& config = *route->config;
        const auto hint =
            fmt::format("; is {} an address of this host?", net::to_string(route->source));
        for (const auto& way : route->cluster_ways) {
            if (const int error = reconciler_.error_of(way.destination); error != 0) {
                note(config,
                     fmt::format("Corosync's route to {} cannot be set",
                                 net::to_string(way.destination.address)),
                     error, hint);
            }
        }
        for (const auto& prefix : config.prefixes) {
            if (const int error = reconciler_.error_of(prefix); error != 0) {
                note(config,
                     fmt::format("{} via gateway {} cannot be set", net::to_string(prefix),
                                 net::to_string(config.gateway)),
                     error, hint);
            }
        }
    }
    for (const auto& each : carried_) {
        const net::ip_prefix user{each.user.source, each.user.source.host_prefix_bits()};
        if (const int error = reconciler_.error_of(user, net::carried_table); error != 0) {
            note(*each.config,
                 fmt::format("packets for {} cannot be routed into the ring",
                             net::to_string(user.address)),
                 error, "");
        }
    }
}

}  // namespace diskhb::ringd
