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

struct device_values {
    unsigned votes = 0;
    std::uint32_t timeout_ms = 0;
    std::uint32_t sync_timeout_ms = 0;
};

struct conf_change {
    std::optional<unsigned> ring_link;                // link number of the new ring
    std::map<std::uint32_t, std::string> ring_addrs;  // addresses on the ring, by node id
    std::vector<unsigned> other_rings;                // links that are not networks
    // Totem values in the file are raised, but never lowered. Link timers are set only in new
    // interface sections.
    corosync::timers timers;
    std::optional<device_values> device;  // the quorum device to add
};

// The consensus timeout that the cluster needs once totem.token is at least token_ms: 1.2 times the
// effective token timeout (corosync.conf(5)).
std::uint32_t needed_consensus_ms(const corosync::corosync_conf& conf, std::uint32_t token_ms);

// Returns the changed text. `conf` must have been parsed from `text`. Throws
// setup_error(exit_config) if the text has no place for a change.
std::string edited(std::string_view text, const corosync::corosync_conf& conf,
                   const conf_change& change);

// Only the part of edited() that sets priority and timers of the network links.
std::string with_network_timers(std::string_view text, const corosync::corosync_conf& conf,
                                const conf_change& change);

bool has_disk_device(const corosync::corosync_conf& conf);

// The text of corosync.conf before `diskhb setup`, and with its changes.
struct conf_record {
    std::string before;
    std::string with;
};

// Returns the text without these rings and without a quorum device of model "disk". Other values
// that setup has changed are restored, unless they were changed again later. Throws
// setup_error(exit_config) if a text cannot be parsed.
std::string undone(std::string_view text, const corosync::corosync_conf& conf,
                   const std::vector<unsigned>& ring_links, const conf_record& record);

}  // namespace diskhb::cli
