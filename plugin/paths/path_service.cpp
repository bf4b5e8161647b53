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
#include "plugin/paths/episode/ring_sights.hpp"
#include "plugin/paths/forecast_report.hpp"
#include "plugin/paths/services_report.hpp"

namespace diskhb::paths {

namespace {

void log_event(spdlog::logger& log, const path_event& event) {
    daemon::log_event(log, event.is_warning ? spdlog::level::warn : spdlog::level::info, event.text,
                      event.message_id);
}

std::vector<ring_reading> readings_of(
    const std::vector<std::unique_ptr<ringd::running_ring>>& rings) {
    std::vector<ring_reading> all;
    all.reserve(rings.size());
    for (const auto& ring : rings) {
        all.push_back({ring->config().link});
    }
    return all;
}

}  // namespace

path_service::path_service(const std::vector<std::unique_ptr<ringd::running_ring>>& rings,
                           sensor::sensor& network, episode_service& episodes, spdlog::logger& log,
                           sensor::network_watch::firewall_listener on_firewall_test)
    : sensor_(network),
      episodes_(episodes),
      log_(log),
      readings_(readings_of(rings)),
      watch_(loop_, std::move(on_firewall_test)),
      flows_(rings) {
    for (const auto& ring : rings) {
        rings_.push_back(ring.get());
    }
}

void path_service::start(const ringd::daemon_config& config, const host::network_record& former) {
    socket_ = config.control_socket;
    record_ = former;
    core_.resume(former, nanoseconds(system_clock().now_ns()));
    faults_ = loss_report(cli::is_corosync_running());
    manager_.start();
    take_config(config);
    daemon::repeat(loop_, path_policy::step_interval, [this] { step(); });
    thread_ = std::thread([this] {
        (void)pthread_setname_np(pthread_self(), "dhb-paths");
        loop_.run();
    });
}

void path_service::take_config(const ringd::daemon_config& config) {
    boost::asio::post(loop_, [this, paths = config.paths, peers = config.peers] {
        core_.take_config(paths);
        has_relay_ = peers.relays;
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

void path_service::read_probes() {
    boost::asio::post(loop_, [this] { watch_.read(); });
}

void path_service::step() {
    const nanoseconds now(system_clock().now_ns());
    read_rings();
    ringd::link_monitor::answer corosync = corosync_.latest();
    corosync.votes.may_be_ignored = manager_.may_ignore_quorum();
    core_.look(std::move(corosync), manager_.has_manager(), now);
    divert();
    const bool is_drill = host::drilled_node().has_value();
    auto findings = probe(is_drill);

    const auto own = sensor_.latest().own;
    std::unique_lock lock(mutex_);
    const bool has_uncarried_subnet = !uncarried_.empty();
    lock.unlock();
    sensor::peer_states peers =
        core_.decide({std::move(findings), *own, std::chrono::steady_clock::now() - own->taken_at,
                      flows_.is_working(), is_drill, has_uncarried_subnet, manager_.proxmox(),
                      manager_.carrier()},
                     std::bind_front(&path_recorder::step, &recorder_));
    const path_outcome& outcome = core_.outcome();
    apply();
    muter_.step(decision_, config_, peers, *own);
    keep_record(now);
    manager_.publish(outcome.outlook);
    lock.lock();
    partners_ = outcome.partners;
    lock.unlock();

    tell(outcome.input, peers, *own);
    find_episodes(outcome.input, peers, *own);
    sensor_.publish(std::move(peers));
    if (outcome.asks_corosync) {
        std::vector<std::uint32_t> others;
        std::ranges::transform(outcome.input.peers, std::back_inserter(others),
                               &peer_sight::node_id);
        corosync_.ask(std::move(others));
    }
}

void path_service::read_rings() {
    for (std::size_t index = 0; index < rings_.size(); ++index) {
        readings_[index].engine = rings_[index]->engine().statistics();
        readings_[index].packets =
            rings_[index]->packets().count_of(ringd::tunnel_counter::packets_read);
    }
}

void path_service::divert() {
    for (const auto& [node_id, votes] : config_.rules.votes) {
        const auto best = core_.diversion_to(node_id);
        for (ringd::running_ring* const each : rings_) {
            each->packets().divert(
                node_id, best && rings_[*best] != each ? &rings_[*best]->packets() : nullptr);
        }
    }
}

sensor::network_findings path_service::probe(bool is_drill) {
    watch_.probe(std::bind_front(&path_core::is_down_for_knet, &core_));
    auto findings = watch_.findings();
    for (auto& [address, found] : findings) {
        found.is_drilled = is_drill;
    }
    flows_.step(
        config_, watch_.port(),
        [&](const ringd::peer_path& path, unsigned link) {
            flow_facts facts = facts_of(path.node_id, link);
            facts.copy_until = core_.copies_until(path.node_id, findings);
            return facts;
        },
        findings);
    return findings;
}

flow_facts path_service::facts_of(std::uint32_t node_id, unsigned link) const {
    flow_facts facts;
    const auto& others = core_.corosync().links.others;
    if (const auto node = std::ranges::find(others, node_id, &corosync::node_links::node_id);
        node != others.end()) {
        facts.is_up = node->links[link].connected;
        facts.data_mtu = node->links[link].data_mtu;
    }
    const auto choice = decision_.peers.find(node_id);
    facts.drops_token = choice != decision_.peers.end() && choice->second.drops_token;
    if (const auto ring = core_.copy_ring_to(node_id)) {
        facts.ring = rings_[*ring];
        facts.batch_interval =
            copy_budget::interval_for(facts.ring->config().engine.max_iops, config_.names.size(),
                                      readings_[*ring].engine.write_latency_p50);
    }
    return facts;
}

void path_service::apply() {
    for (ringd::running_ring* const each : rings_) {
        if (!config_.has_host_list()) {  // or else peer_service writes the note
            each->set_note(core_.outcome().note);
        }
        for (const auto& [node_id, choice] : decision_.peers) {
            each->packets().stand_back_from(node_id, !decision_.passes_corosync_to(node_id));
            each->packets().keep_link_to(node_id, choice.keeps_link);
            each->packets().shut_out(node_id, core_.outcome().shut_out.contains(node_id));
        }
    }
}

void path_service::keep_record(nanoseconds now) {
    const host::network_record& record = core_.outcome().record;
    if (record.is_cut_off != record_.is_cut_off) {
        log_event(log_, mark_event(decision_.blamed));
    }
    if (std::exchange(record_, record) != record || now >= renew_at_) {
        record_error_ = host::write_network_record(socket_, record);
        renew_at_ = now + host::network_record::renewal;
    }
}

loss_sight path_service::loss_sight_of(std::uint32_t node_id,
                                       const ringd::link_monitor::answer& answer) const {
    const peer_choice& choice = decision_.peers.at(node_id);
    loss_sight sight{
        .is_member = std::ranges::contains(members_, node_id),
        .rings_up = static_cast<notes::link_set>(links_up(answer, node_id) & core_.ring_links()),
        .avoided = choice.avoided,
        .is_kept_out = choice.is_in_effect};
    for (const ring_reading& each : readings_) {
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
    const path_input& input, const ringd::link_monitor::answer& answer) {
    // A new connection to the same Corosync names no members at first.
    if (!input.has_corosync || !answer.members.empty()) {
        members_ = input.has_corosync ? answer.members : std::vector<std::uint32_t>();
    }
    const auto is_read = [](const ring_reading& each) {
        return each.engine.state == ring_state::running &&
               !std::ranges::contains(each.engine.peers, peer_state::unseen, &peer_status::state);
    };
    const auto has_no_error = [](const ring_reading& each) {
        return each.engine.ring_error.empty();
    };
    faults_.begin(answer.is_refused  ? corosync_sight::refuses
                  : members_.empty() ? corosync_sight::none
                                     : corosync_sight::answers,
                  std::ranges::any_of(readings_, is_read),
                  std::ranges::any_of(readings_, has_no_error));
    const loss_rules rules{config_.rules.node_id, core_.ring_links(),
                           loss_report::patience_of(config_)};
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

void path_service::tell(const path_input& input, const sensor::peer_states& peers,
                        const sensor::own_states& own) {
    const ringd::link_monitor::answer& answer = peers.corosync;
    const sensor::network_findings& findings = peers.addresses;
    words_.keep_only(decision_);
    for (const auto& [node_id, choice] : decision_.peers) {
        const notes::link_set up = links_up(answer, node_id);
        const path_facts facts{config_.names.at(node_id), has_corosync(answer),
                               (up & core_.ring_links()) != 0,
                               static_cast<notes::link_set>(up & ~core_.ring_links()),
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
    if (forecast_.empty() || decision_.split != split_verdict::whole || ++steps_ % 10 == 0) {
        forecast_ = forecast_of(config_.rules, core_.outcome(), own, has_relay_);
    }
    if (status.services) {
        status.services->forecast = forecast_;
    }
    for (const std::string& each : failures(own)) {
        status.failures.push_back(each);
        status.problems.push_back(each);
    }
    // Only this thread changes status_.
    for (const std::string& problem : status.problems) {
        if (!std::ranges::contains(status_.problems, problem)) {
            log_.warn("paths: {}", problem);
        }
    }
    const std::lock_guard lock(mutex_);
    status_ = std::move(status);
}

void path_service::find_episodes(const path_input& input, const sensor::peer_states& peers,
                                 const sensor::own_states& own) {
    episode_input facts{.rules = config_.rules,
                        .paths = input,
                        .decision = decision_,
                        .findings = peers.addresses,
                        .networks = own.networks,
                        .members = members_,
                        .patience = in_ms(loss_report::patience_of(config_)),
                        .has_host_list = config_.has_host_list()};
    for (const ring_reading& each : readings_) {
        add_ring(each.engine, facts);
    }
    for (auto& [node_id, sight] : facts.rings) {
        sight.has_link = (links_up(peers.corosync, node_id) & core_.ring_links()) != 0;
    }
    {
        const std::lock_guard lock(mutex_);
        facts.relayed = relayed_;
        facts.carried = carried_;
    }
    const clock_reading now = read_clocks();
    const auto found = finder_.step(facts, now.steady);
    episodes_.step(found, now);
    for (const ringd::log_line& line : journal_.step(found, config_.names)) {
        log_event(log_, {line.level != ringd::log_level::info, line.text, line.message_id});
    }
}

std::vector<std::string> path_service::failures(const sensor::own_states& own) const {
    auto all =
        config_.has_host_list() ? std::vector<std::string>() : lost_client_networks(own.networks);
    if (core_.outcome().is_blind) {
        all.emplace_back(
            "diskhbd cannot read the interfaces and routes of this host, so the ring would close "
            "in a split; look in dmesg for a network driver that hangs");
    }
    if (const std::lock_guard lock(mutex_); core_.outcome().lacks_subnet && !uncarried_.empty()) {
        all.push_back("the ring closes in a split while it does not carry " + uncarried_);
    }
    if (!record_error_.empty()) {
        all.push_back("services cannot follow the network: " + record_error_);
    }
    return all;
}

std::vector<std::string> path_service::problems(const path_input& input,
                                                const ringd::link_monitor::answer& answer,
                                                const sensor::network_findings& findings) const {
    auto all = config_.problems;
    const auto add = [&all](const std::string& text) {
        if (!text.empty() && !std::ranges::contains(all, text)) {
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

}  // namespace diskhb::paths
