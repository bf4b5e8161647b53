// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/host_config.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "plugin/config/quorum_config.hpp"
#include "plugin/config/ring_config.hpp"

namespace diskhb::cli {
namespace {

configured_ring ring_in(daemon::toml_section& section) {
    configured_ring ring;
    ring.interface = ringd::read_interface(section);
    ring.link = ringd::read_link(section);
    ring.has_peers = section.boolean("peers", false);
    for (const char* const key : {"volume", "send_volume", "copy_target"}) {
        if (const auto volume = section.text(key)) {
            ring.written.push_back(*volume);
        }
    }
    for (auto& receive : section.sections("receive", "[[ring.receive]]")) {
        ring.received.push_back(receive.required_text("volume"));
    }
    return ring;
}

}  // namespace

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
    all.insert(all.end(), quorum_volumes.begin(), quorum_volumes.end());
    return all;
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
    for (auto& ring :
         daemon::toml_section(config.root, "diskhb.toml", path).sections("ring", "[[ring]]")) {
        config.rings.push_back(ring_in(ring));
    }
    config.has_quorum = config.root.contains("quorum");
    daemon::toml_section quorum(daemon::sub_table(config.root, path, "quorum"), "[quorum]", path);
    for (const char* const key : {"volumes", "new_volumes"}) {
        const auto volumes = quorum.texts(key).value_or(std::vector<std::string>());
        config.quorum_volumes.insert(config.quorum_volumes.end(), volumes.begin(), volumes.end());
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
    return none;
}

std::vector<std::string> refusals_of(const host_config& config,
                                     const daemon::host_questions& host) {
    std::vector<std::string> refusals;
    const auto attempt = [&](bool is_configured, const auto& read) {
        try {
            if (is_configured) {
                read();
            }
        } catch (const setup_error& problem) {
            refusals.emplace_back(problem.what());
        }
    };
    attempt(!config.rings.empty(), [&] { ringd::config_in(config.root, config.path, host); });
    attempt(config.has_quorum, [&] {
        const quorumd::quorum_host whole{host, quorumd::real_quorum_host().sbd_watchdog};
        const auto errors = check(quorumd::config_in(config.root, config.path, whole)).errors;
        refusals.insert(refusals.end(), errors.begin(), errors.end());
    });
    return refusals;
}

}  // namespace diskhb::cli
