// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/cluster_picture.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "diskhb/error.hpp"
#include "plugin/control/answers.hpp"
#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/corosync/node_paths.hpp"
#include "plugin/health/relayed_ports.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::health {
namespace {

bool is_in_use(const control::route_status& route) {
    return route.way == "ring" ||
           (route.carried_for &&
            std::ranges::any_of(*route.carried_for, &control::carried_node::now));
}

std::string ring_use_of(const control::ring_daemon_status& status) {
    if (auto text = relay_use(status); !text.empty()) {
        return text;
    }
    if (const auto route = std::ranges::find_if(status.routes, is_in_use);
        route != status.routes.end()) {
        return fmt::format("route {} uses the ring now; repair its gateway", route->name);
    }
    for (const auto& path : status.peers.value_or(control::peers_status()).paths) {
        if (path.way == "ring") {
            return fmt::format("traffic to {} uses the ring now; {}repair that network",
                               path.address,
                               corosync::is_usual_ring_address(path.address)
                                   ? "if that is a former ring, run diskhb setup --apply, or else "
                                   : "");
        }
    }
    return {};
}

// diskhbd remembers a loss for some time, also of a network that has since failed altogether.
bool is_faulty_but_up(const control::node_path_status& path, const corosync::link_report& links) {
    const auto node = std::ranges::find(links.others, path.node, &corosync::node_links::node_id);
    return std::ranges::any_of(path.avoided_links, [&](unsigned link) {
        return node == links.others.end() || link >= node->links.size() ||
               node->links[link].connected;
    });
}

// Empty if the ring works.
std::string problem_of(const control::ring_status& ring) {
    if (ring.state == "watching_slot") {
        return fmt::format(
            "ring {} has just started, and makes sure that no other host uses its slot.",
            ring.interface);
    }
    if (ring.state != "running") {
        const auto state = ring.state == "volume_lost"          ? "has lost its volume"
                           : ring.state == "waiting_for_volume" ? "waits for its volume"
                                                                : "is " + ring.state;
        return fmt::format("ring {} {}{}{}", ring.interface, state, ring.error.empty() ? "" : ": ",
                           ring.error);
    }
    if (!ring.interface_up) {
        return fmt::format("interface {0} is down; run ip link set {0} up", ring.interface);
    }
    if (ring.io_pending_ms >= stall_ms_max) {
        return fmt::format("volume {} has not responded for {:.1f} s", ring.volume,
                           ring.io_pending_ms / 1000);
    }
    return {};
}

// knet takes seconds to notice that a ring stands back, and keeps a faulty network.
corosync::link_report without_closed_links(corosync::link_report links,
                                           const control::ring_daemon_status& status) {
    for (const auto& path : text::node_paths(status)) {
        const auto node =
            std::ranges::find(links.others, path.node, &corosync::node_links::node_id);
        for (unsigned link = 0; node != links.others.end() && link < node->links.size(); ++link) {
            const bool is_closed =
                std::ranges::contains(status.rings, link, &control::ring_status::link)
                    ? path.ring_stands_back
                    : std::ranges::contains(path.avoided_links, link);
            node->links[link].connected = node->links[link].connected && !is_closed;
        }
    }
    return links;
}

bool is_in_state(const control::ring_daemon_status& status, std::uint32_t node_id,
                 std::string_view state) {
    return any_ring_shows(status, node_id,
                          [&](const auto&, const auto& entry) { return entry.state == state; });
}

bool is_heard_on_rings(const control::ring_daemon_status& status, std::uint32_t node_id) {
    return is_in_state(status, node_id, "alive") || is_in_state(status, node_id, "late");
}

// A ring that has lost its volume leaves no doubt about a node that a working ring misses.
bool is_unseen(const control::ring_daemon_status& status, std::uint32_t node_id) {
    return !is_heard_on_rings(status, node_id) && is_in_state(status, node_id, "unseen") &&
           !any_ring_shows(status, node_id, [](const auto& ring, const auto& entry) {
               return ring.state == "running" && entry.state != "unseen";
           });
}

std::string name_on_rings(const control::ring_daemon_status& status, std::uint32_t node_id) {
    for (const auto& ring : status.rings) {
        const auto entry = std::ranges::find(ring.peers, node_id, &control::ring_peer_status::node);
        if (entry != ring.peers.end()) {
            return entry->name;
        }
    }
    return {};
}

std::string copy_fault_of(const control::ring_status& ring) {
    if (ring.state != "running") {
        return {};
    }
    if (ring.copy.state == "no_daemon") {
        return "the copy to the other site has stopped: diskhb-copyd does not do it; run systemctl "
               "restart diskhb-copyd there";
    }
    const auto error = ring.copy.error.value_or("");
    const double limit_ms =
        ring.read_deadline_ms.value_or(0) > 0 ? ring.read_deadline_ms.value_or(0) : ring.ttl_ms;
    if (const double behind_ms = ring.copy.behind_ms.value_or(0);
        error.empty() && behind_ms > limit_ms) {
        return fmt::format(
            "the copy to the other site is {:.1f} s late; check the link between the arrays",
            behind_ms / 1000);
    }
    return error.empty() ? "" : "the copy to the other site fails: " + error;
}

std::vector<control::lost_link> lost_links_of(const control::ring_daemon_status& status,
                                              const corosync::link_report& links) {
    std::vector<control::lost_link> lost;
    for (const auto& node : links.others) {
        // knet loses the links of closed rings one after the other.
        if (std::ranges::any_of(text::node_paths(status), [&](const auto& path) {
                return path.node == node.node_id && text::is_closed(path);
            })) {
            continue;
        }
        const auto is_up = [&](const control::ring_status& ring) {
            return ring.link < node.links.size() && node.links[ring.link].connected;
        };
        for (const auto& ring : status.rings) {
            // A link that Corosync lacks is a gap.
            if (!is_up(ring) && ring.link < node.links.size() && node.links[ring.link].enabled &&
                std::ranges::any_of(status.rings, is_up)) {
                lost.push_back({node.node_id, ring.link, ring.interface});
            }
        }
    }
    return lost;
}

}  // namespace

