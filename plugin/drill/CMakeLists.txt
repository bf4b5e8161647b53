# SPDX-License-Identifier: BSD-3-Clause
# The fire drill. Its command line is in plugin/cli.
add_library(diskhb_drill STATIC
    cut_guard.cpp drill_check.cpp drill_page.cpp drill_participant.cpp drill_script.cpp
    drill_text.cpp drill_trace.cpp group_message.cpp network_cut.cpp tcp_streams.cpp)
target_link_libraries(diskhb_drill PUBLIC diskhb_watch diskhb_host_tools diskhb_volume PRIVATE PkgConfig::isal)
add_library(diskhb_drill_run STATIC run/drill_run.cpp)
target_link_libraries(diskhb_drill_run PUBLIC diskhb_facts)
