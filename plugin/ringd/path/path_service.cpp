// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/path_service.hpp"

#include <fmt/core.h>
#include <pthread.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "base/clock.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/drill_mark.hpp"

namespace diskhb::ringd {

namespace {

using namespace std::chrono_literals;

static_assert(path_policy::step_interval == network_judge::probe_interval);

// Corosync is asked every so many steps. It logs each connection that it refuses.
constexpr unsigned steps_per_query = 4;
constexpr unsigned steps_per_refused_query = 600;
// A ring that takes longer to be read, such as one between sites, is the last choice for copies.
constexpr auto ring_lag_most = 150ms;
// A network is slow if a round trip takes this much longer than eight writes and reads of the ring.
constexpr auto delay_least = 50ms;

constexpr link_set bit_of(unsigned link) noexcept { return static_cast<link_set>(1U << link); }

// The links to this node that knet has connected.
link_set links_up(const link_monitor::answer& answer, std::uint32_t node_id) noexcept {
    const auto& others = answer.links.others;
    const auto node = std::ranges::find(others, node_id, &corosync::node_links::node_id);
    link_set up = 0;
    for (unsigned link = 0; node != others.end() && link < node->links.size(); ++link) {
        if (node->links[link].connected) {
            up |= bit_of(link);
        }
    }
    return up;
}

void log_event(spdlog::logger& log, const path_event& event) {
    daemon::log_event(log, event.is_warning ? spdlog::level::warn : spdlog::level::info, event.text,
                      event.message_id);
}

bool has_corosync(const link_monitor::answer& answer) noexcept {
    return answer.links.local_node_id != 0;
}

// knet takes seconds to give a link up, and the evidence should be ready by then.
bool is_falling_silent(const peer_sight& peer) noexcept {
    return peer.unanswered_for >= 300ms && peer.silent_for && peer.silent_for < path_policy::falter;
}

// A probe has two ways to get lost, and the flow's figure may be that of a past burst.
bool loses_a_quarter(const network_finding& found) noexcept {
    constexpr double quarter = 0.25;
    return found.verdict.is_lossy(
        found.flow.loss_share > quarter ? quarter : 1 - (1 - quarter) * (1 - quarter));
}

void add_networks(const network_findings& findings, peer_sight& sight) {
    std::optional<unsigned> missed;
    for (const auto& [address, found] : findings) {
        if (found.path.node_id != sight.node_id || !found.path.link) {
            continue;
        }
        if (found.verdict.is_proven) {
            missed = std::min(missed.value_or(UINT_MAX), std::max(found.verdict.missed, 1U) - 1);
        }
        if (found.verdict.is_proven && !found.verdict.is_lost()) {
            sight.answering |= bit_of(*found.path.link);
        }
        if (loses_a_quarter(found)) {
            sight.lossy |= bit_of(*found.path.link);
        }
        if (found.flow.fault != network_fault::none) {
            sight.faulty |= bit_of(*found.path.link);
            sight.loss_percent =
                std::max(sight.loss_percent, static_cast<std::uint8_t>(found.flow.loss_percent()));
        }
    }
    sight.unanswered_for = missed.value_or(0) * network_judge::probe_interval;
}

// A node that only Corosync has is one without a ring. If the choice ignored it, the ring would
// join others to only a part of its side.
path_config with_nodes(path_config config, const std::vector<corosync::listed_node>& nodes) {
    for (const corosync::listed_node& node : nodes) {
        config.rules.votes.try_emplace(node.node_id, node.votes);
        config.names.try_emplace(node.node_id, node.name);
    }
    return config;
}

// knet adapts to a network that drops large packets, but other traffic does not. With delay or
// light loss, the network still serves that traffic better than a ring.
bool is_avoided(const network_finding& found, const path_decision& decision) {
    const auto choice = decision.peers.find(found.path.node_id);
    // Only the probes can tell an outage from a burst of loss, and only the flow from a drill.
    const bool flaps = found.flow.fault == network_fault::flapping &&
                       found.verdict.fault == network_fault::flapping;
    return choice != decision.peers.end() && choice->second.may_copy &&
           (flaps || found.flow.fault == network_fault::size || found.verdict.dropped_bytes != 0);
}

}  // namespace

path_service::path_service(const std::vector<std::unique_ptr<running_ring>>& rings,
                           spdlog::logger& log, network_watch::firewall_listener on_firewall_test)
    : log_(log), watch_(loop_, std::move(on_firewall_test)), flows_(rings) {
    for (const auto& ring : rings) {
        rings_.push_back({ring.get(), ring->config().link});
        ring_links_ |= bit_of(ring->config().link);
    }
}

void path_service::start(const daemon_config& config, const daemon::network_record& former) {
    socket_ = config.control_socket;
    record_ = former;
    const nanoseconds since(former.alone_since_ns);
    policy_.resume({since.count() == 0 ? std::nullopt : std::optional(since), former.has_left,
                    former.had_network},
                   {former.is_cut_off, former.gives_up}, nanoseconds(system_clock().now_ns()));
    port_.network.serves_nodes_alone = former.serves_nodes_alone;
    manager_.start(socket_);
    take_config(config);
    daemon::repeat(loop_, path_policy::step_interval, [this] { step(); });
    thread_ = std::thread([this] {
        (void)pthread_setname_np(pthread_self(), "dhb-paths");
        loop_.run();
    });
}

void path_service::take_config(const daemon_config& config) {
    boost::asio::post(loop_, [this, paths = config.paths, peers = config.peers] {
        loaded_ = paths;
        watch_.set_paths(peers.paths, peers.port, paths.avoids_faulty_network);
    });
}

void path_service::stop() {
    loop_.stop();
    if (thread_.joinable()) {
        thread_.join();
    }
    flows_.stop();
}

control::paths_status path_service::report() const {
    const std::lock_guard lock(mutex_);
    return status_;
}

void path_service::set_port(port_report port) {
    const std::lock_guard lock(mutex_);
    port_ = std::move(port);
}

port_report path_service::port() const {
    const std::lock_guard lock(mutex_);
    return port_;
}

network_findings path_service::findings() const {
    const std::lock_guard lock(mutex_);
    return findings_;
}

std::optional<unsigned> path_service::missed_from(const std::set<net::ip_address>& own) const {
    std::optional<unsigned> missed;
    for (const auto& [address, found] : findings()) {
        if (found.verdict.is_proven && own.contains(found.path.source)) {
            missed = std::min(missed.value_or(UINT_MAX), found.verdict.missed);
        }
    }
    if (missed) {
        return missed;
    }
    const auto report = links();
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if (std::ranges::none_of(report.local_addresses(static_cast<link_set>(~bit_of(link))),
                                 [&](const auto& each) { return own.contains(each); })) {
            continue;
        }
        if (std::ranges::any_of(report.others,
                                [&](const auto& node) { return node.links[link].connected; })) {
            return 0;
        }
        missed = UINT_MAX;
    }
    return missed;
}

