// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/interconnect.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::watch {

using kind = interconnect_event_kind;

const char* name_of(carrier value) noexcept {
    constexpr std::array names = {"nothing", "network", "both", "ring"};
    return names[static_cast<std::size_t>(value)];
}

const char* name_of(corosync_state value) noexcept {
    constexpr std::array names = {"unknown", "running", "silent", "gone"};
    return names[static_cast<std::size_t>(value)];
}

const char* name_of(interconnect_event_kind value) noexcept {
    constexpr std::array names = {
        "started",         "network-lost",  "network-back",  "on-ring",     "ring-lost",
        "ring-back",       "cut-off",       "inquorate",     "quorate",     "members",
        "corosync-silent", "corosync-gone", "corosync-back", "ring-closed", "ring-closed-end",
        "fencing",         "fencing-end"};
    static_assert(names.size() == static_cast<std::size_t>(kind::fencing_end) + 1);
    return names[static_cast<std::size_t>(value)];
}

std::vector<interconnect_event> interconnect::step(const interconnect_input& input,
                                                   steady_time now) {
    events_.clear();
    std::visit([&](const auto& each) { take(each, now); }, input);
    return std::move(events_);
}

void interconnect::take(const corosync::link_report& report, steady_time now) {
    has_links_ = true;
    state_.local_node_id = report.local_node_id;
    state_.others.clear();
    for (const auto& path : corosync::paths_of(report, ring_links_)) {
        state_.others.push_back({path.node_id, false, path.on_network, path.on_ring});
    }
    for (auto& [node_id, memory] : memory_) {
        if (report.is_in_maintenance(node_id) || report.is_in_maintenance(report.local_node_id)) {
            memory.planned_until = now + settle_time;
        }
    }
    answered(now);
}

void interconnect::take(const quorum_report& report, steady_time now) {
    const bool was_quorate = std::exchange(state_.is_quorate, report.is_quorate);
    auto members = report.members;
    std::sort(members.begin(), members.end());
    const bool is_other = members != state_.members;
    state_.members = std::move(members);
    const bool was_known = std::exchange(has_quorum_, true);
    if (has_started_ && was_known) {
        if (is_other) {
            add_event(kind::members, state_.members);
        }
        if (was_quorate != report.is_quorate) {
            add_event(report.is_quorate ? kind::quorate : kind::inquorate, {});
        }
    }
    answered(now);
}

void interconnect::take(const corosync_gone& report, steady_time) {
    // Only a running Corosync refuses a connection for lack of space.
    const bool is_shm_full = report.why == corosync::to_error(CS_ERR_NO_SPACE);
    if (is_shm_full ? state_.is_shm_full : state_.corosync == corosync_state::gone) {
        return;
    }
    state_ = {};
    state_.corosync = is_shm_full ? corosync_state::silent : corosync_state::gone;
    state_.is_shm_full = is_shm_full;
    memory_.clear();
    has_links_ = has_quorum_ = false;
    add_event(is_shm_full ? kind::corosync_silent : kind::corosync_gone, {});
}

void interconnect::take(const tick&, steady_time now) {
    ++ticks_;
    if (state_.corosync == corosync_state::running && ticks_ >= silence_ticks &&
        now - answered_at_ > silence_) {
        // While Corosync is silent, state_ keeps the last known links and members.
        state_.corosync = corosync_state::silent;
        add_event(kind::corosync_silent, {});
    }
}

// Only restarts the silence timer. An unresponsive Corosync is not reported as back until its next
// report shows the current state.
void interconnect::take(const sign_of_life&, steady_time now) {
    answered_at_ = now;
    ticks_ = 0;
}

void interconnect::take(const totem_report& report, steady_time now) {
    silence_ = std::max(report.token, silence_least);
    take(sign_of_life{}, now);
}

void interconnect::answered(steady_time now) {
    take(sign_of_life{}, now);
    if (!has_links_ || !has_quorum_) {
        return;
    }
    const auto before = std::exchange(state_.corosync, corosync_state::running);
    const bool was_shm_full = std::exchange(state_.is_shm_full, false);
    remember_members(now);
    if (!has_started_) {
        start(now);
        return;
    }
    if (before == corosync_state::gone || before == corosync_state::silent) {
        add_event(kind::corosync_back, {});
    }
    // A Corosync that has just started has not lost its quorum: it waits for it.
    if (was_shm_full || (before == corosync_state::gone && state_.is_quorate)) {
        add_event(state_.is_quorate ? kind::quorate : kind::inquorate, {});
    }
    look_at_ways(now);
}

