// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/setup/former_rings.hpp"

#include "plugin/corosync/conf/link_roles.hpp"

namespace diskhb::ring {
namespace {

bool is_ring_somewhere(const plan::plan_facts& input, unsigned link) {
    const auto has_link = [&](const cli::host_config& config) {
        return std::ranges::contains(config.links(), link);
    };
    return has_link(input.config) || std::ranges::any_of(input.others.configs, has_link) ||
           input.running.rings.contains(link) || input.wish.link == link;
}

// After an interrupted run, only the running Corosync has the link.
std::string own_address_on(const plan::plan_facts& input, unsigned link) {
    const auto written = input.node ? input.node->ring_address.at(link) : "";
    const auto loaded = input.host.link_addresses.find(link);
    return written.empty() && loaded != input.host.link_addresses.end() ? loaded->second : written;
}

bool has_setup_given(const plan::plan_facts& input, unsigned link, const std::string& address) {
    const auto has_address = [&](const std::string& text) {
        return std::ranges::any_of(
            corosync::parse_corosync_conf(text, input.conf.path).nodes,
            [&](const auto& node) { return node.ring_address.at(link) == address; });
    };
    return corosync::is_usual_ring_address(address) ||
           (input.record && has_address(input.record->with) && !has_address(input.record->before));
}

// diskhbd puts an address that the host lacks on an interface of its own.
bool is_on_a_network(const plan::plan_facts& input, const std::string& address) {
    const auto is_ours = [&](const std::string& interface) {
        return interface.starts_with("dhb") ||
               std::ranges::any_of(input.config.rings, [&](const cli::configured_ring& ring) {
                   return interface == ring.interface + "r";
               });
    };
    return std::ranges::any_of(input.host.addresses, [&](const net::interface_address& each) {
        return each.address == net::parse_ip_address(address) && !is_ours(each.interface);
    });
}

}  // namespace

std::vector<unsigned> former_rings_here(const plan::plan_facts& input) {
    std::vector<unsigned> former;
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        const auto address = own_address_on(input, link);
        if (!address.empty() && !is_ring_somewhere(input, link) &&
            input.conf.links.at(link).priority <= 1 && has_setup_given(input, link, address) &&
            !is_on_a_network(input, address)) {
            former.push_back(link);
        }
    }
    auto rings = input.config.links();
    rings.append_range(former);
    return corosync::network_links(input.conf, rings).empty() ? std::vector<unsigned>() : former;
}

std::vector<unsigned> former_rings(const plan::plan_facts& input) {
    // Without diskhb.toml, the link may be a ring that another node has just added. With a shell,
    // it may be a further one.
    if (!input.config.text || (!input.wish.shell.empty() && !input.wish.remove)) {
        return {};
    }
    auto former = former_rings_here(input);
    std::erase_if(former, [&](unsigned link) { return input.others.kept_links.contains(link); });
    return former;
}

void overlook_former_rings(plan::plan_facts& input, health::local_answers answers) {
    const auto former = former_rings(input);
    if (former.empty() || !answers.links) {
        return;
    }
    for (const unsigned link : former) {
        for (auto& node : answers.links->others) {
            node.links.at(link) = {};
        }
        if (auto& status = answers.daemon.status; status && status->peers) {
            std::erase_if(status->peers->paths,
                          [&](const auto& path) { return path.link == link; });
        }
    }
    input.cluster.unseen.clear();
    health::add_own_sight(input.cluster, answers.daemon, *answers.links, input.config.links());
}

// A note names only one use of the ring, which may be a former ring. But such a link goes only in a
// team, where each node judges its own uses.
health::cluster_picture picture_for_guards(const plan::plan_facts& input) {
    auto picture = input.cluster;
    if (!former_rings(input).empty()) {
        std::erase_if(picture.notes,
                      [&](const auto& each) { return each.first != picture.local_node_id; });
    }
    return picture;
}

}  // namespace diskhb::ring
