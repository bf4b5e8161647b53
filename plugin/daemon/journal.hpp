// SPDX-License-Identifier: BSD-3-Clause
// Sends a message with an id to the journal. log_event() does so under the logger's name, and with
// one of its levels. Thread-safe.
#pragma once

#include <systemd/sd-journal.h>

#include <string>

#include "base/printable.hpp"

namespace diskhb::daemon {

// `priority` is one of syslog(3).
inline void send_to_journal(const std::string& identifier, int priority, const std::string& text,
                            const char* message_id) {
    (void)sd_journal_send("MESSAGE=%s", printable(text).c_str(), "MESSAGE_ID=%s", message_id,
                          "PRIORITY=%i", priority, "SYSLOG_IDENTIFIER=%s", identifier.c_str(),
                          nullptr);
}

}  // namespace diskhb::daemon