std::set<std::uint32_t> path_service::partners() const {
    const std::lock_guard lock(mutex_);
    return partners_;
}

void path_service::step() {
    const nanoseconds now(system_clock().now_ns());
    const auto answer = corosync_.latest();
    config_ = with_nodes(loaded_, answer.nodes);
    if (answer.is_refused) {
        // Or the ring would wait for Corosync for ever.
        config_.rules.on_ring_most.reset();
        config_.rules.services = service_rule::stay;
    }
    read_rings(now);
    watch_.probe([&](const peer_path& path) { return surroundings_of(path, answer); });
    auto findings = watch_.findings();
    const bool is_drill = cli::drilled_node().has_value();
    is_drill_ = is_drill;
    for (auto& [address, found] : findings) {
        found.is_drilled = is_drill;
    }
    flows_.step(
        config_, watch_.port(),
        [&](const peer_path& path, unsigned link) {
            return facts_of(path.node_id, link, answer, now);
        },
        findings);

    path_input input{has_corosync(answer), flows_.is_working(), answer.votes, {}, port().network};
    input.has_corosync &= std::exchange(losses_, answer.losses) == answer.losses;
    input.manager = manager_.latest();
    input.is_drill = is_drill;
    std::vector<std::uint32_t> others;
    for (const auto& [node_id, votes] : config_.rules.votes) {
        if (node_id != config_.rules.node_id) {
            others.push_back(node_id);
            input.peers.push_back(sight_of(node_id, answer, findings, now));
        }
    }
    decision_ = policy_.step(config_.rules, input, now);
    apply(decision_);
    keep_record(input.network, now);
    keep_roles(now);
    is_in_doubt_ = decision_.blamed.is_apart || std::ranges::any_of(input.peers, is_falling_silent);
    for (auto& [address, found] : findings) {
        found.is_avoided = is_avoided(found, decision_);
    }
    tell(input, answer, std::move(findings));
    if (steps_++ % (answer.is_refused ? steps_per_refused_query : steps_per_query) == 0) {
        corosync_.ask(std::move(others));
    }
}