// Corosync also has the vote by count or by an override, which says nothing about the disk.
answer cluster_picture::disk_vote(std::uint32_t node_id) const {
    if (!votes || !votes->has_device || !votes->has_vote(node_id)) {
        return answer::no;
    }
    if (!quorum || (!quorum->ready && node_id != local_node_id)) {
        return answer::unknown;
    }
    const auto node = std::ranges::find(quorum->nodes, node_id, &control::quorum_node::node);
    const bool is_heard =
        node != quorum->nodes.end() && node->state != "silent" && node->state != "stopped";
    if (quorum->mode != "tie-breaker" && quorum->vote.basis != "word" &&
        quorum->vote.basis != "count") {
        // The vote in a block lags behind Corosync's.
        return is_heard ? answer::yes : answer::unknown;
    }
    return is_heard && node->vote == "yes" ? answer::yes : answer::no;
}

fault_list faults_of(const cluster_picture& picture) {
    using enum fault_kind;
    fault_list found;
    for (const auto& [node_id, view] : picture.views) {
        found.add(node_id, view);
    }
    for (const auto& [node_id, note] : picture.notes) {
        for (const std::uint32_t other : note.late) {
            found.add({late, node_id, other});
        }
        for (const auto& lost : note.lost_links) {
            found.add({lost_link, node_id, lost.node, lost.interface});
        }
    }
    const auto own = picture.local_node_id;
    const auto& votes = picture.votes;
    for (const auto& [node_id, name] : picture.names) {
        const bool is_reached = node_id == own ||
                                found.reach(own, node_id, no_network) == answer::yes ||
                                found.reach(own, node_id, no_link) == answer::yes;
        if (votes ? !votes->members.contains(node_id) : !is_reached) {
            found.add({absent, node_id});
        } else if (votes && picture.wants_vote && picture.disk_vote(node_id) == answer::no) {
            found.add({no_vote, node_id});
        }
    }
    if (votes && !votes->is_quorate) {
        found.add({no_quorum, own});
    }
    return found;
}

