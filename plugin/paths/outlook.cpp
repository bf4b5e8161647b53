// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/outlook.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/net/address_keeping.hpp"

namespace diskhb::paths {
namespace {

// Without any sign of clients, they use the network that has split.
bool lacks_network(const notes::path_view& view) {
    bool has_users = false;
    for (std::size_t index = 0; view.report && index < view.report->networks.size(); ++index) {
        const notes::network_view& each = view.report->networks[index];
        if (each.clients == net::client_sign::none && !each.has_storage) {
            continue;
        }
        has_users = true;
        if (each.stands != notes::standing::hears && each.state != notes::network_state::answers) {
            return true;
        }
    }
    return !has_users && std::ranges::none_of(view.entries, &notes::path_entry::is_reached);
}

}  // namespace

outage_phase phase_of(const path_input& input, const path_decision& decision,
                      std::span<const std::uint32_t> members) {
    bool is_split = false;
    bool is_carried = false;
    bool is_merging = false;
    for (const peer_sight& peer : input.peers) {
        if (!decision.view || !peer.view || !peer.is_running()) {
            continue;
        }
        const peer_choice& choice = decision.peers.at(peer.node_id);
        const bool is_member = std::ranges::contains(members, peer.node_id);
        if (reaches(choice.reasons.reach)) {
            is_merging |= !is_member;
        } else {
            is_split = true;
            is_carried |= is_member && choice.is_apart && !choice.is_shut && !choice.holds_back;
        }
    }
    if (is_split && lacks_network(*decision.view)) {
        return is_carried ? outage_phase::carried : outage_phase::parted;
    }
    // Before the partitions have merged, a cleanup would start what the other one runs.
    if (is_merging) {
        return outage_phase::parted;
    }
    return is_split ? outage_phase::elsewhere : outage_phase::none;
}

keepable_interfaces keepable_of(const sensor::own_states& own,
                                const sensor::network_findings& findings, notes::link_set links,
                                std::size_t nodes) {
    keepable_interfaces found{.nodes = nodes};
    std::vector<net::ip_address> of_corosync;
    unsigned unknown = links;
    for (const auto& [address, each] : findings) {
        const unsigned link = each.path.link ? 1U << *each.path.link : 0U;
        if ((links & link) != 0) {
            unknown &= ~link;
            of_corosync.push_back(each.path.source);
        }
    }
    for (const sensor::network_facts& each : own.networks) {
        if (unknown == 0 && each.can_keep_addresses && !net::has_stand_in(each, own.networks) &&
            net::fails_with_corosync(*own.tables, each.link.index, of_corosync)) {
            (each.has_carrier ? found.with_carrier : found.without_carrier).insert(each.link.name);
        }
    }
    return found;
}

bool fails_without_carrier(const net::attached_network& network, const carrier_facts& facts) {
    const bool is_kept = network.can_keep_addresses && facts.kept.contains(network.link.name);
    return facts.may_be_watched() || (network.loses_addresses && !is_kept);
}

std::string watcher_text(const carrier_facts& facts) {
    if (facts.watchers.empty()) {
        return "an agent may fail without a carrier; start diskhb-attributes, which finds that out";
    }
    const std::size_t more = facts.watchers.size() - 1;
    return fmt::format(
        "{}{} without a carrier; set check_link_status=false, at the price that a lost carrier "
        "then "
        "moves no service while Corosync has another link",
        *facts.watchers.begin(), more == 0 ? " fails" : fmt::format(" and {} more fail", more));
}

}  // namespace diskhb::paths
