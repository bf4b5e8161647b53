// SPDX-License-Identifier: BSD-3-Clause
// Adds the versions and features of nodes to the daemons' replies (doc/design/format.md,
// "Features"). Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "control/daemon_status.hpp"
#include "format/features.hpp"
#include "format/program_version.hpp"

namespace diskhb::daemon {

// Fills in the version and the features that a node reports; the version is null if it has none.
template <class Node>
void set_statement(Node& node, std::uint64_t program_version, std::uint64_t features) {
    node.program_version = program_version == 0 ? control::nullable<std::string>()
                                                : format::version_text(program_version);
    node.features = format::feature_names(features);
}

// Fills in the version and the features of this node, the features in use, and the features that
// cannot be used yet because some nodes do not support them.
template <class Status>
void set_features(Status& status, std::uint64_t own,
                  std::span<const format::feature_voice> others) {
    set_statement(status, format::program_version(), own);
    const std::uint64_t usable = format::usable_features(own, others);
    status.features_in_use = format::feature_names(usable);
    status.features_waiting.clear();
    for (unsigned bit = 0; bit < 64; ++bit) {
        if (((own & ~usable) >> bit & 1) != 0) {
            status.features_waiting.push_back(
                {format::feature_name(bit), format::nodes_without(bit, others)});
        }
    }
}

}  // namespace diskhb::daemon
