// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/path_core.hpp"

#include <algorithm>
#include <climits>
#include <ranges>
#include <utility>

#include "plugin/paths/cluster_doubt.hpp"
#include "plugin/paths/outlook.hpp"
#include "plugin/paths/policy/ring_choice.hpp"
#include "plugin/sensor/client_evidence.hpp"

namespace diskhb::paths {

namespace {

static_assert(path_policy::step_interval == sensor::network_judge::probe_interval);
// Corosync is asked every so many steps. It logs each connection that it refuses.
constexpr unsigned steps_per_query = 4;
constexpr unsigned steps_per_calm_query = 12;
constexpr unsigned steps_per_refused_query = 600;
// A busy host stalls the sensor, and `peers` needs a moment for a lost subnet.
constexpr unsigned steps_until_blind = 50;
constexpr unsigned steps_until_uncarried = 15;
constexpr std::chrono::milliseconds reading_lasts{700};

unsigned enabled_links(const ringd::link_monitor::answer& answer) noexcept {
    unsigned enabled = 0;
    for (const corosync::node_links& node : answer.links.others) {
        for (unsigned link = 0; link < node.links.size(); ++link) {
            enabled |= node.links[link].enabled ? bit_of(link) : 0U;
        }
    }
    return enabled;
}

bool has_only(notes::link_set links, const ringd::link_monitor::answer& answer) noexcept {
    const unsigned enabled = enabled_links(answer);
    return enabled != 0 && (enabled & ~unsigned{links}) == 0;
}

// Adds the addresses of this node from which it misses a living one.
sensor::host_input doubts_of(const path_input& input, const sensor::network_findings& findings,
                             const path_decision& decision) {
    sensor::host_input found = host_input_of(input.peers, decision);
    for (const auto& [address, each] : findings) {
        const auto peer = std::ranges::find(input.peers, each.path.node_id, &peer_sight::node_id);
        if (peer == input.peers.end() || !peer->is_beating()) {
            continue;
        }
        const bool is_down =
            input.has_corosync && each.path.link && (peer->up & bit_of(*each.path.link)) == 0;
        if (each.verdict.is_proven ? each.verdict.missed >= sensor::port_signs::doubt_after
                                   : is_down) {
            found.doubted.insert(each.path.source);
        }
    }
    return found;
}

// A probe has two ways to get lost, and the flow's figure may be that of a past burst.
bool loses_a_quarter(const sensor::network_finding& found) noexcept {
    constexpr double quarter = 0.25;
    return found.verdict.is_lossy(
        found.flow.loss_share > quarter ? quarter : 1 - (1 - quarter) * (1 - quarter));
}

void add_networks(const sensor::network_findings& findings, peer_sight& sight) {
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
        if (found.flow.fault != sensor::network_fault::none) {
            sight.faulty |= bit_of(*found.path.link);
            sight.loss_percent =
                std::max(sight.loss_percent, static_cast<std::uint8_t>(found.flow.loss_percent()));
        }
    }
    sight.unanswered_for = missed.value_or(0) * sensor::network_judge::probe_interval;
}

// The probes of `peers` show that the nodes hear each other, before any ping has been sent.
void add_probes(const sensor::network_findings& findings,
                const std::vector<sensor::network_facts>& networks, sensor::own_network& own) {
    constexpr unsigned lossy_silence_most = 30;
    auto contact = own.contacts.begin();
    for (const sensor::network_facts& network : networks) {
        if (contact == own.contacts.end() || !sensor::is_reported(network)) {
            continue;
        }
        for (const auto& [address, found] : findings) {
            const sensor::network_verdict& verdict = found.verdict;
            if (!verdict.is_proven ||
                !std::ranges::contains(network.addresses, found.path.source)) {
                continue;
            }
            // Frames prove nothing on a network that answers again.
            if (found.path.link && verdict.missed <= sensor::port_signs::doubt_after) {
                contact->heard.erase(found.path.node_id);
            }
            if (loses_a_quarter(found) && verdict.missed < lossy_silence_most) {
                contact->lossy.insert(found.path.node_id);
            } else if (!found.path.link && verdict.missed < sensor::port_signs::doubt_after &&
                       verdict.answered >= sensor::network_judge::lost_after) {
                contact->heard.insert(found.path.node_id);
            }
        }
        ++contact;
    }
}

void add_carrier_facts(const path_reading& reading, sensor::own_network& own) {
    if (!own.report) {
        return;
    }
    auto reported = reading.own.networks | std::views::filter(sensor::is_reported);
    for (auto&& [view, network] : std::views::zip(own.report->networks, reported)) {
        view.loses_addresses = fails_without_carrier(network, reading.carrier);
    }
}

// A node that only Corosync has is one without a ring. If the choice ignored it, the ring would
// join others to only a part of its side.
void add_nodes(const std::vector<corosync::listed_node>& nodes, config::path_config& config) {
    for (const corosync::listed_node& node : nodes) {
        config.rules.votes.try_emplace(node.node_id, node.votes);
        config.names.try_emplace(node.node_id, node.name);
    }
}

// knet adapts to a network that drops large packets, but other traffic does not. With delay or
// light loss, the network still serves that traffic better than a ring.
bool is_avoided(const sensor::network_finding& found, const path_decision& decision) {
    const auto choice = decision.peers.find(found.path.node_id);
    // Only the probes can tell an outage from a burst of loss, and only the flow from a drill.
    const bool flaps = found.flow.fault == sensor::network_fault::flapping && found.verdict.flaps;
    return choice != decision.peers.end() && choice->second.may_copy &&
           (flaps || found.flow.fault == sensor::network_fault::size ||
            found.verdict.dropped_bytes != 0);
}

// No decision waits for Corosync's answer while all nodes are members, on sound networks and rings.
bool is_calm(const path_input& input, const sensor::network_findings& findings,
             const ringd::link_monitor::answer& corosync) {
    const auto is_sound = [&](const auto& each) {
        const sensor::network_finding& found = each.second;
        return !found.path.link ||
               ((links_up(corosync, found.path.node_id) & bit_of(*found.path.link)) != 0 &&
                !found.verdict.is_silent() &&
                found.verdict.answered >= sensor::network_judge::steady);
    };
    const auto is_whole = [](const peer_sight& peer) {
        return peer.answering != 0 && peer.is_ring_sound;
    };
    return input.has_corosync && !input.is_drill && corosync.members.size() > input.peers.size() &&
           std::ranges::all_of(input.peers, is_whole) && std::ranges::all_of(findings, is_sound);
}

closing_cause cause_in(const host::network_record& record) noexcept {
    const bool is_known =
        record.closing_reason >= static_cast<unsigned>(closing_reason::unserved) &&
        record.closing_reason <= static_cast<unsigned>(closing_reason::by_other);
    return {
        is_known ? static_cast<closing_reason>(record.closing_reason) : closing_reason::no_evidence,
        record.closed_for};
}

}  // namespace

