// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/ring_traffic.hpp"

#include <spdlog/logger.h>

namespace diskhb::traffic {

ring_traffic::ring_traffic(ringd::running_ring& ring, const ringd::daemon_config& whole,
                           net::netlink& kernel, spdlog::logger& log)
    : ring_(ring),
      log_(log),
      table_(whole.routes, config().interface, whole.node_id, whole.cluster_addresses) {
    if (!table_.empty() || whole.peers.ring == config().interface) {
        routed_ =
            std::make_unique<ringd::route_tunnel>(config(), table_, peers_, kernel, routed_way());
    }
    ring.set_other_traffic([this](std::uint32_t from, std::span<const std::byte> packet) {
        return deliver(from, without_merged_head(packet));
    });
}

void ring_traffic::start() {
    if (routed_) {
        routed_->start();
    }
}

void ring_traffic::stop() {
    if (routed_) {
        routed_->stop();
        routed_->release();
    }
}

bool ring_traffic::deliver(std::uint32_t from, ring_datagram datagram) {
    if (const auto& relay = (home_ != nullptr ? home_ : this)->relay_;
        relay && relay(from, datagram)) {
        return true;
    }
    if (ring_.packets().shuts_out(from)) {
        return true;
    }
    if (home_ != nullptr && (!routed_ || home_->peers_.decide_inbound(from, datagram.bytes))) {
        home_->routed_->deliver(from, datagram);
        return true;
    }
    if (routed_) {
        routed_->deliver(from, datagram);
    }
    return routed_ != nullptr;
}

std::optional<control::named_counts> ring_traffic::counts() const {
    if (!routed_) {
        return std::nullopt;
    }
    return ringd::counts_of(routed_->statistics(), ringd::route_counter_name);
}

void ring_traffic::check_route_interface() {
    try {
        if (routed_ && routed_->check()) {
            log_.warn("interface {} was missing and has been recreated; repaired",
                      config().route_interface);
        }
    } catch (const setup_error& error) {
        log_.error("{}", error.what());
    }
}

void ring_traffic::set_way(std::uint32_t node_id, ringd::running_ring& ring) {
    const std::lock_guard guard(ways_lock_);
    ways_[node_id] = &ring;
}

ringd::running_ring& ring_traffic::ring_to(std::uint32_t node_id) {
    const std::lock_guard guard(ways_lock_);
    const auto found = ways_.find(node_id);
    return found == ways_.end() ? ring_ : *found->second;
}

packet_way ring_traffic::routed_way() {
    return {[this](std::uint32_t to, std::span<const std::byte> datagram) {
                if (ring_.packets().shuts_out(to)) {
                    return make_error_code(boost::system::errc::host_unreachable);
                }
                return way_to(to).submit(to, packet_type::routed, datagram);
            },
            [this](std::uint32_t by) { return way_to(by).unread_by(by); },
            [this](std::uint32_t node_id) { return ring_to(node_id).are_merged_taken(); },
            [this](std::uint32_t node_id) { return way_to(node_id).backlog_beside(node_id); }};
}

}  // namespace diskhb::traffic
