// SPDX-License-Identifier: BSD-3-Clause
// The keys of the relay under [paths] in diskhb.toml. config/settings.cpp has their defaults for
// the comparison with a running daemon.
#pragma once

#include "plugin/config/peer_config.hpp"
#include "plugin/config/toml_section.hpp"

namespace diskhb::config {

// Call before read_paths(), which refuses the keys that nobody has read.
inline void read_relay_keys(daemon::toml_section& paths, ringd::peer_config& peers) {
    peers.relays = paths.boolean("relay", false);
}

// Call after read_peers().
inline void check_relay_keys(daemon::toml_section& paths, const ringd::peer_config& peers) {
    if (peers.relays && peers.ring.empty()) {
        paths.fail("relay", "needs peers = true in a [[ring]]; add that on all nodes");
    }
}

}  // namespace diskhb::config
