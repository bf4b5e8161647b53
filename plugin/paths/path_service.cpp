// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/path_service.hpp"

#include <fmt/core.h>
#include <pthread.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "base/clock.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/drill_mark.hpp"
#include "plugin/net/neighbour_socket.hpp"
#include "plugin/paths/cluster_doubt.hpp"
#include "plugin/paths/episode/ring_sights.hpp"
#include "plugin/paths/nodes_on_ring.hpp"
#include "plugin/paths/policy/ring_choice.hpp"
#include "plugin/paths/services_report.hpp"

namespace diskhb::ringd {

namespace {

using namespace std::chrono_literals;

static_assert(path_policy::step_interval == network_judge::probe_interval);

// Corosync is asked every so many steps. It logs each connection that it refuses.
constexpr unsigned steps_per_query = 4;
constexpr unsigned steps_per_refused_query = 600;
// A busy host stalls the sensor, and `peers` needs a moment for a lost subnet.
constexpr unsigned steps_until_blind = 50;
constexpr unsigned steps_until_uncarried = 15;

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

bool has_only(link_set links, const link_monitor::answer& answer) noexcept {
    unsigned enabled = 0;
    for (const corosync::node_links& node : answer.links.others) {
        for (unsigned link = 0; link < node.links.size(); ++link) {
            enabled |= node.links[link].enabled ? bit_of(link) : 0U;
        }
    }
    return enabled != 0 && (enabled & ~unsigned{links}) == 0;
}

void log_event(spdlog::logger& log, const path_event& event) {
    daemon::log_event(log, event.is_warning ? spdlog::level::warn : spdlog::level::info, event.text,
                      event.message_id);
}

bool has_corosync(const link_monitor::answer& answer) noexcept {
    return answer.links.local_node_id != 0;
}

// Adds the addresses of this node from which it misses a living one.
host_input doubts_of(const path_input& input, const network_findings& findings,
                     const blame& blamed) {
    host_input found = host_input_of(input.peers, blamed);
    for (const auto& [address, each] : findings) {
        const auto peer = std::ranges::find(input.peers, each.path.node_id, &peer_sight::node_id);
        if (peer == input.peers.end() || !peer->is_beating()) {
            continue;
        }
        if (each.verdict.is_proven && each.verdict.missed < port_signs::doubt_after) {
            found.answered.insert(each.path.source);
        }
        const bool is_down =
            input.has_corosync && each.path.link && (peer->up & bit_of(*each.path.link)) == 0;
        if (each.verdict.is_proven ? each.verdict.missed >= port_signs::doubt_after : is_down) {
            found.doubted.insert(each.path.source);
            if (each.path.link) {
                found.missed.try_emplace(each.path.source, address);
            }
        }
    }
    return found;
}

// A probe has two ways to get lost, and the flow's figure may be that of a past burst.
bool loses_a_quarter(const network_finding& found) noexcept {
    constexpr double quarter = 0.25;
    return found.verdict.is_lossy(
        found.flow.loss_share > quarter ? quarter : 1 - (1 - quarter) * (1 - quarter));
}

void add_networks(const network_findings& findings, peer_sight& sight) {
    constexpr unsigned fluent_after = 5;
    constexpr unsigned clean_after = 12;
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
        if (found.verdict.answered >= fluent_after && found.verdict.missed <= 1) {
            sight.fluent |= bit_of(*found.path.link);
        }
        if (found.verdict.answered >= clean_after) {
            sight.clean |= bit_of(*found.path.link);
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
    const bool flaps = found.flow.fault == network_fault::flapping && found.verdict.flaps;
    return choice != decision.peers.end() && choice->second.may_copy &&
           (flaps || found.flow.fault == network_fault::size || found.verdict.dropped_bytes != 0);
}

closing_cause cause_in(const daemon::network_record& record) noexcept {
    const bool is_known =
        record.closing_reason >= static_cast<unsigned>(closing_reason::unserved) &&
        record.closing_reason <= static_cast<unsigned>(closing_reason::by_other);
    return {
        is_known ? static_cast<closing_reason>(record.closing_reason) : closing_reason::no_evidence,
        record.closed_for};
}

}  // namespace

path_service::path_service(const std::vector<std::unique_ptr<running_ring>>& rings, sensor& network,
                           episode_service& episodes, spdlog::logger& log,
                           network_watch::firewall_listener on_firewall_test)
    : sensor_(network),
      episodes_(episodes),
      log_(log),
      watch_(loop_, std::move(on_firewall_test)),
      flows_(rings) {
    for (const auto& ring : rings) {
        rings_.push_back({ring.get(), ring->config().link});
        ring_links_ |= bit_of(ring->config().link);
    }
}

void path_service::start(const daemon_config& config, const daemon::network_record& former) {
    socket_ = config.control_socket;
    record_ = former;
    policy_.resume({former.had_network, cause_in(former), former.closed}, {former.is_cut_off},
                   nanoseconds(system_clock().now_ns()));
    faults_ = loss_report(cli::is_corosync_running());
    manager_.start();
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

std::set<std::uint32_t> path_service::partners() const {
    const std::lock_guard lock(mutex_);
    return partners_;
}

std::set<std::uint32_t> path_service::shut_out() const {
    const std::lock_guard lock(mutex_);
    return shut_out_;
}

void path_service::take_uncarried(std::string why) {
    const std::lock_guard lock(mutex_);
    uncarried_ = std::move(why);
}

void path_service::take_carried(std::set<net::ip_address> addresses) {
    const std::lock_guard lock(mutex_);
    carried_ = std::move(addresses);
}

void path_service::take_relayed(std::vector<control::relayed_port_status> ports) {
    const std::lock_guard lock(mutex_);
    relayed_ = std::move(ports);
}

void path_service::step() {
    const nanoseconds now(system_clock().now_ns());
    const auto answer = corosync_.latest();
    config_ = with_nodes(loaded_, answer.nodes);
    config_.rules.services = rule_in_force(config_.rules.services, manager_.has_manager());
    if (answer.is_refused || has_only(ring_links_, answer)) {
        // Or the ring would wait for ever: for Corosync, or for a network that it does not have.
        config_.rules.services = service_rule::stay;
    }
    read_rings(now);
    choose_rings(answer, now);
    watch_.probe([&](const peer_path& path) {
        return has_corosync(answer) && path.link &&
               (links_up(answer, path.node_id) & bit_of(*path.link)) == 0;
    });
    auto findings = watch_.findings();
    const bool is_drill = cli::drilled_node().has_value();
    for (auto& [address, found] : findings) {
        found.is_drilled = is_drill;
    }
    flows_.step(
        config_, watch_.port(),
        [&](const peer_path& path, unsigned link) { return facts_of(path.node_id, link, answer); },
        findings);

    const auto own = sensor_.latest().own;
    const proxmox_state proxmox = manager_.proxmox();
    path_input input{has_corosync(answer),
                     flows_.is_working(),
                     answer.votes,
                     {},
                     network_of(*own, proxmox),
                     is_drill,
                     proxmox};
    input.has_corosync &= std::exchange(losses_, answer.losses) == answer.losses;
    std::vector<std::uint32_t> others;
    for (const auto& [node_id, votes] : config_.rules.votes) {
        if (node_id != config_.rules.node_id) {
            others.push_back(node_id);
            input.peers.push_back(sight_of(node_id, answer, findings));
        }
    }
    decision_ = recorder_.step(policy_, config_.rules, input, now);
    apply(decision_);
    muter_.step(decision_, config_, findings, *own);
    keep_record(input, now);
    manager_.publish({decision_.blamed.is_cut_off, nodes_on_ring(input, decision_, config_.rules)});
    name_partners(answer);
    for (auto& [address, found] : findings) {
        found.is_avoided = is_avoided(found, decision_);
    }
    peer_states peers{std::move(findings), answer, is_drill};
    peers.for_host = doubts_of(input, peers.addresses, decision_.blamed);
    tell(input, peers, *own);
    find_episodes(input, peers, *own);
    sensor_.publish(std::move(peers));
    if (steps_++ % (answer.is_refused ? steps_per_refused_query : steps_per_query) == 0) {
        corosync_.ask(std::move(others));
    }
}

// What a sensor has found that hangs, or cannot read the host, is no evidence.
rules::own_network path_service::network_of(const own_states& own, proxmox_state proxmox) {
    rules::own_network network = own.summary;
    const bool is_blind = !own.tables || std::chrono::steady_clock::now() - own.taken_at >= 700ms;
    blind_for_ = is_blind ? std::min(blind_for_ + 1, steps_until_blind) : 0;
    if (is_blind) {
        network.is_relayed = false;
        network.of_services = network.of_guests = rules::client_reach::unknown;
    }
    const std::lock_guard lock(mutex_);
    network.has_uncarried_subnet = !uncarried_.empty();
    const bool counts = network.has_uncarried_subnet && needs_all_subnets(config_.rules, proxmox);
    uncarried_for_ = counts ? std::min(uncarried_for_ + 1, steps_until_uncarried) : 0;
    return network;
}

void path_service::read_rings(nanoseconds now) {
    for (ring_state& each : rings_) {
        each.engine = each.ring->engine().statistics();
        each.wait = mean_wait(each.wait, each.engine.io_pending);
        const std::uint64_t packets = each.ring->packets().count_of(tunnel_counter::packets_read);
        if (std::exchange(each.packets, packets) != packets) {
            each.used_at = now;
        }
    }
}

peer_sight path_service::sight_of(std::uint32_t node_id, const link_monitor::answer& answer,
                                  const network_findings& findings) const {
    peer_sight sight;
    sight.node_id = node_id;
    const link_set up = links_up(answer, node_id);
    sight.up = up & static_cast<link_set>(~ring_links_);
    const ring_state* const ring = ring_to(node_id);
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

void path_service::choose_rings(const link_monitor::answer& answer, nanoseconds now) {
    for (const auto& [node_id, votes] : config_.rules.votes) {
        const link_set up = links_up(answer, node_id);
        std::vector<sound_ring> offers;
        for (const ring_state& each : rings_) {
            const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
            // knet's pings stop at once if the interface is taken down; its link stays up for a
            // while.
            if (peer != each.engine.peers.end() && peer->hears_us &&
                peer->timely_ago.value_or(nanoseconds::max()) < path_policy::falter &&
                now - each.used_at < config_.links[each.link].ping_gap) {
                offers.push_back(
                    {each.link, (up & bit_of(each.link)) != 0, peer->lag_p50, each.wait});
            }
        }
        chosen_[node_id] = choose_ring(offers, chosen_[node_id]);
        // Duplicates may try a link that is still down, as it is for seconds after a node's start.
        // But a firewall may be the reason, so knet's own packets do not.
        const ring_state* const best = ring_to(node_id);
        const bool is_proven = best != nullptr && (up & bit_of(best->link)) != 0;
        for (const ring_state& each : rings_) {
            each.ring->packets().divert(
                node_id, is_proven && best != &each ? &best->ring->packets() : nullptr);
        }
    }
}

const path_service::ring_state* path_service::ring_to(std::uint32_t node_id) const {
    const auto link = chosen_.find(node_id);
    const auto ring = std::ranges::find_if(rings_, [&](const ring_state& each) {
        return link != chosen_.end() && link->second == each.link;
    });
    return ring == rings_.end() ? nullptr : &*ring;
}

flow_facts path_service::facts_of(std::uint32_t node_id, unsigned link,
                                  const link_monitor::answer& answer) const {
    flow_facts facts;
    const auto& others = answer.links.others;
    if (const auto node = std::ranges::find(others, node_id, &corosync::node_links::node_id);
        node != others.end()) {
        facts.is_up = node->links[link].connected;
        facts.data_mtu = node->links[link].data_mtu;
    }
    const auto choice = decision_.peers.find(node_id);
    const ring_state* const ring = ring_to(node_id);
    if (ring != nullptr && choice != decision_.peers.end() && choice->second.may_copy) {
        facts.ring = ring->ring;
        facts.batch_interval =
            copy_budget::interval_for(ring->ring->config().engine.max_iops, config_.names.size(),
                                      ring->engine.write_latency_p50);
    }
    return facts;
}

void path_service::apply(const path_decision& decision) {
    const node_note note = decision.view ? encode(*decision.view) : node_note();
    for (const ring_state& each : rings_) {
        if (!config_.has_host_list()) {  // or else peer_service writes the note
            each.ring->set_note(note);
        }
        for (const auto& [node_id, choice] : decision.peers) {
            each.ring->packets().stand_back_from(node_id, decision.closes_ring_to(node_id));
            each.ring->packets().shut_out(node_id, choice.is_shut);
        }
    }
}

void path_service::keep_record(const path_input& input, nanoseconds now) {
    const auto closing = policy_.remembered();
    const daemon::network_record record{decision_.blamed.is_cut_off,
                                        decision_.view && decision_.view->takes_over,
                                        closing.had_network,
                                        input.network.serves_nodes_alone,
                                        static_cast<unsigned>(closing.cause.reason),
                                        closing.cause.node_id,
                                        closing.closed};
    if (record.is_cut_off != record_.is_cut_off) {
        log_event(log_, mark_event(decision_.blamed));
    }
    if (std::exchange(record_, record) != record || now >= renew_at_) {
        record_error_ = daemon::write_network_record(socket_, record);
        renew_at_ = now + daemon::network_record::renewal;
    }
}

loss_sight path_service::loss_sight_of(std::uint32_t node_id,
                                       const link_monitor::answer& answer) const {
    const peer_choice& choice = decision_.peers.at(node_id);
    loss_sight sight{.is_member = std::ranges::count(members_, node_id) != 0,
                     .rings_up = static_cast<link_set>(links_up(answer, node_id) & ring_links_),
                     .avoided = choice.avoided,
                     .is_kept_out = choice.is_in_effect};
    for (const ring_state& each : rings_) {
        const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
        const auto state = peer == each.engine.peers.end() ? peer_state::unknown : peer->state;
        if (state == peer_state::alive || state == peer_state::late) {
            sight.rings_heard |= bit_of(each.link);
        }
        sight.has_stopped |= state == peer_state::stopped;
    }
    return sight;
}

std::vector<control::node_path_status> path_service::with_losses(
    const path_input& input, const link_monitor::answer& answer) {
    // A new connection to the same Corosync names no members at first.
    if (!input.has_corosync || !answer.members.empty()) {
        members_ = input.has_corosync ? answer.members : std::vector<std::uint32_t>();
    }
    const auto is_read = [](const ring_state& each) {
        return each.engine.state == diskhb::ring_state::running &&
               std::ranges::count(each.engine.peers, peer_state::unseen, &peer_status::state) == 0;
    };
    const auto has_no_error = [](const ring_state& each) { return each.engine.ring_error.empty(); };
    faults_.begin(answer.is_refused  ? corosync_sight::refuses
                  : members_.empty() ? corosync_sight::none
                                     : corosync_sight::answers,
                  std::ranges::any_of(rings_, is_read), std::ranges::any_of(rings_, has_no_error));
    const loss_rules rules{config_.rules.node_id, ring_links_, loss_report::patience_of(config_)};
    const nanoseconds now(system_clock().now_ns());
    auto nodes = words_.status();
    for (control::node_path_status& node : nodes) {
        const auto peer = std::ranges::find(input.peers, node.node, &peer_sight::node_id);
        if (peer != input.peers.end()) {
            node.lost = faults_.judge(rules, *peer, loss_sight_of(node.node, answer), now);
        }
    }
    return nodes;
}

void path_service::tell(const path_input& input, const peer_states& peers, const own_states& own) {
    const link_monitor::answer& answer = peers.corosync;
    const network_findings& findings = peers.addresses;
    words_.keep_only(decision_);
    for (const auto& [node_id, choice] : decision_.peers) {
        const link_set up = links_up(answer, node_id);
        const path_facts facts{config_.names.at(node_id), has_corosync(answer),
                               (up & ring_links_) != 0, static_cast<link_set>(up & ~ring_links_),
                               closing_text(choice, config_.names)};
        for (const path_event& event : words_.take(node_id, choice, facts, findings)) {
            log_event(log_, event);
        }
    }
    const auto obstacles =
        config_.must_avoid_faulty_network ? flows_.obstacles() : std::vector<std::string>();
    control::paths_status status{
        config_.must_avoid_faulty_network || flows_.is_working(),
        with_losses(input, answer),
        problems(input, answer, findings),
        obstacles,
        name_of(input.network.port),
        decision_.blamed.is_cut_off,
        input.is_drill ? "" : evidence_text(decision_.blamed, config_.names),
        services_report(config_, decision_, input.proxmox, own)};
    for (const std::string& each : failures(own)) {
        status.failures.push_back(each);
        status.problems.push_back(each);
    }
    // Only this thread changes status_.
    for (const std::string& problem : status.problems) {
        if (std::ranges::count(status_.problems, problem) == 0) {
            log_.warn("paths: {}", problem);
        }
    }
    const std::lock_guard lock(mutex_);
    status_ = std::move(status);
}

void path_service::find_episodes(const path_input& input, const peer_states& peers,
                                 const own_states& own) {
    episode_input facts{.rules = config_.rules,
                        .paths = input,
                        .decision = decision_,
                        .findings = peers.addresses,
                        .networks = own.networks,
                        .members = members_,
                        .patience = in_ms(loss_report::patience_of(config_)),
                        .has_host_list = config_.has_host_list()};
    for (const ring_state& each : rings_) {
        add_ring(each.engine, facts);
    }
    for (auto& [node_id, sight] : facts.rings) {
        sight.has_link = (links_up(peers.corosync, node_id) & ring_links_) != 0;
    }
    {
        const std::lock_guard lock(mutex_);
        facts.relayed = relayed_;
        facts.carried = carried_;
    }
    const clock_reading now = read_clocks();
    const auto found = finder_.step(facts, now.steady);
    episodes_.step(found, now);
    for (const log_line& line : journal_.step(found, config_.names)) {
        log_event(log_, {line.level != log_level::info, line.text, line.message_id});
    }
}

void path_service::name_partners(const link_monitor::answer& answer) {
    const std::lock_guard lock(mutex_);
    partners_.clear();
    shut_out_.clear();
    for (const auto& [node_id, choice] : decision_.peers) {
        // The relay's proof may still undo a close.
        const bool is_open =
            choice.gate == rules::ring_gate::suspended || !decision_.closes_ring_to(node_id);
        // A database that the relay keeps in service without its replication loses rows.
        if (is_open && uncarried_for_ < steps_until_uncarried &&
            std::ranges::count(answer.members, node_id) != 0) {
            partners_.insert(node_id);
        }
        if (choice.is_shut && choice.gate != rules::ring_gate::suspended) {
            shut_out_.insert(node_id);
        }
    }
}

std::vector<std::string> path_service::failures(const own_states& own) const {
    auto all =
        config_.has_host_list() ? std::vector<std::string>() : lost_client_networks(own.networks);
    if (blind_for_ == steps_until_blind && decision_.needs_evidence) {
        all.emplace_back(
            "diskhbd cannot read the interfaces and routes of this host, so the ring would close "
            "in a split; look in dmesg for a network driver that hangs");
    }
    if (const std::lock_guard lock(mutex_);
        uncarried_for_ == steps_until_uncarried && !uncarried_.empty()) {
        all.push_back("the ring closes in a split while it does not carry " + uncarried_);
    }
    if (!record_error_.empty()) {
        all.push_back("services cannot follow the network: " + record_error_);
    }
    return all;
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
            "the free space in /dev/shm, and run /usr/libexec/diskhb/admit-group running");
    }
    if (static const bool may_ask = net::neighbour_socket().may_ask(); !may_ask) {
        add("diskhbd cannot ask by ARP whose network has failed, so a service may stay on a node "
            "whose NIC is dead; give its unit CAP_NET_RAW and AF_PACKET, and restart it");
    }
    for (const auto& [address, found] : findings) {
        add(found.error);
    }
    if (!config_.must_avoid_faulty_network) {
        return all;
    }
    std::ranges::for_each(flows_.obstacles(), add);
    for (const peer_sight& peer : input.peers) {
        if (input.has_tap && peer.is_ring_sound && peer.view && !peer.view->acknowledges) {
            add(
                fmt::format("no packet to node {} is duplicated, because it sends no receipts; set "
                            "avoid_faulty_network there",
                            peer.node_id));
        }
    }
    return all;
}

}  // namespace diskhb::ringd
