// SPDX-License-Identifier: BSD-3-Clause
// The protocol that DLM uses on this host. Thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "plugin/control/answers.hpp"

namespace diskhb::status {

// The protocol that the texts of dlm.conf(5) and corosync.conf(5) select. A pure function.
control::dlm_protocol dlm_protocol_in(const std::string& conf, const std::string& corosync_conf);
// Reads both files and configfs of this host.
control::dlm_protocols read_dlm_protocols(const std::string& corosync_path);

}  // namespace diskhb::status
