// SPDX-License-Identifier: BSD-3-Clause
// Adds a ring and a quorum device to the text of a corosync.conf, and takes them out again. Only
// adds, replaces or removes individual lines; everything else, including comments, is preserved.
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/corosync/conf/timer_advice.hpp"

namespace diskhb::cli {

// Corosync rejects these options together with a quorum device (exec/votequorum.c), except
// expected_votes. That one is removed because it omits the device's votes; without it, Corosync
// computes the total itself.
inline constexpr std::array keys_without_device = {"two_node",          "auto_tie_breaker",
                                                   "last_man_standing", "last_man_standing_window",
                                                   "allow_downscale",   "expected_votes"};

struct device_values {
    unsigned votes = 0;  // 0: Corosync computes them, and follows the nodelist
    std::uint32_t timeout_ms = 0;
    std::uint32_t sync_timeout_ms = 0;
};

struct conf_change {
    std::optional<unsigned> ring_link;                // link number of the new ring
    std::map<std::uint32_t, std::string> ring_addrs;  // addresses on the ring, by node id
    std::vector<unsigned> other_rings;                // links that are not networks
    // Totem values in the file are raised, but never lowered. Link timers are set only where there
    // are none.
    corosync::timers timers;
    std::optional<device_values> device;  // the quorum device to add
};

// Returns the changed text. `conf` must have been parsed from `text`. Throws
// setup_error(exit_config) if the text has no place for a change.
std::string edited(std::string_view text, const corosync::corosync_conf& conf,
                   const conf_change& change);

// totem.config_version; 0 if there is none. with_version() adds none.
std::uint64_t version_of(const corosync::corosync_conf& conf);
std::string with_version(std::string_view text, const std::string& path, std::uint64_t version);

// Sets or deletes one key. The section of a link or of the device comes and goes with its keys.
std::string with_value(std::string_view text, const std::string& path, const std::string& key,
                       const std::optional<std::string>& value);

// The text of corosync.conf before `diskhb setup`, and with its changes.
struct conf_record {
    std::string before;
    std::string with;
};

// Returns the text without these rings and optionally without our quorum device. Other values
// that setup has changed are restored, unless they were changed again later. Throws
// setup_error(exit_config) if a text cannot be parsed.
std::string undone(std::string_view text, const corosync::corosync_conf& conf,
                   const std::vector<unsigned>& ring_links, bool with_device,
                   const conf_record& record);

// The same for the device alone.
std::string without_device(std::string_view text, const corosync::corosync_conf& conf,
                           const conf_record& record);

}  // namespace diskhb::cli
