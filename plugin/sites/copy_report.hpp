// SPDX-License-Identifier: BSD-3-Clause
// Builds the replication status of a ring, from the runs of the copy command or from the status
// that diskhb-copyd reports. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/ring_status.hpp"
#include "plugin/sites/copy_runner.hpp"

namespace diskhb::ringd {

// The status of a copy command; its state is "idle", "running" or "failing". The caller must fill
// in the mode and the request counters; this also applies to the next two functions.
control::replication_status command_report(const copy_runner_status& runs, std::uint64_t now_ns);
// Parses diskhb-copyd's reply to a status request, for the ring whose interface is `interface`.
// `error`: why there was no reply; empty if there was one.
control::replication_status builtin_report(const std::string& reply, const std::string& error,
                                           const std::string& interface);
// The status if diskhb-copyd reports nothing about the ring; its state is "no_daemon".
control::replication_status without_copyd(const std::string& error);
// The error in diskhb-copyd's reply to a copy request; nullopt on success.
std::optional<std::string> builtin_copy_error(const std::string& reply);

}  // namespace diskhb::ringd
