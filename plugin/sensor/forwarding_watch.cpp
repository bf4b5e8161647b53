// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/forwarding_watch.hpp"

#include <sstream>
#include <utility>

#include "base/content_of.hpp"

namespace diskhb::sensor {

std::uint64_t forwarded_packets(const std::string& snmp, const std::string& snmp6) {
    std::uint64_t sum = 0;
    // The first line has the names of IP's counters, and the second their values.
    std::istringstream names(snmp);
    std::istringstream values(snmp.substr(snmp.find('\n') + 1));
    for (std::string name, value; names >> name && values >> value;) {
        if (name == "ForwDatagrams") {
            sum += std::strtoull(value.c_str(), nullptr, 10);
        }
    }
    std::istringstream pairs(snmp6);
    std::uint64_t count = 0;
    for (std::string name; pairs >> name >> count;) {
        sum += name == "Ip6OutForwDatagrams" ? count : 0;
    }
    return sum;
}

void forwarding_watch::read() {
    const auto packets =
        forwarded_packets(content_of("/proc/net/snmp"), content_of("/proc/net/snmp6"));
    // IPVS bypasses those counters. Each of its real servers has a line, and so has the heading.
    const std::string servers = content_of("/proc/net/ip_vs");
    if (std::exchange(packets_, packets) != packets || servers.find("->") != servers.rfind("->")) {
        seen_at_ = clock::now();
    }
}

bool forwarding_watch::is_forwarding() const noexcept {
    return seen_at_ && clock::now() - *seen_at_ < sign_lasts;
}

}  // namespace diskhb::sensor
