// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/quorum/sbd_devices.hpp"

#include "plugin/cli/volume/volume_access.hpp"
#include "plugin/quorumd/config/sbd_settings.hpp"

namespace diskhb::cli {
namespace {

sbd_device_facts read_sbd_device(const std::string& path) {
    constexpr std::size_t sector_bytes = 4096;
    try {
        const auto device = open_device(path, device::path_source::access::read_only);
        volume_io reader(path, *device, sector_bytes);
        const auto timeout = quorumd::watchdog_in_header(reader.read(0, sector_bytes));
        return {path, timeout, timeout ? "" : path + ": has no SBD header"};
    } catch (const setup_error& problem) {
        return {path, std::nullopt, problem.what()};
    }
}

}  // namespace

std::vector<sbd_device_facts> read_sbd_devices() {
    std::vector<sbd_device_facts> devices;
    for (const auto& path : quorumd::sbd_devices(quorumd::sbd_settings())) {
        devices.push_back(read_sbd_device(path));
    }
    return devices;
}

}  // namespace diskhb::cli
