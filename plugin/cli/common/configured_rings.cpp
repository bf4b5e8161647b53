// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/common/configured_rings.hpp"

#include "plugin/daemon/cluster_config.hpp"

namespace diskhb::cli {
namespace {

std::vector<std::string> receive_volumes_in(const toml::table& ring) {
    std::vector<std::string> volumes;
    for (std::size_t index = 0; ring["receive"][index]; ++index) {
        if (const auto volume = ring["receive"][index]["volume"].value<std::string>()) {
            volumes.push_back(*volume);
        }
    }
    return volumes;
}

}  // namespace

std::vector<configured_ring> configured_rings(const std::string& path) {
    std::vector<configured_ring> rings;
    const auto root = daemon::parse_toml(daemon::read_text(path), path);
    if (const auto* tables = root.get_as<toml::array>("ring"); tables != nullptr) {
        for (const auto& element : *tables) {
            if (const auto* table = element.as_table(); table != nullptr) {
                auto& ring = rings.emplace_back();
                ring.interface = (*table)["interface"].value_or(std::string("dhb0"));
                ring.link = (*table)["link"].value_or(1U);
                ring.received = receive_volumes_in(*table);
                ring.has_peers = (*table)["peers"].value_or(false);
                for (const char* const key : {"volume", "send_volume", "copy_target"}) {
                    if (const auto volume = (*table)[key].value<std::string>()) {
                        ring.written.push_back(*volume);
                    }
                }
            }
        }
    }
    return rings;
}

bool has_quorum_section(const std::string& path) {
    return daemon::parse_toml(daemon::read_text(path), path).contains("quorum");
}

configured_volumes volumes_in(const std::string& path) {
    configured_volumes found;
    for (const auto& ring : configured_rings(path)) {
        if (!ring.written.empty()) {
            found.shared.push_back(ring.written.front());  // the copy target comes last
        }
        found.received.insert(found.received.end(), ring.received.begin(), ring.received.end());
    }
    const auto root = daemon::parse_toml(daemon::read_text(path), path);
    for (const char* const key : {"volumes", "new_volumes"}) {
        for (std::size_t index = 0; root["quorum"][key][index]; ++index) {
            found.shared.push_back(root["quorum"][key][index].value_or(std::string()));
        }
    }
    found.corosync_conf = root["corosync"]["conf"].value_or(found.corosync_conf);
    return found;
}

std::vector<unsigned> links_of(const std::vector<configured_ring>& rings) {
    std::vector<unsigned> links;
    for (const auto& ring : rings) {
        links.push_back(ring.link);
    }
    return links;
}

std::vector<unsigned> ring_links_of_host() {
    try {
        return links_of(configured_rings(daemon::config_path_default));
    } catch (const setup_error&) {
        return {};
    }
}

}  // namespace diskhb::cli
