# SPDX-License-Identifier: BSD-3-Clause
# What this host has and does. The daemons link only the first library.
target_sources(diskhb_common PRIVATE
    address_conflict.cpp child_process.cpp corosync_answer.cpp drill_mark.cpp file.cpp firewall_reader.cpp
    network_record.cpp path_silence.cpp peer_obstacles.cpp programs.cpp relay_scope.cpp service_account.cpp
    volume_check.cpp)
target_sources(diskhb_tools PRIVATE
    daemon_status.cpp dlm.cpp key_maker.cpp last_drill.cpp pacemaker_answer.cpp
    pacemaker_health.cpp record_file.cpp remote.cpp state_file.cpp)
target_compile_definitions(diskhb_tools PUBLIC DISKHB_LIBEXEC_DIR="${DISKHB_LIBEXEC_DIR}")
