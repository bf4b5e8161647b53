// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/flow_watch.hpp"

#include <fmt/core.h>
#include <net/if.h>

namespace diskhb::paths {

flow_watch::flow_watch(const std::vector<std::unique_ptr<ringd::running_ring>>& rings) {
    for (const auto& ring : rings) {
        rings_.push_back(ring.get());
    }
}

void flow_watch::step(const config::path_config& config, std::uint16_t receipt_port,
                      const facts_function& facts_of, sensor::network_findings& findings) {
    obstacles_.clear();
    if (!seen_.error.empty()) {
        obstacles_.push_back("lost packets of Corosync are not duplicated to the ring, because " +
                             seen_.error);
    }
    std::erase_if(flows_, [&](const auto& each) { return !findings.contains(each.first); });
    std::vector<flow_order> orders;
    for (auto& [address, found] : findings) {
        const ringd::peer_path& path = found.path;
        if (!path.link || !flow_review::is_tapped(config, path)) {
            flows_.erase(address);
            continue;
        }
        const config::path_config::link& link = config.links[*path.link];
        const flow_facts facts = facts_of(path, *path.link);
        const flow_report& report = seen_.flows[address];
        judged& flow = flows_[address];
        const auto terms = flow.review.step(
            link, {report.tally, facts.is_up, seen_.is_working, facts.ring != nullptr}, found);
        name_interface(flow, report.interface);
        found.interface = flow.interface_name;
        orders.push_back({{path.node_id, path.source, address, link.port, receipt_port},
                          terms.may_copy ? facts.ring : nullptr,
                          terms.wait,
                          facts.batch_interval,
                          config.knet,
                          facts.data_mtu,
                          facts.copy_until,
                          facts.drops_token});
        if (terms.lacks_receipts) {
            obstacles_.push_back(
                fmt::format("node {} at {} acknowledges none of Corosync's packets; repair that "
                            "network, or let "
                            "the firewalls accept UDP port {}",
                            path.node_id, net::to_string(address), receipt_port));
        }
    }
    if (!tap_ && !orders.empty()) {
        tap_.emplace(rings_);
    }
    if (tap_) {
        seen_ = tap_->exchange(std::move(orders));
    }
}

void flow_watch::name_interface(judged& flow, std::uint32_t index) {
    if (index != 0 && std::exchange(flow.interface, index) != index) {
        std::array<char, IF_NAMESIZE> name{};
        (void)if_indextoname(index, name.data());
        flow.interface_name = name.data();
    }
}

}  // namespace diskhb::paths
