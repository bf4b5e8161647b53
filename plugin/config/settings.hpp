// SPDX-License-Identifier: BSD-3-Clause
// The keys of diskhb.toml as a flat list, so that two files, or a file and a running daemon, can be
// compared without knowing each key. Pure functions; thread-safe.
#pragma once

#include <toml++/toml.h>
#include <map>
#include <string>

namespace diskhb::config {

// The values as the file has them, by keys such as "paths.services", "ring[link=1].mtu" and
// "route[name=internet].gateway". A key with its default value is left out.
using settings = std::map<std::string, std::string>;

enum class program { diskhbd, copyd, quorumd };

// Leaves out nodes and volumes: the daemons change those while they run, and they are compared by
// what they name. To compare the keys of [quorum], use quorumd::settings_in().
settings settings_in(const toml::table& root);

// What diskhbd has after a reload.
settings after_reload(settings running, const settings& read);

bool is_read_by(program reader, const std::string& key);
// Whether a reload of diskhbd applies it. All other keys need a restart.
bool is_reloadable(const std::string& key);
// Whether all nodes need the same value.
bool must_agree(const std::string& key);

// Such as "ring[link=1]"; empty for a key of no ring.
std::string ring_of(const std::string& key);
// Such as "paths.relay = false", or "no paths.services".
std::string to_text(const settings& values, const std::string& key);

}  // namespace diskhb::config
