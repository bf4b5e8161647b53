// SPDX-License-Identifier: BSD-3-Clause
// knet's packets from and to one address of another node: acknowledges those that arrive, and
// copies to a ring those that copy_policy names. Use only on the tap's thread.
#pragma once

#include "base/owned_fd.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/paths/policy/copy_policy.hpp"
#include "plugin/paths/tap/packet_log.hpp"
#include "plugin/ring/running_ring.hpp"

namespace diskhb::paths {

struct flow_ends {
    std::uint32_t node_id = 0;
    net::ip_address own;
    net::ip_address other;
    std::uint16_t port = 0;  // knet's
    std::uint16_t receipt_port = 0;
    bool operator==(const flow_ends&) const = default;
};

struct flow_order {
    flow_ends ends;
    ringd::running_ring* ring = nullptr;  // null: copy nothing
    std::chrono::nanoseconds wait = copy_policy::wait_least;
    std::chrono::nanoseconds batch_interval{0};
    net::knet_traits knet;
    std::uint32_t data_mtu = 0;  // as knet has found it for the link; 0 if not known
    std::chrono::nanoseconds copy_until = std::chrono::nanoseconds::max();
    bool drops_token = false;  // this node does, before the tap sees it
};

struct flow_report {
    sensor::flow_tally tally;
    std::uint32_t interface = 0;  // by which the last packet left
};

class tapped_flow {
  public:
    using time = std::chrono::nanoseconds;
    static constexpr std::chrono::milliseconds receipt_interval{10};

    explicit tapped_flow(const flow_order& order);

    const flow_order& order() const noexcept { return order_; }
    // REQUIRES: the same ends.
    void set_order(const flow_order& order) noexcept;

    // `is_fresh`: the packet is known not to have waited in the log.
    void take_sent(const net::udp_view& packet, std::uint32_t interface, std::uint64_t place,
                   bool is_fresh, time now) noexcept;
    void take_received(notes::packet_mark mark, std::uint8_t traffic_class, time now);
    void take_receipt(std::span<const std::byte> bytes, time now) noexcept;
    // Packets may have passed unseen.
    void note_blindness(time now);
    void excuse(time now) noexcept { policy_.excuse(now); }

    // Returns whether it has copied a packet.
    bool step(const packet_log& log, copy_budget& budget, time now);
    // From when on step() is needed even if no packet comes; time::max() for never.
    time due_at(time now) const noexcept {
        return std::min(book_.has_news() ? receipt_at_ + receipt_interval : time::max(),
                        policy_.due_at(now));
    }
    void add_to(flow_report& report) noexcept;

  private:
    void send_receipt(time now);

    flow_order order_;
    copy_policy policy_;
    notes::receipt_book book_;
    owned_fd socket_;
    time receipt_at_{0};
    int traffic_class_ = 0;
    int socket_class_ = -1;
    std::size_t last_bytes_ = 0;
    time last_at_{0};
    std::uint32_t interface_ = 0;
    std::uint64_t copied_ = 0;
};

}  // namespace diskhb::paths
