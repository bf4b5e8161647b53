# SPDX-License-Identifier: BSD-3-Clause
# The programs that connect the library to the cluster stack. Each folder uses only folders to the
# left of it:
#   net <- corosync/conf <- corosync <- daemon <- {ringd <- copyd, quorumd, watch <- drill} <- cli
# pacemaker uses none of these. All programs are built into one folder.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
foreach(part control net corosync daemon watch drill ringd copyd quorumd)
    add_subdirectory(${part})
endforeach()
use_headers(diskhb_library_headers diskhb_corosync_conf diskhb_quorumd_lease diskhb_ringd_choice)
use_headers(diskhb_plugin_headers diskhb_copyd diskhb-copyd diskhb_corosync diskhb_daemon diskhb_drill
    diskhb_net diskhb_quorumd diskhb_quorumd_config diskhb-quorumd diskhb_ringd diskhbd diskhb_watch)
if(DISKHB_WITH_PACEMAKER)
    add_subdirectory(pacemaker)
endif()
if(NOT DISKHB_DEMO)
    add_subdirectory(cli)
    use_headers(diskhb_plugin_headers diskhb_cli diskhb_command)
endif()
