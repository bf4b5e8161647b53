// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/watchdog_check.hpp"

#include <fmt/format.h>

#include "plugin/corosync/conf/timer_advice.hpp"

namespace diskhb::status {

std::optional<finding> check_watchdog(std::uint64_t stop_ms, bool has_ha_guests) {
    if (stop_ms <= corosync::proxmox_stop_ms_max) {
        return std::nullopt;
    }
    return finding{
        has_ha_guests ? finding::severity::error : finding::severity::note,
        fmt::format("token + consensus is {:.1f} s, so when one host dies, the watchdog of Proxmox "
                    "VE can reset all others that have HA guests",
                    static_cast<double>(stop_ms) / 1000),
        fmt::format("lower token, token_coefficient or consensus in {} until the sum is at most "
                    "{} s, and raise config_version",
                    corosync::proxmox_master_path, corosync::proxmox_stop_ms_max / 1000),
        "configuration"};
}

}  // namespace diskhb::status