drill::view view_of(const ring_answer& daemon, const corosync::link_report& links,
                    const std::vector<unsigned>& ring_links) {
    const control::ring_daemon_status none;
    const auto& status = daemon.status ? *daemon.status : none;
    drill::view view;
    view.corosync = watch::corosync_state::running;
    std::vector<unsigned> rings = status.rings.empty() ? ring_links : std::vector<unsigned>();
    if (!rings.empty()) {  // they all have the same problem
        view.rings.push_back(
            {static_cast<std::uint8_t>(rings.front()), false, 0, "", daemon.problem});
    }
    for (const auto& ring : status.rings) {
        const auto problem = problem_of(ring);
        view.rings.push_back(
            {static_cast<std::uint8_t>(ring.link), problem.empty(), 0, ring.interface, problem});
        rings.push_back(ring.link);
    }
    for (const auto& path : corosync::paths_of(without_closed_links(links, status), rings)) {
        view.others.push_back(
            {path.node_id, path.on_network || path.on_ring, path.on_network, path.on_ring});
        if (is_heard_on_rings(status, path.node_id)) {
            view.heard.push_back(path.node_id);
        }
    }
    return view;
}

control::node_note note_of(const ring_answer& daemon, const corosync::link_report& links) {
    control::node_note note;
    if (!daemon.status) {
        return note;
    }
    const auto& status = *daemon.status;
    note.ring_use = ring_use_of(status);
    std::vector<control::node_path_status> chosen;
    for (const auto& path : text::node_paths(status)) {
        if (path.ring_stands_back) {
            chosen.push_back(path);
        } else if (is_faulty_but_up(path, links)) {
            chosen.push_back(path);
            note.faulty.push_back(path.node);
        }
    }
    note.choice = text::choices_text(chosen);
    note.ring_stands_back =
        std::ranges::any_of(text::node_paths(status), &control::node_path_status::ring_stands_back);
    note.is_ring_closed = std::ranges::any_of(text::node_paths(status), text::is_closed);
    const auto nodes = status.node_list.value_or(control::node_list_status());
    note.problems = {nodes.text, nodes.reload_error};
    for (const auto& ring : status.rings) {
        // The error of a ring that runs is about a receive volume, or a peer's slot.
        note.problems.push_back(ring.state == "running" ? ring.error : "");
        note.problems.push_back(ring.interface_error.value_or(""));
        // Then the volume is not at fault, and the problem has the remedy.
        const bool is_held_back = ring.state == "refused" || ring.state == "watching_slot" ||
                                  (ring.state == "running" && !ring.interface_up);
        if (!is_held_back && !problem_of(ring).empty()) {
            note.storage_faults.push_back(ring.link);
        }
        if (note.copy_fault.empty()) {
            note.copy_fault = copy_fault_of(ring);
        }
        if (ring.qdisc == "noqueue") {
            note.problems.push_back(
                fmt::format("{0}: its queue discipline is noqueue, so a full ring blocks all "
                            "Corosync links: run tc qdisc replace dev {0} root pfifo",
                            ring.interface));
        }
    }
    note_relay(status, note);
    note.lost_links = lost_links_of(status, links);
    if (status.paths) {
        std::ranges::copy(status.paths->failures, std::back_inserter(note.problems));
    }
    for (const auto& other : links.others) {
        // A node is late only if it misses the read deadline on every ring on which it is heard.
        if (is_in_state(status, other.node_id, "late") &&
            !is_in_state(status, other.node_id, "alive")) {
            note.late.push_back(other.node_id);
        }
    }
    std::erase(note.problems, "");
    return note;
}

