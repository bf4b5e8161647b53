// SPDX-License-Identifier: BSD-3-Clause
// Runs `diskhb drill` on a running cluster, and prints its course. Main thread only.
#pragma once

#include "control/control_client.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/drill/drill_page.hpp"

namespace diskhb::status {

struct drill_command {
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    std::string report;  // empty: no page
    unsigned seconds = 10;
    unsigned settle_seconds = 12;
    unsigned messages_per_s = 100;
    unsigned message_bytes = 1024;
    bool for_all = false;
    bool check_only = false;
    bool is_scheduled = false;
    bool json = false;
    std::vector<std::string> guard;  // if set, only cut the network and restore it afterwards
};

// Fills `record`, and returns the exit code. Restores the network however it ends.
int carry_out(const drill_command& command, cli::drill_record& record);

}  // namespace diskhb::status
