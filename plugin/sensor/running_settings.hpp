// SPDX-License-Identifier: BSD-3-Clause
// The timers, votes and quorum device with which Corosync runs. They overrule corosync.conf, which
// may have been edited and not loaded.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "plugin/config/ring_config.hpp"
#include "plugin/corosync/cmap.hpp"

namespace diskhb::sensor {

// The parts of cmap that settings_of() needs.
inline constexpr std::array settings_prefixes = {"totem.", "quorum.", "runtime.config.totem.",
                                                 "runtime.votequorum.atb_type"};

// Turns their values into one text, for comparison and for with_settings().
std::string settings_of(const std::map<std::string, std::string>& values,
                        const std::vector<corosync::listed_node>& nodes);

// Derives `paths` and `peers.knet_delay` anew; `root` is the diskhb.toml of `config`. Reads no file
// and resolves no name. Changes nothing if `settings` is empty. Throws setup_error.
ringd::daemon_config with_settings(ringd::daemon_config config, const toml::table& root,
                                   const std::string& settings);

// A string such as "token 3000 ms, consensus 3600 ms, 2 votes, a QDevice".
std::string timers_and_votes(const config::path_rules& rules);

// The file as it is now, but with the table [paths] of `loaded`.
toml::table with_paths_of(const toml::table& loaded, toml::table now);

}  // namespace diskhb::sensor