notes::link_set links_up(const ringd::link_monitor::answer& answer,
                         std::uint32_t node_id) noexcept {
    const auto& others = answer.links.others;
    const auto node = std::ranges::find(others, node_id, &corosync::node_links::node_id);
    notes::link_set up = 0;
    for (unsigned link = 0; node != others.end() && link < node->links.size(); ++link) {
        if (node->links[link].connected) {
            up |= bit_of(link);
        }
    }
    return up;
}

path_core::path_core(const std::vector<ring_reading>& rings) : rings_(rings), uses_(rings.size()) {
    for (const ring_reading& each : rings) {
        ring_links_ |= bit_of(each.link);
    }
}

void path_core::resume(const host::network_record& former, time now) {
    outcome_.record = former;
    policy_.resume({former.had_network, cause_in(former), former.closed}, {former.is_cut_off}, now);
}

void path_core::take_config(config::path_config loaded) { loaded_ = std::move(loaded); }

void path_core::look(ringd::link_monitor::answer corosync, bool has_manager, time now) {
    corosync_ = std::move(corosync);
    now_ = now;
    follow_config(has_manager || has_services_);
    for (std::size_t index = 0; index < rings_.size(); ++index) {
        ring_use& use = uses_[index];
        use.wait = mean_wait(use.wait, rings_[index].engine.io_pending);
        if (std::exchange(use.packets, rings_[index].packets) != rings_[index].packets) {
            use.used_at = now;
        }
    }
    choose_rings();
}

void path_core::follow_config(bool has_services) {
    config_ = loaded_;
    add_nodes(corosync_.nodes, config_);
    config_.rules.services = config::rule_in_force(config_.rules.services, has_services);
    if (corosync_.is_refused || has_only(ring_links_, corosync_)) {
        // Or the ring would wait for ever: for Corosync, or for a network that it does not have.
        config_.rules.services = config::service_rule::stay;
    }
}

