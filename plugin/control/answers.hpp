// SPDX-License-Identifier: BSD-3-Clause
// What Corosync, DLM and the daemons of a node answer. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace diskhb::control {

// What a daemon in maintenance waits for. Commands of other versions compare this text.
inline constexpr const char* maintenance_text =
    "this node is in maintenance, so diskhb does not protect it; after the work on the storage, "
    "run diskhb maintenance off";

enum class dlm_protocol : std::uint8_t { unknown = 0, tcp = 1, sctp = 2 };
struct dlm_protocols {
    dlm_protocol configured = dlm_protocol::unknown;  // unknown: dlm.conf cannot be read
    dlm_protocol running = dlm_protocol::unknown;     // unknown: DLM is stopped
};

inline constexpr const char* dlm_conf_path = "/etc/dlm/dlm.conf";

struct vote_count {
    std::map<std::uint32_t, std::uint32_t> members;  // votes by node id, without the quorum device
    std::uint32_t needed = 0;                        // for quorum
    bool is_quorate = true;
    bool has_device = false;           // of any model, and with votes
    std::set<std::uint32_t> voters{};  // the members for which a device casts its vote

    // Only Corosync can tell: what a daemon has sent may not have arrived, or may have expired.
    bool has_vote(std::uint32_t node_id) const { return voters.contains(node_id); }
};

// Why a daemon gives no status. `busy`: it has taken the connection, so it runs.
enum class absence { stopped, busy, starting, maintenance };

template <class Status>
struct status_answer {
    std::optional<Status> status;  // unset if the daemon did not respond
    std::string problem;           // why it did not, in one line
    absence why = absence::stopped;
};

// The values in which a node that starts must agree with those that run.
struct values_in_force {
    std::map<std::string, std::string> crypto;  // as given, by key
    std::map<unsigned, std::uint64_t> ports;    // likewise, by link
    std::uint64_t config_version = 0;
    std::uint64_t token_ms = 0;  // these two as Corosync has derived them; 0 if it does not tell
    std::uint64_t consensus_ms = 0;
};

}  // namespace diskhb::control
