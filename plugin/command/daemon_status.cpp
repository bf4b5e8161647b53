// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/command/daemon_status.hpp"

#include <unistd.h>

#include <cerrno>

#include "control/control_client.hpp"
#include "diskhb/error.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

// Keeps `why` up to date for the error that it may throw.
control::json demand_status(const std::string& socket, const std::string& daemon,
                            std::chrono::milliseconds timeout, control::absence& why) {
    try {
        control::control_client client(socket, daemon);
        why = control::absence::busy;
        auto reply = client.ask({{"verb", "status"}}, timeout);
        if (const auto waits = reply.find("waiting_for"); waits != reply.end()) {
            why = *waits == control::maintenance_text ? control::absence::maintenance
                                                      : control::absence::starting;
        }
        return client.accepted(std::move(reply));
    } catch (const setup_error& problem) {
        const bool is_new = problem.exit_code() == exit_no_daemon &&
                            socket.starts_with("/run/diskhb/") &&
                            access(daemon::config_path_default, F_OK) != 0 && errno == ENOENT;
        if (is_new) {
            throw setup_error(exit_no_daemon,
                              problem.what() + std::string(daemon::not_set_up_text));
        }
        throw;
    }
}

}  // namespace

control::json status_reply(const std::string& socket, const std::string& daemon,
                           std::chrono::milliseconds timeout) {
    control::absence ignored{};
    return demand_status(socket, daemon, timeout, ignored);
}

control::json printable_reply(const control::json& reply) {
    if (reply.is_string()) {
        return printable(reply.get<std::string>());
    }
    if (reply.is_array()) {
        auto safe = control::json::array();
        for (const auto& each : reply) {
            safe.push_back(printable_reply(each));
        }
        return safe;
    }
    if (reply.is_object()) {
        auto safe = control::json::object();
        for (const auto& [name, value] : reply.items()) {
            safe[printable(name)] = printable_reply(value);
        }
        return safe;
    }
    return reply;
}

control::status_answer<control::json> status_reply_if_any(const std::string& socket,
                                                          const std::string& daemon,
                                                          std::chrono::milliseconds timeout) {
    auto why = control::absence::stopped;
    try {
        return {demand_status(socket, daemon, timeout, why), {}};
    } catch (const setup_error& problem) {
        if (problem.exit_code() == exit_permission) {
            throw;
        }
        return {std::nullopt, problem.what(), why};
    }
}

}  // namespace diskhb::cli
