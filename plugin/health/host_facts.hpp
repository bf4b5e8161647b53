// SPDX-License-Identifier: BSD-3-Clause
// What the capabilities find on this host, for both their checks and the plan. Plain values.
#pragma once

#include <chrono>
#include <optional>
#include <string>

namespace diskhb::health {

struct sbd_device_facts {
    std::string path;
    std::optional<std::chrono::milliseconds> watchdog;  // timeout in the SBD header; 0: disabled
    std::string error;  // why `watchdog` could not be read; begins with the path
};

// What corosync-qdevice.service is on this host.
enum class qdevice_unit { none, shim, real };

// What the relay can do for one interface of this host.
struct relay_interface {
    std::string name;
    std::string why_not_covered{};
};

}  // namespace diskhb::health
