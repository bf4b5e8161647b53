// SPDX-License-Identifier: BSD-3-Clause
// The daemons that a cluster depends on, as systemd knows them.
#pragma once

#include <array>
#include <filesystem>
#include <string>

namespace diskhb::daemon {

inline constexpr std::array cluster_units = {"diskhb-quorumd", "diskhbd", "diskhb-copyd",
                                             "diskhb-watch"};

// It comes with the agents. Pacemaker's unit wants it, so nothing enables it.
inline constexpr const char* standby_unit = "diskhb-standby.service";

inline constexpr const char* relay_drop_in = "/etc/systemd/system/diskhbd.service.d/relay.conf";
inline constexpr const char* relay_rights = R"(# For relay = true in diskhb.toml(5).
[Service]
CapabilityBoundingSet=CAP_BPF
AmbientCapabilities=CAP_BPF
SystemCallFilter=bpf
)";

// Without systemd, something else starts the daemons.
inline bool is_wanted_by(const std::string& unit, const std::string& other) {
    const std::string folder = "/etc/systemd/system/";
    std::error_code ignored;
    return !std::filesystem::exists("/run/systemd/system", ignored) ||
           (std::filesystem::is_symlink(folder + other + ".wants/" + unit + ".service", ignored) &&
            std::filesystem::read_symlink(folder + unit + ".service", ignored) != "/dev/null");
}

}  // namespace diskhb::daemon
