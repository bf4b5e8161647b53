// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/flow_watch.hpp"

#include <fmt/core.h>
#include <net/if.h>

namespace diskhb::ringd {

namespace {

// After this long without a receipt, and a ping, the status says so.
constexpr std::chrono::milliseconds unanswered_shown{2500};
// For 10 s after a loss, knet multiplies its ping timeout.
constexpr std::chrono::seconds knet_backoff_most{10};

}  // namespace

flow_watch::flow_watch(const std::vector<std::unique_ptr<running_ring>>& rings) {
    for (const auto& ring : rings) {
        rings_.push_back(ring.get());
    }
}

void flow_watch::step(const path_config& config, std::uint16_t receipt_port,
                      const facts_function& facts_of, network_findings& findings) {
    obstacles_.clear();
    if (!seen_.error.empty()) {
        obstacles_.push_back("lost packets of Corosync are not duplicated to the ring, because " +
                             seen_.error);
    }
    std::erase_if(flows_, [&](const auto& each) { return !findings.contains(each.first); });
    std::vector<flow_order> orders;
    for (auto& [address, found] : findings) {
        const peer_path& path = found.path;
        if (!path.link || (config.tapped >> *path.link & 1U) == 0) {
            flows_.erase(address);
            continue;
        }
        const path_config::link& link = config.links[*path.link];
        const flow_facts facts = facts_of(path, *path.link);
        flow_order& order = orders.emplace_back(
            flow_order{{path.node_id, path.source, address, link.port, receipt_port},
                       facts.ring,
                       copy_policy::wait_for(found.verdict.usual_round_trip),
                       facts.batch_interval,
                       config.knet,
                       facts.data_mtu});
        judge(flows_[address], order, facts.is_up, found);
        const auto silence = found.flow.unanswered * network_judge::probe_interval;
        if (silence >= unanswered_shown + link.ping_gap) {
            obstacles_.push_back(
                fmt::format("node {} at {} acknowledges none of Corosync's packets; repair that "
                            "network, or let "
                            "the firewalls accept UDP port {}",
                            path.node_id, net::to_string(address), receipt_port));
        }
        // knet would have found a dead link by now, so only the receipts are missing.
        if (silence >= knet_backoff_most + link.ping_timeout) {
            order.ring = nullptr;
        }
    }
    if (!tap_ && !orders.empty()) {
        tap_.emplace(rings_);
    }
    if (tap_) {
        seen_ = tap_->exchange(std::move(orders));
    }
}

void flow_watch::judge(judged& flow, const flow_order& order, bool is_up, network_finding& found) {
    flow_report& report = seen_.flows[order.ends.other];
    const auto round_trip = found.verdict.round_trip;
    if (found.is_drilled) {
        report.tally.lost = report.tally.gaps = report.tally.outages = 0;
    }
    flow.judge.step(report.tally,
                    {is_up && !found.is_drilled && seen_.is_working && order.ring != nullptr,
                     round_trip > order.wait ? round_trip : round_trip.zero()});
    if (report.interface != 0 &&
        std::exchange(flow.interface, report.interface) != report.interface) {
        std::array<char, IF_NAMESIZE> name{};
        (void)if_indextoname(flow.interface, name.data());
        flow.interface_name = name.data();
    }
    found.flow = flow.judge.verdict();
    found.interface = flow.interface_name;
}

}  // namespace diskhb::ringd
