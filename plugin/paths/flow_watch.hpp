// SPDX-License-Identifier: BSD-3-Clause
// Gives the packet_tap the orders of a flow_review for each address, and gives that what the tap
// has seen. Not thread-safe.
#pragma once

#include "plugin/paths/flow_review.hpp"
#include "plugin/paths/tap/packet_tap.hpp"

namespace diskhb::paths {

// What the rings and Corosync know about the way to an address.
struct flow_facts {
    ringd::running_ring* ring = nullptr;  // that can take copies for the node; null if none
    std::chrono::nanoseconds batch_interval{0};
    bool is_up = false;  // for knet
    std::uint32_t data_mtu = 0;
    std::chrono::nanoseconds copy_until{0};
    bool drops_token = false;
};

class flow_watch {
  public:
    using facts_function = std::function<flow_facts(const ringd::peer_path&, unsigned link)>;

    // The rings must have started before step(), and must last until stop().
    explicit flow_watch(const std::vector<std::unique_ptr<ringd::running_ring>>& rings);

    // Call every network_judge::probe_interval. Adds its verdicts to the findings.
    void step(const config::path_config& config, std::uint16_t receipt_port,
              const facts_function& facts_of, sensor::network_findings& findings);
    void stop() { tap_.reset(); }

    bool is_working() const noexcept { return seen_.is_working; }
    // Why copies do not protect the cluster now, each with its remedy.
    const std::vector<std::string>& obstacles() const noexcept { return obstacles_; }

  private:
    struct judged {
        flow_review review;
        std::uint32_t interface = 0;
        std::string interface_name;
    };
    static void name_interface(judged& flow, std::uint32_t index);

    std::vector<ringd::running_ring*> rings_;
    std::optional<packet_tap> tap_;  // from its first use on
    packet_tap::report seen_;
    std::map<net::ip_address, judged> flows_;
    std::vector<std::string> obstacles_;
};

}  // namespace diskhb::paths
