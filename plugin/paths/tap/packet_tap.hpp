// SPDX-License-Identifier: BSD-3-Clause
// Watches knet's packets on the networks, and runs a tapped_flow for each address. It has its own
// thread, with the priority of the rings. The packets themselves never pass through it.
#pragma once

#include <atomic>
#include <map>
#include <thread>

#include "base/priority_mutex.hpp"
#include "plugin/firewall/table_keeper.hpp"
#include "plugin/paths/tap/tapped_flow.hpp"

namespace diskhb::paths {

class packet_tap {
  public:
    struct report {
        bool is_working = false;
        std::string error;  // why not, with the remedy; empty while it starts
        std::map<net::ip_address, flow_report> flows;  // by the other node's address
    };

    // The rings must have started, and must outlive the tap.
    explicit packet_tap(std::vector<ringd::running_ring*> rings);

    // The orders hold until the next call. Returns what has happened since the last one.
    report exchange(std::vector<flow_order> orders);

  private:
    using time = std::chrono::nanoseconds;

    void run(const std::stop_token& stop);
    void open_log(time now);
    void take_orders();
    bool read_log();
    void take(const logged_packet& logged, time now);
    void step(time now);
    void wait(time now);

    const std::vector<ringd::running_ring*> rings_;
    firewall::table_keeper table_{"diskhb_tap"};

    // Used only by the thread.
    packet_log log_;
    std::vector<tapped_flow> flows_;
    std::map<const ringd::running_ring*, copy_budget> budgets_;
    std::size_t turn_ = 0;
    unsigned batches_ = 0;  // read since the last wait
    unsigned table_attempts_ = 0;
    bool has_overflowed_ = false;
    std::uint64_t copies_received_ = 0;
    time open_at_{0};
    time emptied_at_{0};
    time due_at_{0};
    time prompt_until_{0};

    priority_mutex mutex_;  // guards the next four
    std::vector<flow_order> orders_;
    std::map<net::ip_address, flow_report> reports_;
    std::optional<std::uint16_t> group_;
    int log_error_ = 0;
    std::atomic<bool> has_orders_{false};

    std::jthread thread_;
};

}  // namespace diskhb::paths