void path_service::read_rings(nanoseconds now) {
    for (ring_state& each : rings_) {
        each.engine = each.ring->engine().statistics();
        const std::uint64_t packets = each.ring->packets().count_of(tunnel_counter::packets_read);
        if (std::exchange(each.packets, packets) != packets) {
            each.used_at = now;
        }
    }
}

peer_sight path_service::sight_of(std::uint32_t node_id, const link_monitor::answer& answer,
                                  const network_findings& findings, nanoseconds now) const {
    peer_sight sight;
    sight.node_id = node_id;
    const link_set up = links_up(answer, node_id);
    sight.up = up & static_cast<link_set>(~ring_links_);
    const ring_state* const ring = ring_for_copies(node_id, up, now);
    sight.is_ring_sound = ring != nullptr && (up & bit_of(ring->link)) != 0;
    for (const ring_state& each : rings_) {
        const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
        const bool was_heard = peer != each.engine.peers.end() && peer->timely_ago;
        if (was_heard && peer->timely_ago < sight.silent_for.value_or(nanoseconds::max())) {
            sight.silent_for = peer->timely_ago;
            sight.incarnation = peer->incarnation;
            sight.view = parse_path_view(peer->note.bytes());
        }
    }
    add_networks(findings, sight);
    return sight;
}

// knet takes data from a link that is still down, as it is for seconds after a node's start.
const path_service::ring_state* path_service::ring_for_copies(std::uint32_t node_id, link_set up,
                                                              nanoseconds now) const {
    const ring_state* best = nullptr;
    std::pair<bool, bool> best_rank;
    for (const ring_state& each : rings_) {
        const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
        // knet's pings stop at once if the interface is taken down; its link stays up for a while.
        if (peer == each.engine.peers.end() || !peer->hears_us ||
            peer->timely_ago.value_or(nanoseconds::max()) >= path_policy::falter ||
            now - each.used_at >= config_.links[each.link].ping_gap) {
            continue;
        }
        const std::pair rank((up & bit_of(each.link)) != 0, peer->lag_p50 <= ring_lag_most);
        if (best == nullptr || rank > best_rank) {
            best = &each;
            best_rank = rank;
        }
    }
    return best;
}

flow_facts path_service::facts_of(std::uint32_t node_id, unsigned link,
                                  const link_monitor::answer& answer, nanoseconds now) const {
    flow_facts facts;
    const auto& others = answer.links.others;
    if (const auto node = std::ranges::find(others, node_id, &corosync::node_links::node_id);
        node != others.end()) {
        facts.is_up = node->links[link].connected;
        facts.data_mtu = node->links[link].data_mtu;
    }
    const auto choice = decision_.peers.find(node_id);
    const ring_state* const ring = ring_for_copies(node_id, links_up(answer, node_id), now);
    if (ring != nullptr && choice != decision_.peers.end() && choice->second.may_copy) {
        facts.ring = ring->ring;
        facts.batch_interval =
            copy_budget::interval_for(ring->ring->config().engine.max_iops, config_.names.size(),
                                      ring->engine.write_latency_p50);
    }
    return facts;
}

network_judge::surroundings path_service::surroundings_of(
    const peer_path& path, const link_monitor::answer& answer) const {
    nanoseconds ring_time{0};
    for (const ring_state& each : rings_) {
        ring_time =
            std::max(ring_time, each.engine.write_latency_p50 + each.engine.read_latency_p50);
    }
    const bool is_down = has_corosync(answer) && path.link &&
                         (links_up(answer, path.node_id) & bit_of(*path.link)) == 0;
    return {is_down, 0, delay_least + 8 * ring_time};
}

void path_service::apply(const path_decision& decision) {
    const node_note note = decision.view ? encode(*decision.view) : node_note();
    for (const ring_state& each : rings_) {
        if (!config_.has_host_list()) {  // or else peer_service writes the note
            each.ring->set_note(note);
        }
        for (const auto& [node_id, choice] : decision.peers) {
            each.ring->packets().stand_back_from(node_id, decision.closes_ring_to(node_id));
        }
    }
}

