// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/scene.hpp"

#include <algorithm>

namespace diskhb::paths {

scene::scene(const episode_input& facts, const life_map& lives, episode_time at)
    : input(facts), now(at), own_id(facts.rules.node_id), lives_(lives) {
    for (const auto& [address, found] : input.findings) {
        add_way(found);
    }
    for (const peer_sight& each : input.paths.peers) {
        if (runs(each.node_id) && each.view && each.view->report) {
            add_nics(each.node_id, *each.view->report);
        }
    }
    for (std::size_t index = 0; index < input.networks.size(); ++index) {
        add_own_nic(index);
    }
}

bool scene::shows_life(const episode_input& input, const peer_sight& peer) noexcept {
    return peer.silent_for && *peer.silent_for < path_policy::stumble &&
           (peer.view || input.has_host_list);
}

bool scene::has_run_for(std::uint32_t node_id, episode_time least) const {
    const auto life = lives_.find(node_id);
    const peer_sight* const other = peer(node_id);
    return life != lives_.end() && now - life->second >= least &&
           (other == nullptr || other->is_beating());
}

episode_time scene::not_before_start(episode_time time, node_pair nodes) const {
    for (const std::uint32_t node_id : {nodes.first, nodes.second}) {
        time = runs(node_id) ? std::max(time, lives_.at(node_id)) : time;
    }
    return time;
}

bool scene::is_member(std::uint32_t node_id) const {
    return std::ranges::contains(input.members, node_id);
}

const peer_sight* scene::peer(std::uint32_t node_id) const {
    const auto found = std::ranges::find(input.paths.peers, node_id, &peer_sight::node_id);
    return found == input.paths.peers.end() ? nullptr : &*found;
}

const notes::path_entry* scene::entry(std::uint32_t from, std::uint32_t to) const {
    const peer_sight* const other = peer(from);
    const auto& view = other == nullptr ? input.decision.view : other->view;
    return runs(from) && view ? view->find(to) : nullptr;
}

std::string scene::name_on(std::uint32_t node_id, std::optional<std::size_t> network) const {
    const auto found = std::ranges::find_if(nics, [&](const nic_sight& each) {
        return each.node_id == node_id && !each.name.empty() &&
               (network ? each.network == *network : each.view.key.is_of_cluster());
    });
    return found == nics.end() ? std::string() : found->name;
}

std::optional<std::size_t> scene::network_of_link(unsigned link) const {
    const auto found = std::ranges::find(input.networks, std::optional(link),
                                         &sensor::network_facts::cluster_link);
    if (found == input.networks.end()) {
        return std::nullopt;
    }
    return static_cast<std::size_t>(found - input.networks.begin());
}

// In a mesh, several interfaces make up one network.
std::size_t scene::first_like(std::size_t index) const {
    const auto link = input.networks[index].cluster_link;
    return link ? network_of_link(*link).value_or(index) : index;
}

std::optional<std::size_t> scene::network_of(const ringd::peer_path& path) const {
    for (std::size_t index = 0; index < input.networks.size(); ++index) {
        const sensor::network_facts& each = input.networks[index];
        if (each.fixed.contains(path.source) ||
            std::ranges::contains(each.addresses, path.source)) {
            return first_like(index);
        }
    }
    return path.link ? network_of_link(*path.link) : std::nullopt;
}

const sensor::network_facts* scene::own_with_name(std::uint16_t hash) const {
    const auto found = std::ranges::find_if(input.networks, [&](const sensor::network_facts& each) {
        return each.link.index != 0 && each.view.key.name == hash;
    });
    return found == input.networks.end() ? nullptr : &*found;
}

void scene::add_way(const sensor::network_finding& found) {
    // At a loss of two thirds in each direction, a gap is seldom longer.
    constexpr unsigned gap_most = 50;
    const peer_sight* const other = peer(found.path.node_id);
    const auto network = network_of(found.path);
    if (other == nullptr || !runs(other->node_id) || !network) {
        return;
    }
    const sensor::network_verdict& verdict = found.verdict;
    way_sight way{other->node_id, *network, &found};
    way.is_down =
        input.paths.has_corosync && found.path.link && (other->up >> *found.path.link & 1U) == 0;
    way.is_missed = verdict.is_proven ? verdict.is_lost() : way.is_down;
    way.is_lossy = verdict.is_lossy() && verdict.missed < gap_most;
    way.silent_for = verdict.is_proven ? verdict.missed * sensor::network_judge::probe_interval
                                       : episode_time(0);
    if (!verdict.is_proven && !found.path.link) {
        return;
    }
    const auto known = std::ranges::find_if(ways, [&](const way_sight& each) {
        return each.node_id == way.node_id && each.network == way.network;
    });
    if (known == ways.end()) {
        ways.push_back(way);
    } else if (found.path.link && !known->found->path.link) {
        *known = way;
    }
}

void scene::add_nics(std::uint32_t node_id, const notes::network_report& report) {
    std::vector<notes::network_key> keys;
    keys.reserve(input.networks.size());
    for (const sensor::network_facts& each : input.networks) {
        keys.push_back(each.view.key);
    }
    for (const notes::network_view& each : report.networks) {
        if (const auto ours = notes::find_counterpart(keys, each.key, report)) {
            const sensor::network_facts* const namesake = own_with_name(each.key.name);
            nics.push_back({node_id,
                            first_like(*ours),
                            namesake == nullptr ? "" : namesake->link.name,
                            {each.key, each.clients, each.state, each.answered_percent}});
            // No interface has Corosync's address there, so nothing is known about a carrier.
            nics.back().lacks_address = each.key.is_of_cluster() && each.key.name == 0;
            // A node that has lost its own address tells a virtual IP instead.
            nics.back().lacks_address |=
                each.key.is_of_cluster() && each.state == notes::network_state::without_gateway &&
                each.own_address && !input.findings.contains(*each.own_address);
        }
    }
}

void scene::add_own_nic(std::size_t index) {
    const sensor::network_facts& own = input.networks[index];
    nic_sight nic{own_id,
                  first_like(index),
                  own.link.name,
                  {own.view.key, own.view.clients, own.view.state, own.view.answered_percent}};
    nic.lacks_address = own.has_carrier && std::ranges::any_of(own.fixed, [&](const auto& each) {
                            return !std::ranges::contains(own.addresses, each);
                        });
    if (own.link.index == 0) {
        // No interface has had Corosync's address, as when a network manager waits for a carrier.
        // One without carrier that has the name of the other nodes' interface explains that.
        const auto theirs = std::ranges::find(nics, nic.network, &nic_sight::network);
        const sensor::network_facts* const namesake =
            theirs == nics.end() ? nullptr : own_with_name(theirs->view.key.name);
        nic.lacks_address = namesake == nullptr || namesake->has_carrier;
        nic.name = namesake == nullptr || namesake->cluster_link ? "" : namesake->link.name;
    }
    nics.push_back(std::move(nic));
}

}  // namespace diskhb::paths
