# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_tools PRIVATE
    corosync_client.cpp cut_guard.cpp drill_participant.cpp network_cut.cpp stream_record.cpp tcp_streams.cpp)
target_sources(diskhb_cli PRIVATE cluster_session.cpp cluster_status.cpp group_agent.cpp own_record.cpp
    record_exchange.cpp)