void path_service::keep_record(const own_network& network, nanoseconds now) {
    const auto alone = policy_.alone();
    const daemon::network_record record{
        decision_.blamed.is_cut_off,
        decision_.view && decision_.view->takes_over,
        record_.had_gateway || network.port == port_state::gateway_answers,
        alone.has_left,
        alone.had_network,
        alone.since.value_or(nanoseconds(0)).count(),
        decision_.blamed.gives_up,
        network.serves_nodes_alone};
    if (record.is_cut_off != record_.is_cut_off) {
        log_event(log_, mark_event(decision_.blamed));
    }
    if (std::exchange(record_, record) != record || now >= renew_at_) {
        record_error_ = daemon::write_network_record(socket_, record);
        renew_at_ = now + daemon::network_record::renewal;
    }
}

void path_service::keep_roles(nanoseconds now) {
    std::optional<rules::node_roles> roles;
    if (config_.rules.moves_services()) {
        roles = {config_.rules.node_id, config_.rules.stop_deadline, decision_.blamed.roles};
    }
    if (std::exchange(roles_, roles) != roles || now >= renew_roles_at_) {
        (void)daemon::write_roles(socket_, roles);  // the record beside it fails alike
        renew_roles_at_ = now + daemon::roles_renewal;
    }
}

control::services_status path_service::services(rules::manager_state manager) const {
    using enum rules::manager_state;
    const port_report found = port();
    const path_rules& settings = config_.rules;
    control::services_status status{
        .rule = name_of(config_.host_services.value_or(settings.services)),
        .reason = found.reason,
        .would_move = settings.moves_services() && found.network.is_affected(settings.services),
        .gives_up = decision_.blamed.gives_up,
        .has_standby_process = manager == pacemaker_busy || manager == pacemaker_settled,
        .has_ha_guests = manager == proxmox,
        .has_time_limit = settings.on_ring_most.has_value()};
    if (found.users != net::port_users::unknown) {
        status.has_clients = found.users == net::port_users::clients;
    }
    if (found.network.has_lost_other_network) {
        status.reason += ", which has failed";
    }
    return status;
}

void path_service::tell(const path_input& input, const link_monitor::answer& answer,
                        network_findings findings) {
    words_.keep_only(decision_);
    for (const auto& [node_id, choice] : decision_.peers) {
        const link_set up = links_up(answer, node_id);
        const path_facts facts{config_.names.at(node_id), has_corosync(answer),
                               (up & ring_links_) != 0, static_cast<link_set>(up & ~ring_links_)};
        for (const path_event& event : words_.take(node_id, choice, facts, findings)) {
            log_event(log_, event);
        }
    }
    control::paths_status status{
        config_.avoids_faulty_network,
        words_.status(),
        problems(input, answer, findings),
        flows_.obstacles(),
        name_of(input.network.port),
        decision_.blamed.is_cut_off,
        input.is_drill ? "" : evidence_text(decision_.blamed, config_.names),
        services(input.manager)};
    if (!record_error_.empty()) {
        status.failures.push_back("services cannot follow the network: " + record_error_);
        status.problems.push_back(status.failures.back());
    }
    // Only this thread changes status_.
    for (const std::string& problem : status.problems) {
        if (std::ranges::count(status_.problems, problem) == 0) {
            log_.warn("paths: {}", problem);
        }
    }
    const std::lock_guard lock(mutex_);
    status_ = std::move(status);
    findings_ = std::move(findings);
    partners_.clear();
    for (const std::uint32_t node_id : answer.members) {
        if (decision_.peers.contains(node_id) && !decision_.closes_ring_to(node_id)) {
            partners_.insert(node_id);
        }
    }
}

std::vector<std::string> path_service::problems(const path_input& input,
                                                const link_monitor::answer& answer,
                                                const network_findings& findings) const {
    auto all = config_.problems;
    const auto add = [&all](const std::string& text) {
        if (!text.empty() && std::ranges::count(all, text) == 0) {
            all.push_back(text);
        }
    };
    if (answer.is_refused) {
        add("Corosync refuses the connection, so the states of its links are not known; check "
            "/etc/corosync/uidgid.d/diskhb and the free space in /dev/shm, then run "
            "corosync-cfgtool -R");
    }
    for (const auto& [address, found] : findings) {
        add(found.error);
    }
    std::ranges::for_each(flows_.obstacles(), add);
    for (const peer_sight& peer : input.peers) {
        if (input.has_tap && peer.is_ring_sound && peer.view && !peer.view->acknowledges) {
            add(fmt::format(
                "no packet to node {} is duplicated, because it sends no receipts; upgrade "
                "diskhb there, and set avoid_faulty_network",
                peer.node_id));
        }
    }
    return all;
}

}  // namespace diskhb::ringd
