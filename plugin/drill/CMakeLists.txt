# SPDX-License-Identifier: BSD-3-Clause
# The fire drill. Its command line is in plugin/cli.
target_sources(diskhb_tools PRIVATE
    cut_guard.cpp drill_check.cpp drill_page.cpp drill_participant.cpp drill_script.cpp
    drill_text.cpp drill_trace.cpp group_message.cpp network_cut.cpp tcp_streams.cpp)
target_sources(diskhb_cli PRIVATE run/drill_run.cpp)
