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

namespace diskhb::ringd {

namespace {

using namespace std::chrono_literals;

static_assert(path_policy::step_interval == network_judge::probe_interval);

// Corosync is asked every so many steps. It logs each connection that it refuses.
constexpr unsigned steps_per_query = 4;
constexpr unsigned steps_per_refused_query = 600;
// A blocked link that knet still uses is rejected for a ping interval, then left alone for two.
constexpr unsigned reject_steps = 4;
constexpr unsigned reject_period = 12;
// Longer than knet takes to notice a dead link.
constexpr unsigned unanswered_steps = 200;
// A ring that takes longer to be read, such as one over copies, replaces no network that works.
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

bool has_corosync(const link_monitor::answer& answer) noexcept {
    return answer.links.local_node_id != 0;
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

bool is_avoided(const network_finding& found, const path_decision& decision) {
    const std::uint32_t node_id = found.path.node_id;
    const path_entry* const entry = decision.view ? decision.view->find(node_id) : nullptr;
    if (entry == nullptr || !entry->may_avoid) {
        return false;
    }
    return found.path.link ? (decision.peers.at(node_id).avoided & bit_of(*found.path.link)) != 0
                           : found.verdict.fault != network_fault::none;
}

}  // namespace

path_service::path_service(const std::vector<std::unique_ptr<running_ring>>& rings,
                           spdlog::logger& log, network_watch::firewall_listener on_firewall_test)
    : log_(log), watch_(loop_, std::move(on_firewall_test)) {
    for (const auto& ring : rings) {
        rings_.push_back({ring.get(), ring->config().link});
        ring_links_ |= bit_of(ring->config().link);
    }
}

void path_service::start(const daemon_config& config) {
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
    blocker_.block({});
}

control::paths_status path_service::report() const {
    const std::lock_guard lock(mutex_);
    return status_;
}

network_findings path_service::findings() const {
    const std::lock_guard lock(mutex_);
    return findings_;
}

void path_service::step() {
    const nanoseconds now(system_clock().now_ns());
    const auto answer = corosync_.latest();
    config_ = with_nodes(loaded_, answer.nodes);
    read_rings(now);
    watch_.probe([&](const peer_path& path) { return surroundings_of(path, answer); });
    auto findings = watch_.findings();

    path_input input{has_corosync(answer), blocker_.error().empty(), answer.votes, {}};
    std::vector<std::uint32_t> others;
    for (const auto& [node_id, votes] : config_.rules.votes) {
        if (node_id != config_.rules.node_id) {
            others.push_back(node_id);
            input.peers.push_back(sight_of(node_id, answer, findings, now));
        }
    }
    const path_decision& decision = policy_.step(config_.rules, input, now);
    apply(decision, answer, findings);
    for (auto& [address, found] : findings) {
        found.is_avoided = is_avoided(found, decision);
    }
    tell(decision, answer, std::move(findings));
    if (steps_++ % (answer.is_refused ? steps_per_refused_query : steps_per_query) == 0) {
        corosync_.ask(std::move(others));
    }
}

void path_service::read_rings(nanoseconds now) {
    for (ring_state& each : rings_) {
        each.engine = each.ring->engine().statistics();
        const std::uint64_t packets = each.ring->packets_read();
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
    // knet may choose any ring whose link is up, so each of them must be sound.
    sight.is_ring_sound = (up & ring_links_) != 0;
    for (const ring_state& each : rings_) {
        const auto peer = std::ranges::find(each.engine.peers, node_id, &peer_status::node_id);
        const bool was_heard =
            peer != each.engine.peers.end() && peer->state != peer_state::unknown;
        if (was_heard && peer->heard_ago < sight.silent_for.value_or(nanoseconds::max())) {
            sight.silent_for = peer->heard_ago;
            sight.view = parse_path_view(peer->note.bytes());
        }
        // knet's pings stop at once if the interface is taken down; its link stays up for a while.
        const bool is_sound = was_heard && peer->heard_ago < path_policy::falter &&
                              peer->hears_us && peer->lag_p50 <= ring_lag_most &&
                              now - each.used_at < config_.links[each.link].ping_gap;
        sight.is_ring_sound = sight.is_ring_sound && (is_sound || (up & bit_of(each.link)) == 0);
    }
    for (const auto& [address, found] : findings) {
        if (found.path.node_id == node_id && found.path.link) {
            const link_set bit = bit_of(*found.path.link);
            sight.answering |= found.verdict.is_lost() ? link_set{0} : bit;
            sight.silent |= found.verdict.has_fallen_silent() ? bit : link_set{0};
            sight.faulty |= found.verdict.fault == network_fault::none ? link_set{0} : bit;
        }
    }
    return sight;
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

void path_service::apply(const path_decision& decision, const link_monitor::answer& answer,
                         const network_findings& findings) {
    std::vector<blocked_link> blocked;
    auto steps_before = std::exchange(blocked_steps_, {});
    for (const auto& [address, found] : findings) {
        const auto choice = decision.peers.find(found.path.node_id);
        const unsigned link = found.path.link.value_or(0);
        if (found.path.link && choice != decision.peers.end() &&
            ((choice->second.avoided | choice->second.cut) & bit_of(link)) != 0) {
            const unsigned steps = steps_before[address];
            blocked_steps_[address] = steps + 1;
            const bool is_up = (links_up(answer, found.path.node_id) & bit_of(link)) != 0;
            blocked.push_back(
                {address, config_.links[link].port, is_up && steps % reject_period < reject_steps});
        }
    }
    blocker_.block(std::move(blocked));
    const node_note note = decision.view ? encode(*decision.view) : node_note();
    for (const ring_state& each : rings_) {
        each.ring->set_note(note);
        for (const auto& [node_id, choice] : decision.peers) {
            each.ring->stand_back_from(node_id, choice.stands_back != stand_back::no);
        }
    }
}

void path_service::tell(const path_decision& decision, const link_monitor::answer& answer,
                        network_findings findings) {
    words_.keep_only(decision);
    for (const auto& [node_id, choice] : decision.peers) {
        const link_set up = links_up(answer, node_id);
        const path_facts facts{config_.names.at(node_id), has_corosync(answer),
                               (up & ring_links_) != 0, static_cast<link_set>(up & ~ring_links_)};
        for (const path_event& event : words_.take(node_id, choice, facts, findings)) {
            daemon::log_event(log_, event.is_warning ? spdlog::level::warn : spdlog::level::info,
                              event.text, event.message_id);
        }
    }
    control::paths_status status{config_.avoids_faulty_network, words_.status(),
                                 problems(answer, findings)};
    // Only this thread changes status_.
    for (const std::string& problem : status.problems) {
        if (std::ranges::count(status_.problems, problem) == 0) {
            log_.warn("paths: {}", problem);
        }
    }
    const std::lock_guard lock(mutex_);
    status_ = std::move(status);
    findings_ = std::move(findings);
}

std::vector<std::string> path_service::problems(const link_monitor::answer& answer,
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
    add(blocker_.error());
    for (const auto& [address, found] : findings) {
        add(found.error);
        const bool is_up = found.path.link &&
                           (links_up(answer, found.path.node_id) & bit_of(*found.path.link)) != 0;
        if (config_.avoids_faulty_network && is_up && found.verdict.missed >= unanswered_steps) {
            add(
                fmt::format("node {} at {} answers no probes, so its network is never avoided; run "
                            "diskhbd there with avoid_faulty_network, and accept UDP port {}",
                            found.path.node_id, net::to_string(address), watch_.port()));
        }
    }
    return all;
}

}  // namespace diskhb::ringd
