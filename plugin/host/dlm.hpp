// SPDX-License-Identifier: BSD-3-Clause
// The protocol that DLM uses on this host. Thread-safe.
#pragma once

#include <cstdint>
#include <string>

namespace diskhb::drill {

enum class dlm_protocol : std::uint8_t { unknown = 0, tcp = 1, sctp = 2 };
struct dlm_protocols {
    dlm_protocol configured = dlm_protocol::unknown;  // unknown: dlm.conf cannot be read
    dlm_protocol running = dlm_protocol::unknown;     // unknown: DLM is stopped
};
}  // namespace diskhb::drill

namespace diskhb::cli {

inline constexpr const char* dlm_conf_path = "/etc/dlm/dlm.conf";

// The protocol that the texts of dlm.conf(5) and corosync.conf(5) select. A pure function.
drill::dlm_protocol dlm_protocol_in(const std::string& conf, const std::string& corosync_conf);
// Reads both files and configfs of this host.
drill::dlm_protocols read_dlm_protocols(const std::string& corosync_path);

}  // namespace diskhb::cli
