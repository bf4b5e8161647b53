// SPDX-License-Identifier: BSD-3-Clause
// Reads the quorum volumes and the SBD devices of this node. Not thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/quorum/findings/quorum_check.hpp"

namespace diskhb::cli {

std::vector<health::sbd_device_facts> read_sbd_devices();

// Throws setup_error if diskhb-quorumd could not read its configuration.
quorum_check_facts survey_quorum(const host_config& config, bool with_sbd = true);

// Set if the volume of one of several rings is the only quorum volume: the rings then outlast the
// loss of that array, but the vote does not. May look at paths.
std::optional<finding> quorum_in_one_room(const host_config& config);

// The command that gives the rings of this file a quorum disk on a volume of its own.
std::string third_site_command(const host_config& config);

}  // namespace diskhb::cli
