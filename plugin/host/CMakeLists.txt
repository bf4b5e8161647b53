# SPDX-License-Identifier: BSD-3-Clause
# What this host has and does. The daemons link only the first library.
add_library(diskhb_host STATIC
    child_process.cpp corosync_answer.cpp firewall.cpp firewall_rule.cpp peer_obstacles.cpp
    programs.cpp service_account.cpp)
target_link_libraries(diskhb_host PUBLIC diskhb_net diskhb_internal PRIVATE diskhb_corosync)
add_library(diskhb_host_tools STATIC
    daemon_status.cpp dlm.cpp file.cpp key_maker.cpp last_drill.cpp pacemaker_answer.cpp
    pacemaker_health.cpp path_silence.cpp remote.cpp)
target_link_libraries(diskhb_host_tools PUBLIC diskhb_corosync diskhb_volume)
target_compile_definitions(diskhb_host_tools PUBLIC DISKHB_LIBEXEC_DIR="${DISKHB_LIBEXEC_DIR}")