void path_core::choose_rings() {
    std::vector<sound_ring> offers;
    for (const auto& [node_id, votes] : config_.rules.votes) {
        const notes::link_set up = links_up(corosync_, node_id);
        offers.clear();
        for (std::size_t index = 0; index < rings_.size(); ++index) {
            const ring_reading& each = rings_[index];
            const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
            // knet's pings stop at once if the interface is taken down; its link stays up for a
            // while.
            if (peer != each.engine.peers.end() && peer->hears_us &&
                peer->timely_ago.value_or(time::max()) < path_policy::falter &&
                now_ - uses_[index].used_at < config_.links[each.link].ping_gap) {
                offers.push_back(
                    {each.link, (up & bit_of(each.link)) != 0, peer->lag_p50, uses_[index].wait});
            }
        }
        std::optional<unsigned>& chosen = chosen_[node_id];
        chosen = choose_ring(offers, chosen);
    }
}

std::optional<std::size_t> path_core::ring_to(std::uint32_t node_id) const {
    const auto link = chosen_.find(node_id);
    for (std::size_t index = 0; link != chosen_.end() && index < rings_.size(); ++index) {
        if (link->second == rings_[index].link) {
            return index;
        }
    }
    return std::nullopt;
}

// Duplicates may try a link that is still down, as it is for seconds after a node's start. But a
// firewall may be the reason, so knet's own packets do not.
std::optional<std::size_t> path_core::diversion_to(std::uint32_t node_id) const {
    const auto best = ring_to(node_id);
    const bool is_proven = best && (links_up(corosync_, node_id) & bit_of(rings_[*best].link)) != 0;
    return is_proven ? best : std::nullopt;
}

std::optional<std::size_t> path_core::copy_ring_to(std::uint32_t node_id) const {
    const auto& choices = outcome_.decision.peers;
    const auto choice = choices.find(node_id);
    return choice != choices.end() && choice->second.may_copy ? ring_to(node_id) : std::nullopt;
}

// A total loss needs a proof. A duplicate before the gate shuts would renew the token, and perhaps
// on one node only, which then parts later than the other.
path_core::time path_core::copies_until(std::uint32_t node_id,
                                        const sensor::network_findings& findings) const {
    const path_decision& decision = outcome_.decision;
    const auto choice = decision.peers.find(node_id);
    if (!decision.needs_evidence || outcome_.input.is_drill || choice == decision.peers.end() ||
        choice->second.reasons.is != peer_case::reached) {
        return time::max();
    }
    std::optional<unsigned> missed;
    for (const auto& [address, found] : findings) {
        if (found.path.node_id == node_id && found.path.link && found.verdict.is_proven) {
            missed = std::min(missed.value_or(UINT_MAX), std::max(found.verdict.missed, 1U));
        }
    }
    return missed ? now_ - *missed * sensor::network_judge::probe_interval : time::max();
}

bool path_core::is_down_for_knet(const ringd::peer_path& path) const noexcept {
    return has_corosync(corosync_) && path.link &&
           (links_up(corosync_, path.node_id) & bit_of(*path.link)) == 0;
}

sensor::peer_states path_core::decide(path_reading reading, const stepper& step) {
    path_input& input = outcome_.input;
    input = {has_corosync(corosync_), reading.has_tap,  corosync_.votes, {},
             network_of(reading),     reading.is_drill, reading.proxmox};
    input.has_corosync &= std::exchange(losses_, corosync_.losses) == corosync_.losses;
    input.peers.reserve(config_.rules.votes.size());
    for (const auto& [node_id, votes] : config_.rules.votes) {
        if (node_id != config_.rules.node_id) {
            input.peers.push_back(sight_of(node_id, reading.findings));
        }
    }
    const path_decision& decision = outcome_.decision = step(policy_, config_.rules, input, now_);
    outcome_.note = decision.view ? encode(*decision.view) : node_note();
    outcome_.outlook = {decision.blamed.is_cut_off, phase_of(input, decision, corosync_.members)};
    if (const unsigned links = enabled_links(corosync_); links != 0 && reading.own.tables) {
        outcome_.outlook.keepable =
            keepable_of(reading.own, reading.findings,
                        static_cast<notes::link_set>(links & ~unsigned{ring_links_}),
                        config_.rules.votes.size());
    }
    outcome_.carrier = std::move(reading.carrier);
    const unsigned period =
        is_calm(input, reading.findings, corosync_) ? steps_per_calm_query : steps_per_query;
    outcome_.asks_corosync =
        steps_++ % (corosync_.is_refused ? steps_per_refused_query : period) == 0;
    outcome_.is_blind = blind_for_ == steps_until_blind && decision.needs_evidence;
    outcome_.lacks_subnet = uncarried_for_ == steps_until_uncarried;
    has_services_ = std::ranges::contains(reading.own.networks, net::client_sign::certain,
                                          &sensor::network_facts::clients);
    write_record(reading.own);
    name_partners();

    for (auto& [address, found] : reading.findings) {
        found.is_avoided = is_avoided(found, decision);
    }
    sensor::peer_states peers{std::move(reading.findings), corosync_, reading.is_drill};
    peers.for_host = doubts_of(input, peers.addresses, decision);
    return peers;
}