void add_own_sight(cluster_picture& picture, const ring_answer& daemon,
                   const corosync::link_report& links, const std::vector<unsigned>& ring_links) {
    const auto own = links.local_node_id;
    picture.local_node_id = own;
    picture.daemon = daemon.status.value_or(control::ring_daemon_status());
    const auto& status = picture.daemon;
    if (picture.cluster_name.empty()) {
        picture.cluster_name = status.cluster_name;
    }
    picture.views[own] = view_of(daemon, links, ring_links);
    picture.notes[own] = note_of(daemon, links);
    picture.ring_node_id = daemon.status ? status.node : own;
    picture.unloaded_rings = ring_links;
    std::erase_if(picture.unloaded_rings, [&](unsigned link) {
        return links.others.empty() || links.others.front().links.at(link).enabled;
    });
    picture.in_maintenance = links.in_maintenance;
    if (daemon.why == control::absence::maintenance && !links.is_in_maintenance(own)) {
        picture.in_maintenance.push_back(own);
    }
    picture.names.try_emplace(own, status.name);
    for (const auto& other : links.others) {
        picture.names.try_emplace(other.node_id, name_on_rings(status, other.node_id));
        if (is_unseen(status, other.node_id)) {
            picture.unseen.push_back(other.node_id);
        }
    }
}

cluster_picture own_picture(control::ring_daemon_status status, corosync::link_report links,
                            const std::string& interface) {
    const auto is_left_out = [&](const control::ring_status& ring) {
        return !interface.empty() && ring.interface != interface;
    };
    std::vector<std::string> names;
    for (const auto& ring : status.rings) {
        names.push_back(ring.interface);
        // Its link must not count as a network.
        for (auto& other : links.others) {
            if (is_left_out(ring) && ring.link < other.links.size()) {
                other.links[ring.link].connected = false;
            }
        }
    }
    std::erase_if(status.rings, is_left_out);
    if (status.rings.empty()) {
        throw setup_error(exit_usage, fmt::format("diskhbd has no ring {}; the rings are: {}",
                                                  printable(interface), fmt::join(names, ", ")));
    }
    cluster_picture picture;
    add_own_sight(picture, {std::move(status), ""}, links, {});
    return picture;
}

std::string ring_need(const cluster_picture& picture, bool must_know_all) {
    const auto faults = faults_of(picture);
    std::string doubt;
    for (auto one = picture.names.begin(); one != picture.names.end(); ++one) {
        for (auto other = std::next(one); other != picture.names.end(); ++other) {
            const auto pair = picture.name(one->first) + " and " + picture.name(other->first);
            const auto network = faults.reach(one->first, other->first, fault_kind::no_network);
            if (network == answer::no &&
                (must_know_all ||
                 faults.reach(one->first, other->first, fault_kind::no_link) == answer::yes)) {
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

bool does_ring_work(const cluster_picture& picture, unsigned link) {
    const auto has_lost = [&](const auto& each) {
        return std::ranges::contains(each.second.lost_links, link, &control::lost_link::link);
    };
    return std::ranges::none_of(picture.notes, has_lost) &&
           std::ranges::all_of(picture.views, [&](const auto& each) {
               const auto& rings = each.second.rings;
               const auto ring = std::ranges::find(rings, link, &drill::ring_view::link);
               return rings.empty() || (ring != rings.end() && ring->works);
           });
}

std::string missing_members(const cluster_picture& picture) {
    if (!picture.votes) {
        return "it is not known whether all nodes are members: " +
               picture.silence.value_or(finding()).line();
    }
    const auto absent = faults_of(picture).select({fault_kind::absent});
    return absent.empty() ? "" : absent.front().text(picture.names) + "; start it first";
}

}  // namespace diskhb::health
