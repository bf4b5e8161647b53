// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/volume_interfaces.hpp"

#include "plugin/volume/path_silence.hpp"

namespace diskhb::volume {

std::set<std::string> interfaces_to(const std::vector<std::string>& volumes, net::netlink& kernel) {
    std::set<std::string> names;
    for (const std::string& volume : volumes) {
        // stat() on a file can hang with its storage.
        const auto number = volume.starts_with("/dev/") ? cli::device_number(volume) : "";
        for (const path_silence& path : cli::path_silences(number)) {
            const auto target = net::parse_ip_address(path.target);
            net::way_to way;
            if (!target || kernel.find_way(*target, way) != 0) {
                continue;
            }
            // A session may be bound to any interface in the target's subnet.
            for (const net::interface_address& each : kernel.addresses()) {
                if (each.interface_index == way.interface_index ||
                    net::network_of(each.address, each.prefix_bits).contains(*target)) {
                    names.insert(each.interface);
                }
            }
        }
    }
    return names;
}

}  // namespace diskhb::volume
