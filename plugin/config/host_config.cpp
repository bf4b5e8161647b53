// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/host_config.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "plugin/config/ring_config.hpp"
#include "plugin/control/quorum_status.hpp"

namespace diskhb::cli {
namespace {

constexpr std::array written_keys = {"volume", "send_volume", "copy_target"};

// Adds what the commands need besides the volumes, and checks the types.
void complete(configured_ring& ring, daemon::toml_section& section) {
    ring.interface = ringd::read_interface(section);
    ring.link = ringd::read_link(section);
    ring.has_peers = section.boolean("peers", false);
    ring.names_peers = section.has("peers");
    std::ranges::for_each(written_keys, [&](const char* key) { section.text(key); });
    for (auto& receive : section.sections("receive", "[[ring.receive]]")) {
        receive.required_text("volume");
    }
}

}  // namespace

std::vector<configured_ring> ring_volumes_in(const toml::table& root) {
    const auto add = [](auto value, std::vector<std::string>& volumes) {
        if (value.is_string()) {
            volumes.push_back(value.as_string()->get());
        }
    };
    std::vector<configured_ring> rings;
    while (const auto table = root["ring"][rings.size()]) {
        auto& ring = rings.emplace_back();
        ring.is_shared = table["volume"].is_string();
        std::ranges::for_each(written_keys,
                              [&](const char* key) { add(table[key], ring.written); });
        for (std::size_t at = 0; table["receive"][at]; ++at) {
            add(table["receive"][at]["volume"], ring.received);
        }
    }
    return rings;
}

std::vector<unsigned> host_config::links() const {
    std::vector<unsigned> all;
    std::ranges::transform(rings, std::back_inserter(all), &configured_ring::link);
    return all;
}

std::vector<std::string> host_config::shared_volumes() const {
    std::vector<std::string> all;
    for (const auto& ring : rings) {
        std::copy_n(ring.written.begin(), ring.written.empty() ? 0 : 1, std::back_inserter(all));
    }
    all.append_range(quorum_volumes);
    return all;
}

std::string host_config::quorum_socket() const {
    return root["quorum"]["socket"].value_or(std::string(control::quorum_socket_default));
}

const host_config& host_config::with_ring() const {
    if (rings.empty()) {
        throw setup_error(exit_config, fmt::format("{}: no [[ring]] is configured", path));
    }
    return *this;
}

host_config parse_host_config(const std::string& text, const std::string& path) {
    host_config config;
    config.path = path;
    config.text = text;
    config.root = daemon::parse_toml(text, path);
    config.corosync_conf = daemon::corosync_path_in(config.root, path);
    config.key = daemon::key_in(config.root, path);
    config.rings = ring_volumes_in(config.root);
    auto top = daemon::top_of(config.root, path);
    for (auto ring = config.rings.begin(); auto& section : top.sections("ring", "[[ring]]")) {
        complete(*ring++, section);
    }
    config.has_quorum = config.root.contains("quorum");
    auto quorum = top.section("quorum");
    for (const char* const key : {"volumes", "new_volumes"}) {
        if (quorum.has_array(key)) {
            std::ranges::copy(quorum.texts(key).value(), std::back_inserter(config.quorum_volumes));
        }
    }
    return config;
}

host_config read_host_config(const std::string& path) {
    return parse_host_config(daemon::read_text(path), path);
}

host_config read_host_config_if_any(const std::string& path) {
    std::error_code error;
    if (std::filesystem::exists(path, error) || error) {
        return read_host_config(path);
    }
    host_config none;
    none.path = path;
    none.key.file = daemon::key_file_of(path);
    return none;
}

}  // namespace diskhb::cli