// The initial state is reported as a whole, not as a series of changes.
void interconnect::start(steady_time) {
    has_started_ = true;
    for (const auto& node : state_.others) {
        if (node.is_member) {
            auto& memory = memory_[node.node_id];
            memory.network = node.on_network ? reported_state::up : reported_state::down;
            memory.ring = node.on_ring ? reported_state::up : reported_state::down;
        }
    }
    state_.runs_on = find_carrier();
    add_event(kind::started, state_.members);
}

void interconnect::remember_members(steady_time now) {
    const auto is_member = [&](std::uint32_t node_id) {
        return std::binary_search(state_.members.begin(), state_.members.end(), node_id);
    };
    std::erase_if(memory_, [&](const auto& each) { return !is_member(each.first); });
    for (auto& node : state_.others) {
        node.is_member = is_member(node.node_id);
        if (node.is_member) {
            memory_.try_emplace(node.node_id, member_memory{now, {}, {}, {}});
        }
    }
}

void interconnect::look_at(reported_state& memory, bool is_up, bool is_settled,
                           std::uint32_t node_id, std::vector<std::uint32_t>& lost,
                           std::vector<std::uint32_t>& back) const {
    if (is_up) {
        if (std::exchange(memory, reported_state::up) == reported_state::down) {
            back.push_back(node_id);
        }
    } else if (memory == reported_state::up || (memory == reported_state::nothing && is_settled)) {
        memory = reported_state::down;
        lost.push_back(node_id);
    }
}

void interconnect::look_at_ways(steady_time now) {
    std::vector<std::uint32_t> network_lost;
    std::vector<std::uint32_t> network_back;
    std::vector<std::uint32_t> ring_lost;
    std::vector<std::uint32_t> ring_back;
    for (const auto& node : state_.others) {
        const auto found = memory_.find(node.node_id);
        if (found != memory_.end()) {
            auto& memory = found->second;
            const bool is_settled = now - memory.since > settle_time;
            look_at(memory.network, node.on_network, is_settled, node.node_id, network_lost,
                    network_back);
            if (node.on_ring || now >= memory.planned_until) {
                look_at(memory.ring, node.on_ring, is_settled && !ring_links_.empty(), node.node_id,
                        ring_lost, ring_back);
            }
        }
    }
    // Members for which the ring has become the only path during this call to step().
    std::vector<std::uint32_t> on_ring;
    for (const auto& node : state_.others) {
        const auto concerns = [&](const std::vector<std::uint32_t>& ids) {
            return std::ranges::contains(ids, node.node_id);
        };
        const bool is_down =
            memory_.contains(node.node_id) && memory_[node.node_id].network == reported_state::down;
        if (is_down && node.on_ring && (concerns(network_lost) || concerns(ring_back))) {
            on_ring.push_back(node.node_id);
        }
    }
    const auto before = std::exchange(state_.runs_on, find_carrier());
    const std::pair<kind, std::vector<std::uint32_t>*> news[] = {
        {kind::network_lost, &network_lost},
        {kind::ring_lost, &ring_lost},
        {kind::ring_back, &ring_back},
        {kind::on_ring, &on_ring},
        {kind::network_back, &network_back}};
    for (const auto& [what, node_ids] : news) {
        if (!node_ids->empty()) {
            add_event(what, std::move(*node_ids));
        }
    }
    if (state_.runs_on == carrier::nothing && before != carrier::nothing && !memory_.empty()) {
        add_event(kind::cut_off, {});
    }
}

void interconnect::add_event(kind what, std::vector<std::uint32_t> node_ids) {
    std::sort(node_ids.begin(), node_ids.end());
    events_.push_back({what, std::move(node_ids)});
}

carrier interconnect::find_carrier() const {
    std::size_t on_network = 0;
    std::size_t on_ring_alone = 0;
    for (const auto& node : state_.others) {
        if (node.is_member) {
            on_network += node.on_network ? 1 : 0;
            on_ring_alone += !node.on_network && node.on_ring ? 1 : 0;
        }
    }
    if (on_network + on_ring_alone == 0) {
        return carrier::nothing;
    }
    if (corosync::is_network_lost(on_network, on_ring_alone)) {
        return carrier::ring;
    }
    return on_ring_alone == 0 ? carrier::network : carrier::both;
}

}  // namespace diskhb::watch
