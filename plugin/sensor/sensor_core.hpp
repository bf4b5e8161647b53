// SPDX-License-Identifier: BSD-3-Clause
// All that the sensor decides: when it reads the host, what it makes of a reading, and whom it asks
// from which address. A pure state machine, with one step every 100 ms: is_reading_due(), judge(),
// and finish(). Not thread-safe.
#pragma once

#include <bitset>
#include <functional>

#include "plugin/config/ring_config.hpp"
#include "plugin/sensor/snapshot.hpp"

namespace diskhb::sensor {

// Questions to the kernel that change nothing. Each result is unset after an error.
struct kernel_lookups {
    // See netlink::find_way().
    std::function<std::optional<net::way_to>(const net::ip_address& destination,
                                             const std::optional<net::ip_address>& tcp_source)>
        way_to;
    std::function<std::optional<std::uint32_t>(const std::string& interface)> moved_bytes;
};

struct host_reading {
    std::shared_ptr<const net::host_network> tables{};  // see host_reader::tables()
    std::vector<answer> answers{};
    std::vector<answer> relayed_answers{};
    bool may_ask = true;         // this process has the right
    bool is_forwarding = false;  // see forwarding_watch
    std::set<int> with_bound_servers{};
};

// A question as it is sent. Only a ping may lack a sender.
struct outgoing_question : question {
    net::mac_address mac{};        // of the sender, for ARP
    std::uint16_t identifier = 0;  // of a ping
};

// `peers` keeps an address there that a network manager has taken away with the carrier.
std::set<std::string> interfaces_of_rings(const ringd::daemon_config& config);

class sensor_core {
  public:
    // `config` must outlive the core. `call_sign` is random.
    sensor_core(const ringd::daemon_config& config, kernel_lookups kernel,
                const host::network_record& former, std::uint32_t call_sign)
        : config_(config), kernel_(std::move(kernel)), call_sign_(call_sign), host_(former) {}

    // See relay_input::relayed.
    void take_relayed(std::map<int, relay_state> relayed) { relayed_ = std::move(relayed); }

    // `last`: the latest snapshot. `has_news`: the kernel has told of a link or an address.
    bool is_reading_due(const snapshot& last, bool has_news);
    void judge(const peer_states& peers, host_reading reading);
    // Others may add questions between judge() and finish().
    question_list& questions() noexcept { return questions_; }
    std::vector<outgoing_question> finish(std::chrono::steady_clock::time_point now);

    const own_states& states() const noexcept { return own_; }

  private:
    struct traffic {
        std::uint32_t moved_bytes = 0;
        std::bitset<6> busy;  // in the last steps
    };

    net::link_addresses own_links(const peer_states& peers) const;
    void take_tables(std::shared_ptr<const net::host_network> tables);
    void find_ways();
    way_out way_by_gateway(const ringd::route_config& route) const;
    relay_input relay_in(host_reading& reading) const;
    std::optional<outgoing_question> address(const question& one) const;
    void measure_traffic();
    bool has_detours() const noexcept { return config_.peers.relays || !config_.routes.empty(); }

    const ringd::daemon_config& config_;
    kernel_lookups kernel_;
    std::uint32_t call_sign_;
    std::map<int, relay_state> relayed_;
    net::link_addresses links_;
    own_states own_;
    host_sensor host_;
    question_list questions_;
    std::map<int, traffic> traffic_;
    std::size_t doubts_ = 0;
    unsigned steps_ = 0;
    bool is_due_ = false;  // the reading of this step
};

}  // namespace diskhb::sensor
