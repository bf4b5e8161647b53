// SPDX-License-Identifier: BSD-3-Clause
// Whether this host passes on the packets of others, as a router, a load balancer or a host of
// containers does. The relay does not carry those. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace diskhb::sensor {

// The arguments are the texts of /proc/net/snmp and /proc/net/snmp6.
std::uint64_t forwarded_packets(const std::string& snmp, const std::string& snmp6);

class forwarding_watch {
  public:
    static constexpr std::chrono::minutes sign_lasts{10};

    void read();
    bool is_forwarding() const noexcept;

  private:
    using clock = std::chrono::steady_clock;

    std::uint64_t packets_ = 0;
    std::optional<clock::time_point> seen_at_;
};

}  // namespace diskhb::sensor
