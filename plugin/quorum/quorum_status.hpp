// SPDX-License-Identifier: BSD-3-Clause
// The requests and replies on the control socket of diskhb-quorumd, one JSON object per line
// (diskhb-quorumd(8), "CONTROL SOCKET"). Pure functions; thread-safe.
//
// Requests: {"verb":"status"}, {"verb":"version"}, and {"verb":"volumes"} with "step": "begin" (and
// "new_volumes": [paths]), "finish" or "take-back"; {"verb":"override"} with "powered_off": [node
// ids]. These two get the same reply as a status request. plugin/control/quorum_status.hpp
// describes the members of that reply. An error is reported as {"ok": false, "error": "...",
// "exit_code": 2}.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/quorum/lease/lease.hpp"
#include "plugin/quorum/volume/volume_snapshot.hpp"

namespace diskhb::quorumd {

enum class quorum_verb { invalid, status, version, volumes, override_word };
enum class change_step { begin, finish, take_back };
struct quorum_request {
    quorum_verb verb = quorum_verb::invalid;
    std::string error;                         // why the request is invalid
    change_step step = change_step::begin;     // only for the verb `volumes`
    std::vector<std::string> volumes{};        // only for the step `begin`
    std::vector<std::uint32_t> powered_off{};  // only for the verb `override`
};
quorum_request parse_quorum_request(std::string_view line);

struct corosync_snapshot {
    bool is_connected = false;
    bool is_registered = false;
    bool is_quorate = false;
    membership_id ring;
    std::vector<std::uint32_t> members;
    std::uint64_t in_call_ns = 0;
    std::uint64_t polls = 0;
    std::uint64_t polls_refused = 0;
    std::uint32_t expected_votes = 0;
};

struct quorum_snapshot {
    std::uint64_t now_ns = 0;
    std::uint64_t started_ns = 0;
    std::uint64_t vote_since_ns = 0;
    std::uint64_t incarnation = 0;
    bool keeps_grants = false;               // whether grants are stored for the next incarnation
    std::vector<std::string> slot_warnings;  // about nodes that have no slot on a volume
    std::vector<std::string> missing_safeguards;
    corosync_snapshot corosync;
    std::vector<volume_snapshot> volumes;
};

// The reply to a status request, without the line feed.
std::string quorum_status_reply(const quorum_config& config, const lease& state,
                                const quorum_snapshot& snapshot);

}  // namespace diskhb::quorumd
