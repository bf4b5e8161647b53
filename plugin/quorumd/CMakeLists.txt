# SPDX-License-Identifier: BSD-3-Clause
# diskhb-quorumd. The directories volume and vote use only lease; the daemon uses all three.

# The decisions of the lease and the checks of a volume, without I/O.
add_library(diskhb_quorumd_lease STATIC
    lease/block_chain.cpp lease/clock_witness.cpp lease/former_grant.cpp lease/lease.cpp
    lease/lease_features.cpp lease/lease_policy.cpp lease/lease_safety.cpp
    lease/neighbour.cpp lease/neighbourhood.cpp lease/own_blocks.cpp
    lease/own_grant.cpp lease/poll_plan.cpp lease/standing_vote.cpp
    lease/succession.cpp
    lease/table_reader.cpp lease/volume_agreement.cpp lease/volume_change.cpp
    lease/vote_right.cpp lease/withdrawal.cpp
    volume/volume_claims.cpp volume/volume_guard.cpp)
target_include_directories(diskhb_quorumd_lease PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_quorumd_lease PUBLIC diskhb_internal)

# Reports and device identification; also used by the CLI.
target_sources(diskhb_common PRIVATE quorum_log.cpp quorum_status.cpp)

# Access to Corosync, the volumes and the host. A library, so that tests
# can use all code except main().
add_library(diskhb_quorumd STATIC
    heuristics.cpp quorum_daemon.cpp quorum_daemon_override.cpp quorum_daemon_reload.cpp
    volume_check.cpp volume/state_file.cpp
    volume/disk_thread.cpp volume/disk_volume.cpp volume/grant_memory.cpp volume/mismatch_file.cpp
    vote/process_watch.cpp vote/settings_watch.cpp vote/vote_session.cpp vote/vote_thread.cpp
    vote/word_exchange.cpp)
target_link_libraries(diskhb_quorumd PUBLIC diskhb_common)

add_executable(diskhb-quorumd main.cpp)
target_link_libraries(diskhb-quorumd PRIVATE diskhb_quorumd)
install(TARGETS diskhb-quorumd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
