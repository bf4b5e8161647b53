// SPDX-License-Identifier: BSD-3-Clause
// The state of one ring for status reports.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "diskhb/statistics.hpp"
#include "format/features.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/ring/tunnel.hpp"

namespace diskhb::ringd {

struct ring_snapshot {
    const ring_config* config = nullptr;
    statistics engine;
    tunnel_statistics packets{};
    bool interface_up = false;
    std::optional<std::string> interface_error;
    std::string qdisc;
    control::replication_status copy;
    std::optional<control::named_counts> routed;  // nullopt if no route uses the ring
};

template <class Counter, class Values>
control::named_counts counts_of(const Values& values, const char* (*name_of)(Counter) noexcept) {
    control::named_counts counts;
    for (std::size_t index = 0; index < values.size(); ++index) {
        counts.emplace_back(name_of(static_cast<Counter>(index)), values[index]);
    }
    return counts;
}

inline std::vector<format::feature_voice> voices_of(const statistics& engine) {
    std::vector<format::feature_voice> voices;
    for (const auto& peer : engine.peers) {
        voices.push_back(
            {peer.node_id, is_living(peer.state), peer.program_version, peer.features});
    }
    return voices;
}

}  // namespace diskhb::ringd
