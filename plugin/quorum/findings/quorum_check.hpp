// SPDX-License-Identifier: BSD-3-Clause
// Checks the configuration of the quorum device. Reports settings that the daemon would reject,
// errors that only a comparison of the files and the volumes reveals, and possible improvements.
// Pure functions; thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "format/superblock.hpp"
#include "plugin/command/findings.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/health/host_facts.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/volume/storage_facts.hpp"

namespace diskhb::cli {

// WatchdogSec + RestartSec of ha-configs/units/diskhb-quorumd.service: the time within which
// systemd restarts a daemon that hangs.
inline constexpr std::chrono::milliseconds unit_restart{6000};

struct quorum_volume_facts {
    std::string path;
    std::string error;  // why the volume cannot be used; if empty, the members below are valid
    format::superblock content;
    std::vector<volume::quorum_slot_report> slots;
    format::slot_map owners;
    volume::device_report device;  // as identified on this host
    std::vector<volume::path_silence> paths;
};

struct quorum_check_facts {
    quorumd::quorum_config config;
    corosync::corosync_conf conf;
    std::vector<quorum_volume_facts> volumes;  // the volumes in `config`
    std::vector<std::string> ring_volumes;     // volumes to which the rings of this node write
    std::vector<health::sbd_device_facts> sbd_devices;
};

// Returns the findings, sorted by severity.
std::vector<finding> check_quorum(const quorum_check_facts& input);

control::quorum_check_output output_of(const quorum_check_facts& input,
                                       std::span<const finding> diagnostics);
// Several lines: the findings and a summary.
std::string to_text(const quorum_check_facts& input, std::span<const finding> diagnostics);

}  // namespace diskhb::cli
