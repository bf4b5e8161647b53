// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/layout_gaps.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/health/cluster_picture.hpp"

namespace diskhb::health {
namespace {

ring_condition condition_of(const control::ring_status& ring) {
    if (ring.io_pending_ms >= stall_ms_max) {
        return ring_condition::stalled;
    }
    if (ring.state == "running") {
        return ring_condition::working;
    }
    return ring.io ? ring_condition::lost : ring_condition::starting;
}

served_ring served_in(const control::ring_status& status, std::uint32_t own_id) {
    served_ring served{{status.interface, status.link, status.volume, status.receive.empty()},
                       condition_of(status)};
    for (const auto& area : status.receive) {
        served.ring.received.push_back(area.volume);
        served.uuids[area.volume] = area.volume_uuid;
    }
    if (status.receive.size() == 1) {
        const auto& nodes = status.receive.front().nodes;
        served.ring.sites = {{}, {nodes.begin(), nodes.end()}};
    }
    served.addresses[own_id] = status.address;
    for (const auto& peer : status.peers) {
        served.addresses[peer.node] = peer.address;
    }
    return served;
}

class comparison {
  public:
    comparison(const layout& wanted, const node_state& has, const same_place& is_same)
        : wanted_(wanted), has_(has), is_same_(is_same) {}

    gap_list make() {
        for (const auto& ring : has_.written.rings) {
            add_if(wanted_.ring(ring.link) == nullptr, {ring_surplus, ring.link});
        }
        for (const auto& ring : wanted_.rings) {
            compare_files(ring);
            compare_daemon(ring);
        }
        for (const auto& [link, served] : has_.running.rings) {
            add_if(wanted_.ring(link) == nullptr,
                   {ring_left, link, "", text_of(opened_by(served.ring)), "nothing"});
        }
        add_if(!has_.running.rings.empty() && wanted_.has_relay != has_.running.has_relay,
               {relay_differs});
        const auto& rule = wanted_.service_rule;
        add_if(!rule.empty() && has_.running.service_rule.value_or(rule) != rule, {rule_unloaded});
        compare_quorum();
        for (const auto& unit : wanted_.units) {
            add_if(!has_.written.units.contains(unit), {unit_off, 0, unit});
        }
        return std::move(gaps_);
    }

  private:
    using enum gap_kind;

    void add_if(bool applies, gap found) {
        if (applies) {
            gaps_.all.push_back(std::move(found));
        }
    }

    bool are_same_places(const path_list& one, const path_list& other) const {
        return std::ranges::is_permutation(one, other, is_same_);
    }

    static std::string text_of(const path_list& paths) {
        return fmt::to_string(fmt::join(paths, ", "));
    }

    node_set others_among(node_set listed) const {
        std::erase_if(listed,
                      [&](auto id) { return id == has_.own_id || !has_.nodes.contains(id); });
        return listed;
    }

    // diskhbd reads no volume of a site that has lost all its nodes.
    path_list opened_by(const ring_layout& ring, bool is_planned = false) const {
        const bool is_alone = is_planned && ring.sites && others_among(ring.sites->there).empty();
        auto paths = is_alone ? path_list() : ring.received;
        paths.insert(paths.begin(), ring.volume);
        return paths;
    }

    void compare_files(const ring_layout& ring) {
        const auto* const written = has_.written.ring(ring.link);
        add_if(written == nullptr || written->volumes() != ring.volumes(),
               {ring_unwritten, ring.link});
        if (written != nullptr && written->sites && ring.sites) {
            auto listed = *written->sites;
            auto sites = *ring.sites;
            listed.here.insert(has_.own_id);
            sites.here.insert(has_.own_id);
            add_if(listed.here != sites.here || listed.there != sites.there,
                   {sites_unwritten, ring.link});
            listed.here.merge(listed.there);
            add_if(!std::ranges::includes(listed.here, has_.nodes), {node_unplaced, ring.link});
        }
        add_if(!has_.written_links.contains(ring.link), {link_unwritten, ring.link});
        // Corosync shows its links only to other nodes.
        const auto& loaded = has_.running.links;
        add_if(loaded && has_.nodes.size() > 1 && !loaded->contains(ring.link),
               {link_unloaded, ring.link});
    }

