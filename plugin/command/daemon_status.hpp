// SPDX-License-Identifier: BSD-3-Clause
// The status of a running daemon, from its control socket. Not thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "control/record.hpp"
#include "control/ring_status.hpp"
#include "diskhb/error.hpp"
#include "plugin/control/answers.hpp"

namespace diskhb::cli {

inline constexpr std::chrono::seconds status_timeout{5};
// Timeout for commands that query the status repeatedly.
inline constexpr std::chrono::milliseconds repeated_status_timeout{2000};

// The unchanged reply to "status", including members that this version of diskhb does not know.
// Throws setup_error like control_client.
control::json status_reply(const std::string& socket, const std::string& daemon,
                           std::chrono::milliseconds timeout = status_timeout);
// Makes all text in a reply safe for a terminal: see printable().
control::json printable_reply(const control::json& reply);

// Converts a reply to `Status`, a struct from control/ or plugin/control such as
// ring_daemon_status. All text in the result is printable. Thread-safe.
template <class Status>
Status read_status(const control::json& reply) {
    Status status;
    control::read_json(printable_reply(reply), status);
    return status;
}

template <class Status>
Status ask_status(const std::string& socket, std::chrono::milliseconds timeout = status_timeout) {
    return read_status<Status>(status_reply(socket, Status::daemon, timeout));
}

// The line of --attributes that makes a resource agent hold back its alarms; empty unless
// `is_planned`.
inline const char* maintenance_attribute(bool is_planned) {
    return is_planned ? "maintenance=1\n" : "";
}

// These do not treat an unresponsive daemon as an error. They throw setup_error only if the caller
// lacks permission (exit_permission).
control::status_answer<control::json> status_reply_if_any(const std::string& socket,
                                                          const std::string& daemon,
                                                          std::chrono::milliseconds timeout);

template <class Status>
control::status_answer<Status> ask_status_if_any(
    const std::string& socket, std::chrono::milliseconds timeout = status_timeout) {
    const auto answer = status_reply_if_any(socket, Status::daemon, timeout);
    return {answer.status ? std::optional(read_status<Status>(*answer.status)) : std::nullopt,
            answer.problem, answer.why};
}

// Unset if diskhbd does not answer; a check tells why.
inline std::optional<control::ring_daemon_status> ring_status_if_any(
    const std::string& socket) try {
    return ask_status_if_any<control::ring_daemon_status>(socket).status;
} catch (const setup_error&) {
    return std::nullopt;
}

}  // namespace diskhb::cli
