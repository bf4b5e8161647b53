// SPDX-License-Identifier: BSD-3-Clause
// The daemons that a cluster depends on, as systemd knows them.
#pragma once

#include <array>
#include <filesystem>
#include <string>

namespace diskhb::host {

inline constexpr std::array cluster_units = {"diskhb-quorumd", "diskhbd", "diskhb-copyd",
                                             "diskhb-watch"};

// It comes with the agents. Pacemaker's unit wants it, so nothing enables it.
inline constexpr const char* attributes_unit = "diskhb-attributes.service";
// It exists while that unit is active.
inline constexpr const char* attributes_folder = "/run/diskhb-attributes";

// Without systemd, something else starts the daemons.
inline bool is_wanted_by(const std::string& unit, const std::string& other) {
    const std::string folder = "/etc/systemd/system/";
    std::error_code ignored;
    return !std::filesystem::exists("/run/systemd/system", ignored) ||
           (std::filesystem::is_symlink(folder + other + ".wants/" + unit + ".service", ignored) &&
            std::filesystem::read_symlink(folder + unit + ".service", ignored) != "/dev/null");
}

}  // namespace diskhb::host
