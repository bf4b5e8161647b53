# SPDX-License-Identifier: BSD-3-Clause
# Carries out the fire drill. The command line of `diskhb drill` is in plugin/cli.
add_library(diskhb_drill STATIC
    cut_guard.cpp drill_participant.cpp drill_script.cpp group_message.cpp network_cut.cpp
    tcp_streams.cpp)
target_link_libraries(diskhb_drill PUBLIC diskhb_watch PRIVATE PkgConfig::isal)
