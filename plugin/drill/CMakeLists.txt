# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_drill PRIVATE drill_page.cpp drill_script.cpp drill_text.cpp drill_trace.cpp
    facts/last_drill.cpp findings/drill_check.cpp watch/cut_guard.cpp watch/drill_agent.cpp
    watch/drill_participant.cpp watch/network_cut.cpp watch/stream_record.cpp watch/tcp_streams.cpp)
