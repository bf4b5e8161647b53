// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/settings_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/config/cluster_config.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"

namespace diskhb::status {
namespace {

using key_list = std::vector<std::string>;

// A ring that only one side has is a gap of the layout.
key_list differing_keys(const config::settings& one, const config::settings& other) {
    config::settings different;
    std::ranges::set_symmetric_difference(one, other, std::inserter(different, different.end()));
    key_list keys;
    for (const auto& [key, value] : different) {
        const auto ring = config::ring_of(key);
        if (ring.empty() || (one.contains(ring + ".link") && other.contains(ring + ".link"))) {
            keys.push_back(key);
        }
    }
    return keys;
}

std::string values_text(config::settings values, const key_list& keys) {
    values.merge(quorumd::default_settings());
    key_list texts;
    for (const auto& key : keys) {
        texts.push_back(config::to_text(values, key));
    }
    return fmt::to_string(fmt::join(texts, " and "));
}

const char* unit_of(config::program reader) {
    return std::array{"diskhbd", "diskhb-copyd", "diskhb-quorumd"}.at(
        static_cast<std::size_t>(reader));
}

// --ring-idle asks Corosync, which hosts with [cluster] lack.
std::string restart_text(const config::settings& file, config::program reader) {
    const bool is_guarded = reader != config::program::quorumd && !file.contains("cluster.name");
    return fmt::format("put the file back, or run {}systemctl restart {}",
                       is_guarded ? "diskhb check --ring-idle && " : "", unit_of(reader));
}

std::optional<config::settings> settings_in_lines(const std::vector<std::string>& lines) {
    try {
        return quorumd::settings_in(
            daemon::parse_toml(fmt::format("{}\n", fmt::join(lines, "\n")), "diskhb.toml"));
    } catch (const setup_error&) {
        return std::nullopt;
    }
}

}  // namespace

std::vector<finding> compare_with_daemon(const config::settings& file, config::program reader,
                                         const control::daemon_status& status) {
    if (!status.settings) {
        return {};
    }
    const config::settings running(status.settings->begin(), status.settings->end());
    std::vector<finding> found;
    for (const bool by_reload : {true, false}) {
        auto keys = differing_keys(file, running);
        std::erase_if(keys, [&](const auto& key) {
            return !config::is_read_by(reader, key) || config::is_reloadable(key) != by_reload;
        });
        if (!keys.empty()) {
            found.push_back(
                {finding::severity::advice,
                 fmt::format("diskhb.toml has {}, but {} runs with {}", values_text(file, keys),
                             unit_of(reader), values_text(running, keys)),
                 by_reload ? "run systemctl reload diskhbd" : restart_text(file, reader),
                 "configuration"});
        }
    }
    return found;
}

std::optional<finding> compare_with_node(const std::string& name,
                                         const std::vector<std::string>& theirs,
                                         const std::vector<std::string>& own) {
    const auto there = settings_in_lines(theirs);
    const auto here = settings_in_lines(own);
    auto keys = there && here ? differing_keys(*there, *here) : key_list();
    std::erase_if(keys, [](const auto& key) { return !config::must_agree(key); });
    if (!there || !here || keys.empty()) {
        return std::nullopt;
    }
    return finding{finding::severity::advice,
                   fmt::format("diskhb.toml on {} has {}, but here {}", name,
                               values_text(*there, keys), values_text(*here, keys)),
                   "make them the same, since either may count in a fault, and check again",
                   "configuration"};
}

}  // namespace diskhb::status
