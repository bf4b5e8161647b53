// SPDX-License-Identifier: BSD-3-Clause
// The messages in the journal of Pacemaker's unit that a report may show. They are those of
// Pacemaker 2.1 and 3.0. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace diskhb::status {

// Each returns the message without what it quotes, or nothing if the message is unknown.
std::optional<std::string> harmless_pacemaker_message(std::string_view message);
std::optional<std::string> harmless_systemd_message(std::string_view message);

}  // namespace diskhb::status