    // diskhbd never takes a second volume under one name, since its peers may still use the first.
    bool is_stale(const ring_layout& ring, const served_ring& served) const {
        const auto is_fresh = [&](const auto& path) {
            return std::ranges::any_of(wanted_.fresh,
                                       [&](const auto& each) { return is_same_(each, path); });
        };
        const auto is_other = [&](const auto& opened) {
            const auto now = wanted_.uuids.find(opened.first);
            return now != wanted_.uuids.end() && !opened.second.empty() &&
                   now->second != opened.second;
        };
        if (served.condition == ring_condition::starting) {
            return false;
        }
        return std::ranges::any_of(ring.volumes(), is_fresh) ||
               std::ranges::any_of(served.uuids, is_other) ||
               (served.condition != ring_condition::working && wanted_.uuids.contains(ring.volume));
    }

    void compare_daemon(const ring_layout& ring) {
        const auto paths = opened_by(ring, true);
        const auto found = has_.running.rings.find(ring.link);
        if (found == has_.running.rings.end()) {
            add_if(!has_.running.rings.empty(),
                   {ring_unloaded, ring.link, "", "nothing", text_of(paths)});
            return;
        }
        const auto& served = found->second;
        if (const auto opened = opened_by(served.ring); !are_same_places(opened, paths)) {
            gaps_.all.push_back({ring_moved, ring.link, "", text_of(opened), text_of(paths)});
            return;
        }
        add_if(is_stale(ring, served), {ring_stale, ring.link, "", "", text_of(paths)});
        add_if(ring.sites && served.ring.sites && served.condition == ring_condition::working &&
                   others_among(ring.sites->there) != others_among(served.ring.sites->there),
               {sites_unloaded, ring.link});
    }

    void compare_quorum() {
        const auto& written = has_.written;
        add_if((written.has_device && !wanted_.has_device) || has_.is_device_unfit,
               {device_surplus});
        add_if(written.quorum && !wanted_.quorum, {table_surplus});
        if (!wanted_.has_device) {
            return;
        }
        add_if(!written.quorum, {table_unwritten});
        add_if(!written.has_device, {device_unwritten});
        add_if(has_.counts_device == answer::no, {device_unloaded});
        if (wanted_.quorum && has_.voting) {
            const auto& [wanted, voting] = std::tie(*wanted_.quorum, *has_.voting);
            add_if(wanted.mode != voting.mode ||
                       !(wanted.volumes.empty() || are_same_places(wanted.volumes, voting.volumes)),
                   {vote_differs, 0, "", text_of(voting.volumes) + " as " + voting.mode,
                    text_of(wanted.volumes) + " as " + wanted.mode});
        }
    }

    const layout& wanted_;
    const node_state& has_;
    const same_place& is_same_;
    gap_list gaps_;
};

}  // namespace

running_state running_in(const std::optional<control::ring_daemon_status>& status,
                         const std::optional<corosync::link_report>& links) {
    running_state running;
    if (status) {
        running.has_relay = status->relay.has_value();
        const auto services = status->paths ? status->paths->services : std::nullopt;
        running.service_rule = services ? std::optional(services->rule) : std::nullopt;
        for (const auto& ring : status->rings) {
            running.rings[ring.link] = served_in(ring, status->node);
        }
    }
    if (!links) {
        return running;
    }
    auto& loaded = running.links.emplace();
    for (const auto& node : links->others) {
        for (unsigned link = 0; link < node.links.size(); ++link) {
            if (node.links[link].enabled) {
                loaded.insert(link);
            }
        }
    }
    return running;
}

node_state state_of(const cli::host_config& config, const corosync::corosync_conf& conf,
                    const cluster_picture& cluster, running_state running) {
    node_state has;
    has.written = layout_in(config);
    has.written.has_device = conf.has_our_device();
    for (const auto& node : conf.nodes) {
        has.nodes.insert(node.node_id);
        for (unsigned link = 0; link < node.ring_address.size(); ++link) {
            if (!node.ring_address[link].empty()) {
                has.written_links.insert(link);
            }
        }
    }
    has.own_id = cluster.local_node_id;
    has.running = std::move(running);
    if (cluster.votes) {
        has.counts_device = cluster.votes->has_device ? answer::yes : answer::no;
    }
    if (cluster.quorum) {
        auto& voting = has.voting.emplace(quorum_layout{cluster.quorum->mode});
        std::ranges::transform(cluster.quorum->volumes, std::back_inserter(voting.volumes),
                               &control::quorum_volume::path);
    }
    return has;
}

std::vector<unsigned> gap_list::links(gap_kind kind) const {
    std::vector<unsigned> found;
    for (const auto& each : all) {
        found.insert(found.end(), each.kind == kind ? 1 : 0, each.link);
    }
    return found;
}

gap_list compare(const layout& wanted, const node_state& has, const same_place& is_same) {
    return comparison(wanted, has, is_same).make();
}

}  // namespace diskhb::health
