// SPDX-License-Identifier: BSD-3-Clause
// Adds the versions and features of nodes to the daemons' replies (doc/design/format.md,
// "Features"). Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "control/daemon_status.hpp"
#include "format/features.hpp"
#include "format/program_version.hpp"

namespace diskhb::daemon {

// The program version that a node reports, as text; null if the node reports none.
control::nullable<std::string> stated_version(std::uint64_t program_version);

// The features of this node (`own`) that some live nodes do not support.
std::vector<control::waiting_feature> waiting_features(
    std::uint64_t own, std::span<const format::feature_voice> others);

// Fills in the version and the features that a node reports.
template <class Node>
void set_statement(Node& node, std::uint64_t program_version, std::uint64_t features) {
    node.program_version = stated_version(program_version);
    node.features = format::feature_names(features);
}

// Fills in the version and the features of this node, the features in use, and the features that
// cannot be used yet because some nodes do not support them.
template <class Status>
void set_features(Status& status, std::uint64_t own,
                  std::span<const format::feature_voice> others) {
    set_statement(status, format::program_version(), own);
    status.features_in_use = format::feature_names(format::usable_features(own, others));
    status.features_waiting = waiting_features(own, others);
}

}  // namespace diskhb::daemon
