// SPDX-License-Identifier: BSD-3-Clause
// Keeps a reading of the host's tables up to date, by a reading_plan. Whole readings run on a
// thread of their own, for which the caller waits only briefly. Main thread only.
#pragma once

#include <memory>

#include "plugin/net/network_use.hpp"
#include "plugin/sensor/background_job.hpp"
#include "plugin/sensor/question.hpp"
#include "plugin/sensor/reading_plan.hpp"

namespace diskhb::sensor {

class host_reader {
  public:
    explicit host_reader(net::netlink& kernel) : kernel_(kernel) {}

    // Call every 100 ms. `is_due`: something may have changed. See read_host_network() for
    // `ignored`.
    void step(bool is_due, const std::set<std::string>& ignored);
    // Adds the senders that are guests of this host, so that their answers count for nothing.
    void look_up_senders(std::span<const answer> answers);
    // Null while the host cannot be read. Each change makes a new object.
    const std::shared_ptr<const net::host_network>& tables() const noexcept { return tables_; }

  private:
    struct whole_reading {
        std::optional<net::host_network> host;
        std::chrono::nanoseconds cost{0};
    };

    void take_whole(whole_reading read, bool is_prompt);
    void renew_ports(const std::set<std::string>& ignored);
    void publish();

    net::netlink& kernel_;
    reading_plan plan_;
    background_job<whole_reading> job_{"dhb-host", job_niceness::of_daemon};
    net::host_network latest_;
    std::shared_ptr<const net::host_network> tables_;
    std::set<std::pair<int, net::mac_address>> looked_up_;  // since the last whole reading
    bool is_first_ = true;
};

}  // namespace diskhb::sensor
