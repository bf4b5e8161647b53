# SPDX-License-Identifier: BSD-3-Clause
# The programs that connect the library to the cluster stack. doc/design/architecture.md shows which
# folder may use which. All programs are built into one folder.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
foreach(part control net corosync config host daemon watch ringd copyd quorumd)
    add_subdirectory(${part})
endforeach()
use_headers(diskhb_library_headers diskhb_corosync_conf diskhb_quorumd_lease diskhb_ringd_choice)
use_headers(diskhb_plugin_headers diskhb_copyd diskhb-copyd diskhb_corosync diskhb_daemon diskhb_config diskhb_host
    diskhb_net diskhb_quorumd diskhb_quorumd_report diskhb-quorumd diskhb_ringd diskhbd diskhb_watch)
if(DISKHB_WITH_PACEMAKER)
    add_subdirectory(pacemaker)
endif()
foreach(part text volume drill health watch/service facts setup cli)
    add_subdirectory(${part})
endforeach()
use_headers(diskhb_plugin_headers diskhb_text diskhb_volume diskhb_host_tools diskhb_drill diskhb_drill_run
    diskhb_health diskhb_watch_service diskhb_facts diskhb_setup diskhb_cli diskhb_command)
