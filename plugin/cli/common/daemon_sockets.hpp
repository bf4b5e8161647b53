// SPDX-License-Identifier: BSD-3-Clause
// Options of a verb that queries diskhbd and diskhb-quorumd.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "diskhb/copy.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/config/quorum_config.hpp"

namespace diskhb::cli {

struct daemon_sockets {
    std::string ring = control_socket_default;
    std::string quorum = quorumd::quorum_socket_default;
};

// `sockets` must outlive the command.
inline void add_socket_options(CLI::App& command, daemon_sockets& sockets) {
    add_socket_option(command, sockets.ring);
    command.add_option("--quorum-socket", sockets.quorum, "the control socket of diskhb-quorumd")
        ->capture_default_str();
}

}  // namespace diskhb::cli
