// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "simulation.hpp"

namespace diskhb::sim {

const char* fault_name(fault which) noexcept {
    constexpr std::array<const char*, fault_count> names = {"read_error",
                                                            "write_error",
                                                            "slow",
                                                            "hang",
                                                            "lost_write",
                                                            "torn_write",
                                                            "misdirected_write",
                                                            "stale_read",
                                                            "bit_flip",
                                                            "crash",
                                                            "crash_mid_write",
                                                            "restart",
                                                            "farewell",
                                                            "freeze",
                                                            "clock_rate",
                                                            "rollback",
                                                            "port_hang",
                                                            "volume_loss",
                                                            "number_wrap",
                                                            "standstill",
                                                            "clock_jump",
                                                            "node_list",
                                                            "old_block",
                                                            "volume_formatted",
                                                            "volume_replaced"};
    const auto index = static_cast<std::size_t>(which);
    return index < names.size() ? names[index] : "unknown";
}

void outcome::note_drawn(const std::vector<fault>& faults_drawn) {
    for (const fault each : faults_drawn) {
        drawn[static_cast<std::size_t>(each)] = 1;
    }
}

void outcome::add(const outcome& other) {
    violations.append_range(other.violations);
    for (std::size_t which = 0; which < fault_count; ++which) {
        faults[which] += other.faults[which];
        drawn[which] += other.drawn[which];
    }
    for (std::size_t which = 0; which < intrusions.size(); ++which) {
        intrusions[which] += other.intrusions[which];
    }
    nodes += other.nodes;
    letters_sent += other.letters_sent;
    datagrams_delivered += other.datagrams_delivered;
    messages_delivered += other.messages_delivered;
    excused.add(other.excused);
    oldest_over_ttl_ns = std::max(oldest_over_ttl_ns, other.oldest_over_ttl_ns);
    virtual_ns += other.virtual_ns;
    recovery_ns = std::max(recovery_ns, other.recovery_ns);
    foreign_blocks_most = std::max(foreign_blocks_most, other.foreign_blocks_most);
}

}  // namespace diskhb::sim
