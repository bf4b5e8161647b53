// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/cluster_picture.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/health/seal_check.hpp"
#include "plugin/health/verdict.hpp"
#include "plugin/model/answers.hpp"
#include "plugin/text/path_text.hpp"

namespace diskhb::cli {
namespace {

bool is_in_use(const control::route_status& route) {
    return route.way == "ring" ||
           (route.carried_for &&
            std::ranges::any_of(*route.carried_for, &control::carried_node::now));
}

std::string ring_use_of(const control::ring_daemon_status& status) {
    if (const auto route = std::ranges::find_if(status.routes, is_in_use);
        route != status.routes.end()) {
        return fmt::format("route {} uses the ring now; repair its gateway", route->name);
    }
    for (const auto& path : status.peers.value_or(control::peers_status()).paths) {
        if (path.way == "ring") {
            return fmt::format("traffic to {} uses the ring now; repair that network",
                               path.address);
        }
    }
    return {};
}

node_facts facts_in(const ring_answer& daemon, const corosync::link_report& links,
                    const std::vector<unsigned>& ring_links) {
    if (daemon.status && !daemon.status->rings.empty()) {
        return facts_of(*daemon.status, links, "");
    }
    std::vector<ring_facts> rings(ring_links.size());
    for (std::size_t index = 0; index < rings.size(); ++index) {
        rings[index].link = ring_links[index];
    }
    return facts_without_daemon(rings, links, daemon.problem);
}

}  // namespace

answer cluster_picture::reach(std::uint32_t one, std::uint32_t other,
                              bool watch::node_view::*way) const {
    auto known = answer::unknown;
    for (const auto& [from, to] : {std::pair(one, other), std::pair(other, one)}) {
        const auto view = views.find(from);
        if (view == views.end() || view->second.corosync != watch::corosync_state::running) {
            continue;
        }
        const auto& others = view->second.others;
        if (const auto seen = std::ranges::find(others, to, &watch::node_view::node_id);
            seen != others.end()) {
            known = (*seen).*way && known != answer::no ? answer::yes : answer::no;
        }
    }
    return known;
}

drill::view view_of(const ring_answer& daemon, const corosync::link_report& links,
                    const std::vector<unsigned>& ring_links) {
    const auto facts = facts_in(daemon, links, ring_links);
    drill::view view;
    view.corosync = watch::corosync_state::running;
    for (const auto& ring : facts.rings) {
        view.rings.push_back(
            {static_cast<std::uint8_t>(ring.link), ring.works, 0, ring.interface, ring.problem});
    }
    for (const auto& peer : facts.peers) {
        view.others.push_back(
            {peer.node_id, peer.on_network || peer.on_ring, peer.on_network, peer.on_ring});
        if (peer.heard) {
            view.heard.push_back(peer.node_id);
        }
    }
    return view;
}

control::node_note note_of(const ring_answer& daemon) {
    control::node_note note;
    if (!daemon.status) {
        return note;
    }
    const auto& status = *daemon.status;
    note.ring_use = ring_use_of(status);
    note.choice = choices_text(node_paths(status));
    note.ring_stands_back =
        std::ranges::any_of(node_paths(status), &control::node_path_status::ring_stands_back);
    const auto nodes = status.node_list.value_or(control::node_list_status());
    note.problems = {nodes.text, nodes.reload_error};
    for (const auto& ring : status.rings) {
        // The error of a ring that runs is about a receive volume, or a peer's slot.
        note.problems.push_back(ring.state == "running" ? ring.error : "");
        note.problems.push_back(ring.interface_error.value_or(""));
        if (ring.qdisc == "noqueue") {
            note.problems.push_back(
                fmt::format("{0}: its queue discipline is noqueue, so a full ring blocks all "
                            "Corosync links: run tc qdisc replace dev {0} root pfifo",
                            ring.interface));
        }
    }
    if (status.paths) {
        std::ranges::copy(status.paths->failures, std::back_inserter(note.problems));
    }
    std::erase(note.problems, "");
    return note;
}

void add_own_sight(cluster_picture& picture, const ring_answer& daemon,
                   const corosync::link_report& links, const std::vector<unsigned>& ring_links) {
    const auto own = links.local_node_id;
    picture.local_node_id = own;
    if (picture.cluster_name.empty() && daemon.status) {
        picture.cluster_name = daemon.status->cluster_name;
    }
    picture.views[own] = view_of(daemon, links, ring_links);
    picture.notes[own] = note_of(daemon);
    picture.unsealed = daemon.status ? unsealed_rings(*daemon.status) : std::vector<finding>();
    picture.in_maintenance = links.in_maintenance;
    if (daemon.why == absence::maintenance && !links.is_in_maintenance(own)) {
        picture.in_maintenance.push_back(own);
    }
    picture.names.try_emplace(own, daemon.status ? daemon.status->name : "");
    for (const auto& peer : facts_in(daemon, links, ring_links).peers) {
        picture.names.try_emplace(peer.node_id, peer.name);
        if (peer.unseen) {
            picture.unseen.push_back(peer.node_id);
        }
    }
}

std::string ring_need(const cluster_picture& picture, bool must_know_all) {
    std::string doubt;
    for (auto one = picture.names.begin(); one != picture.names.end(); ++one) {
        for (auto other = std::next(one); other != picture.names.end(); ++other) {
            const auto pair = picture.name(one->first) + " and " + picture.name(other->first);
            const auto network =
                picture.reach(one->first, other->first, &watch::node_view::on_network);
            if (network == answer::no &&
                (must_know_all || picture.reach(one->first, other->first,
                                                &watch::node_view::on_ring) == answer::yes)) {
                return pair + " depend on the ring; repair the network between them first";
            }
            if (network == answer::unknown && must_know_all && doubt.empty()) {
                doubt = fmt::format(
                    "it is not known whether {} depend on the ring; run systemctl "
                    "start diskhb-watch on all nodes first",
                    pair);
            }
        }
    }
    for (const auto& [node_id, note] : picture.notes) {
        if (!note.ring_use.empty()) {
            return fmt::format("{}: {} first", picture.name(node_id), note.ring_use);
        }
    }
    return doubt;
}

std::string missing_members(const cluster_picture& picture) {
    if (!picture.votes) {
        return "it is not known whether all nodes are members: " +
               picture.silence.value_or(finding()).line();
    }
    for (const auto& [node_id, name] : picture.names) {
        if (!picture.votes->members.contains(node_id)) {
            return picture.name(node_id) + " is not a member; start it first";
        }
    }
    return {};
}

}  // namespace diskhb::cli
