# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_quorumd PRIVATE heuristics.cpp quorum_daemon.cpp quorum_daemon_override.cpp
    quorum_daemon_reload.cpp quorum_log.cpp quorum_status.cpp volume_check.cpp volume/disk_thread.cpp
    volume/disk_volume.cpp volume/grant_memory.cpp volume/mismatch_file.cpp volume/state_file.cpp
    volume/volume_claims.cpp volume/volume_guard.cpp vote/process_watch.cpp vote/settings_watch.cpp
    vote/vote_session.cpp vote/vote_thread.cpp vote/word_exchange.cpp)
target_sources(diskhb_quorum PRIVATE keys/quorum_config.cpp keys/quorum_rules.cpp keys/sbd_settings.cpp)
# What the command needs of the lease, so that it builds without the rest.
target_sources(diskhb_quorum_terms PRIVATE lease/node_slots.cpp lease/partition.cpp lease/timing.cpp
    lease/volume_relation.cpp)
target_sources(diskhb_quorumd_lease PRIVATE lease/block_chain.cpp lease/clock_witness.cpp
    lease/former_grant.cpp lease/lease.cpp lease/lease_features.cpp lease/lease_policy.cpp
    lease/lease_safety.cpp lease/majority.cpp lease/neighbour.cpp lease/neighbourhood.cpp
    lease/own_blocks.cpp lease/own_grant.cpp lease/poll_plan.cpp lease/standing_vote.cpp
    lease/succession.cpp lease/table_reader.cpp lease/volume_agreement.cpp lease/volume_change.cpp
    lease/vote_right.cpp lease/withdrawal.cpp)
target_sources(diskhb_parts PRIVATE commands/quorum_metrics.cpp commands/quorum_status_text.cpp
    commands/volume_change.cpp facts/quorum_report.cpp facts/quorum_survey.cpp findings/quorum_check.cpp
    findings/quorum_waits.cpp setup/setup_quorum.cpp setup/wanted_quorum.cpp)
target_sources(diskhb_command PRIVATE commands/override_verb.cpp commands/quorum_verb.cpp)

add_executable(diskhb-quorumd main.cpp)
target_link_libraries(diskhb-quorumd PRIVATE diskhb_quorumd)
install_program(diskhb-quorumd ${CMAKE_INSTALL_SBINDIR} diskhb)