// What a sensor has found that hangs, or cannot read the host, is no evidence.
sensor::own_network path_core::network_of(const path_reading& reading) {
    sensor::own_network network = reading.own.summary;
    const bool is_blind = !reading.own.tables || reading.own_age >= reading_lasts;
    blind_for_ = is_blind ? std::min(blind_for_ + 1, steps_until_blind) : 0;
    if (is_blind) {
        network.contacts.clear();
    }
    add_probes(reading.findings, reading.own.networks, network);
    add_carrier_facts(reading, network);
    network.has_uncarried_subnet = reading.has_uncarried_subnet;
    const bool counts =
        network.has_uncarried_subnet && config_.rules.needs_all_subnets(reading.proxmox);
    uncarried_for_ = counts ? std::min(uncarried_for_ + 1, steps_until_uncarried) : 0;
    return network;
}

peer_sight path_core::sight_of(std::uint32_t node_id,
                               const sensor::network_findings& findings) const {
    peer_sight sight;
    sight.node_id = node_id;
    sight.up = links_up(corosync_, node_id) & static_cast<notes::link_set>(~ring_links_);
    sight.is_ring_sound = diversion_to(node_id).has_value();
    for (const ring_reading& each : rings_) {
        const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
        const bool was_heard = peer != each.engine.peers.end() && peer->timely_ago;
        if (was_heard && peer->timely_ago < sight.silent_for.value_or(time::max())) {
            sight.silent_for = peer->timely_ago;
            sight.incarnation = peer->incarnation;
            sight.view = notes::parse_path_view(peer->note.bytes());
        }
    }
    add_networks(findings, sight);
    return sight;
}

void path_core::write_record(const sensor::own_states& own) {
    const path_decision& decision = outcome_.decision;
    auto closing = policy_.remembered();
    auto strangers = std::move(outcome_.record.strangers);
    for (const sensor::network_facts& each : own.networks) {
        if (each.stranger) {
            strangers[each.link.name] = net::to_string(*each.stranger);
        } else {
            strangers.erase(each.link.name);
        }
    }
    outcome_.record = {decision.blamed.is_cut_off,
                       decision.view && decision.view->takes_over,
                       closing.had_network,
                       outcome_.input.network.serves_nodes_alone,
                       static_cast<unsigned>(closing.cause.reason),
                       closing.cause.node_id,
                       std::move(closing.closed),
                       std::move(strangers)};
}

void path_core::name_partners() {
    outcome_.partners.clear();
    outcome_.shut_out.clear();
    for (const auto& [node_id, choice] : outcome_.decision.peers) {
        // The relay's proof may still undo a close.
        const bool is_open = choice.gate == notes::ring_gate::suspended ||
                             !outcome_.decision.closes_ring_to(node_id);
        // A database that the relay keeps in service without its replication loses rows.
        if (is_open && uncarried_for_ < steps_until_uncarried &&
            std::ranges::contains(corosync_.members, node_id)) {
            outcome_.partners.insert(node_id);
        }
        if (choice.is_shut) {
            outcome_.shut_out.insert(node_id);
        }
    }
    // A node that is arriving drops the traffic at its end.
    for (const peer_sight& peer : outcome_.input.peers) {
        if (outcome_.decision.needs_evidence && peer.view && peer.is_running() &&
            split_report_of(&*peer.view).gate == notes::ring_gate::arriving) {
            outcome_.shut_out.insert(peer.node_id);
        }
    }
}

}  // namespace diskhb::paths
