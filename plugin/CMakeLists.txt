# SPDX-License-Identifier: BSD-3-Clause
# The programs that connect the library to the cluster stack. doc/design/architecture.md shows which
# folder may use which. All programs are built into one folder.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# Most of the time of a build goes into the templates of Asio, JSON and fmt, once for each target.
# So the folders add their sources to three libraries, and tests/style/check keeps them apart.
# What the daemons and the command share.
add_library(diskhb_common STATIC)
target_link_libraries(diskhb_common
    PUBLIC diskhb_net diskhb_quorumd_lease diskhb_ringd_choice Threads::Threads spdlog::spdlog
    tomlplusplus::tomlplusplus nlohmann_json::nlohmann_json PkgConfig::votequorum PkgConfig::quorum
    PkgConfig::cmap PkgConfig::cfg PkgConfig::cpg PkgConfig::corosync_common PkgConfig::qb ${CMAKE_DL_LIBS}
    PRIVATE CLI11::CLI11 PkgConfig::systemd)
# The command's sources that need nothing of plugin/status/findings, and the others.
add_library(diskhb_tools STATIC)
target_link_libraries(diskhb_tools PUBLIC diskhb_common PRIVATE PkgConfig::blkid PkgConfig::isal PkgConfig::xml)
add_library(diskhb_cli STATIC)
target_link_libraries(diskhb_cli PUBLIC diskhb_tools)

# The largest targets come first, so that no processor idles at the end of the build.
target_sources(diskhb_cli PRIVATE
    volume/commands/copy_lag.cpp cli/page_file.cpp history/commands/since_option.cpp
    quorum/commands/quorum_status_text.cpp quorum/commands/volume_change.cpp status/commands/local_report.cpp
    status/commands/report_archive.cpp status/commands/saved_decisions.cpp status/commands/secret_filter.cpp
    sites/commands/copy_attributes.cpp status/commands/metrics.cpp
    traffic/commands/peer_text.cpp traffic/commands/route_text.cpp status/commands/top.cpp volume/commands/capture_file.cpp
    volume/commands/measure_page.cpp volume/commands/pcapng.cpp volume/commands/slot_capture.cpp)

add_executable(diskhb_command cli/main.cpp cli/verbs.cpp
    status/commands/check_verb.cpp history/commands/history_verb.cpp
    drill/commands/drill_verb.cpp setup/commands/setup_verb.cpp status/commands/verdict_verb.cpp status/commands/watch_verb.cpp
    quorum/commands/override_verb.cpp quorum/commands/quorum_verb.cpp status/commands/report_verb.cpp sites/commands/copy_verb.cpp
    status/commands/maintenance_verb.cpp status/commands/metrics_verb.cpp ring/commands/ping_verb.cpp status/commands/status_verb.cpp
    status/commands/top_verb.cpp volume/commands/capture_verb.cpp volume/commands/dump_verb.cpp volume/commands/format_verb.cpp
    volume/commands/info_verb.cpp volume/commands/measure_verb.cpp volume/commands/slot_verb.cpp)
set_target_properties(diskhb_command PROPERTIES OUTPUT_NAME diskhb)
target_link_libraries(diskhb_command PRIVATE diskhb_cli CLI11::CLI11)
install(TARGETS diskhb_command DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
add_library(diskhb_ringd_choice STATIC
    paths/policy/blame_policy.cpp paths/policy/cluster_map.cpp paths/policy/copy_policy.cpp sensor/flow_judge.cpp sensor/network_judge.cpp
    paths/policy/closing_policy.cpp paths/policy/path_policy.cpp paths/policy/quorum_forecast.cpp notes/receipt.cpp
    paths/policy/side_ranking.cpp paths/policy/split_evidence.cpp sensor/client_evidence.cpp
    sensor/host_sensor.cpp sensor/host_signs.cpp sensor/inquiry.cpp sensor/relay_proof.cpp sensor/sensed_network.cpp)
target_include_directories(diskhb_ringd_choice PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_ringd_choice PUBLIC diskhb_internal diskhb_net)

add_library(diskhb_ringd_replay STATIC
    paths/replay/decision_store.cpp paths/replay/path_recorder.cpp paths/replay/reason_watch.cpp paths/replay/step_tape.cpp
    traffic/relay/relay_policy.cpp traffic/relay/relay_recorder.cpp)
target_link_libraries(diskhb_ringd_replay PUBLIC diskhb_common)

add_library(diskhb_ringd_tunnel STATIC
    traffic/route_table.cpp traffic/route_tunnel.cpp ring/tun_device.cpp ring/tun_reader.cpp
    traffic/packet_sender.cpp traffic/peer_table.cpp ring/tunnel.cpp)
target_link_libraries(diskhb_ringd_tunnel PUBLIC diskhb_common)

add_library(diskhb_ringd STATIC
    diskhbd/node_list.cpp diskhbd/running_addresses.cpp sensor/running_settings.cpp
    sites/copy_command.cpp sites/copy_message.cpp sites/copy_network.cpp sites/copy_report.cpp
    sites/copy_runner.cpp sites/copy_service.cpp
    paths/episode/episode_finder.cpp paths/episode/episode_journal.cpp paths/episode/episode_list.cpp paths/episode/episode_service.cpp
    paths/episode/nic_signs.cpp paths/episode/node_signs.cpp paths/episode/pair_signs.cpp paths/episode/ring_sights.cpp paths/episode/scene.cpp
    paths/episode/sign.cpp
    firewall/detour_table.cpp firewall/netfilter_socket.cpp traffic/reconciler.cpp firewall/table_keeper.cpp
    firewall/chain_reader.cpp firewall/evaded_filters.cpp firewall/wish.cpp
    ring/change_log.cpp diskhbd/last_resort.cpp ring/ring_interface.cpp traffic/ring_traffic.cpp ring/running_ring.cpp
    traffic/routes/route_message.cpp traffic/routes/route_service.cpp
    paths/tap/packet_log.cpp paths/tap/packet_tap.cpp paths/tap/tap_table.cpp paths/tap/tapped_flow.cpp
    sensor/link_monitor.cpp sensor/network_watch.cpp sensor/peer_probe.cpp sensor/probe_socket.cpp sensor/roll_call.cpp
    sensor/forwarding_watch.cpp sensor/host_reader.cpp sensor/reading_plan.cpp sensor/sensor.cpp sensor/snapshot.cpp
    paths/flow_watch.cpp paths/link_muter.cpp paths/manager_watch.cpp paths/path_report.cpp paths/path_service.cpp
    paths/loss_proof.cpp paths/loss_report.cpp paths/services_report.cpp
    traffic/peers/floating_claims.cpp traffic/peers/host_policy.cpp traffic/peers/host_watch.cpp
    traffic/peers/own_subnets.cpp traffic/peers/shared_subnets.cpp traffic/peers/subnet_list.cpp traffic/peers/subnet_survey.cpp traffic/peers/subnet_watch.cpp
    traffic/peers/peer_policy.cpp traffic/peers/peer_routes.cpp traffic/peers/peer_service.cpp
    traffic/relay/address_claims.cpp traffic/relay/cut_ports.cpp traffic/relay/lent_port.cpp
    traffic/relay/next_hops.cpp traffic/relay/relay_report.cpp traffic/relay/port_inlet.cpp traffic/relay/relay_message.cpp traffic/relay/relay_service.cpp
    diskhbd/control_protocol.cpp diskhbd/daemon.cpp)
target_link_libraries(diskhb_ringd PUBLIC diskhb_ringd_replay diskhb_ringd_tunnel)

add_executable(diskhbd diskhbd/main.cpp)
target_link_libraries(diskhbd PRIVATE diskhb_ringd)
install(TARGETS diskhbd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)

add_library(diskhb_quorumd_lease STATIC
    quorum/lease/block_chain.cpp quorum/lease/clock_witness.cpp quorum/lease/former_grant.cpp quorum/lease/lease.cpp
    quorum/lease/lease_features.cpp quorum/lease/lease_policy.cpp quorum/lease/lease_safety.cpp
    quorum/lease/neighbour.cpp quorum/lease/neighbourhood.cpp quorum/lease/own_blocks.cpp
    quorum/lease/own_grant.cpp quorum/lease/poll_plan.cpp quorum/lease/standing_vote.cpp
    quorum/lease/succession.cpp
    quorum/lease/table_reader.cpp quorum/lease/volume_agreement.cpp quorum/lease/volume_change.cpp
    quorum/lease/vote_right.cpp quorum/lease/withdrawal.cpp
    quorum/volume/volume_claims.cpp quorum/volume/volume_guard.cpp)
target_include_directories(diskhb_quorumd_lease PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_quorumd_lease PUBLIC diskhb_internal)

target_sources(diskhb_common PRIVATE quorum/quorum_log.cpp quorum/quorum_status.cpp)

add_library(diskhb_quorumd STATIC
    quorum/heuristics.cpp quorum/quorum_daemon.cpp quorum/quorum_daemon_override.cpp quorum/quorum_daemon_reload.cpp
    quorum/volume_check.cpp quorum/volume/state_file.cpp
    quorum/volume/disk_thread.cpp quorum/volume/disk_volume.cpp quorum/volume/grant_memory.cpp quorum/volume/mismatch_file.cpp
    quorum/vote/process_watch.cpp quorum/vote/settings_watch.cpp quorum/vote/vote_session.cpp quorum/vote/vote_thread.cpp
    quorum/vote/word_exchange.cpp)
target_link_libraries(diskhb_quorumd PUBLIC diskhb_common)

add_executable(diskhb-quorumd quorum/main.cpp)
target_link_libraries(diskhb-quorumd PRIVATE diskhb_quorumd)
install(TARGETS diskhb-quorumd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
add_library(diskhb_copyd STATIC sites/daemon/copy_daemon.cpp sites/daemon/target_check.cpp)
target_link_libraries(diskhb_copyd PUBLIC diskhb_ringd)

add_executable(diskhb-copyd sites/daemon/main.cpp)
target_link_libraries(diskhb-copyd PRIVATE diskhb_copyd)
install(TARGETS diskhb-copyd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
add_executable(diskhb_schema control/schema.cpp)
target_link_libraries(diskhb_schema PRIVATE diskhb_internal nlohmann_json::nlohmann_json)
target_include_directories(diskhb_schema PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(diskhb_schema PRIVATE -Og)  # compiles fastest
add_custom_command(TARGET diskhb_schema POST_BUILD
    COMMAND diskhb_schema ${PROJECT_BINARY_DIR}/schema VERBATIM)
install(DIRECTORY ${PROJECT_BINARY_DIR}/schema
    DESTINATION ${CMAKE_INSTALL_DATADIR}/diskhb COMPONENT diskhb)
add_library(diskhb_net STATIC
    net/bound_sockets.cpp net/datagram_inbox.cpp net/host_listener.cpp net/icmp_echo.cpp net/ip_address.cpp net/ip_prefix.cpp net/netlink.cpp
    net/floating.cpp net/neighbour_packet.cpp net/neighbour_socket.cpp net/netlink_thread.cpp net/network_use.cpp net/offload.cpp net/packet.cpp net/ping_socket.cpp net/ports.cpp
    net/probe_senders.cpp net/raw_io.cpp net/udp_packet.cpp
    net/host_reading.cpp net/netlink_reply.cpp net/storage_use.cpp net/widest_routes.cpp)
target_include_directories(diskhb_net PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_net PUBLIC diskhb_internal PkgConfig::mnl)
target_sources(diskhb_common PRIVATE
    corosync/conf/conf_text.cpp corosync/conf/corosync_conf.cpp corosync/conf/link_roles.cpp corosync/conf/local_node.cpp
    corosync/conf/iops_advice.cpp corosync/conf/timer_advice.cpp)

target_sources(diskhb_common PRIVATE
    corosync/cfg.cpp corosync/cmap.cpp corosync/connection.cpp corosync/cpg.cpp corosync/cs_error.cpp corosync/link_states.cpp corosync/node_paths.cpp corosync/quorum.cpp
    corosync/votequorum.cpp corosync/maintenance_group.cpp corosync/held_requests.cpp corosync/process_id.cpp)
target_sources(diskhb_common PRIVATE
    config/cluster_config.cpp config/host_config.cpp config/host_list.cpp paths/keys/path_config.cpp traffic/keys/peer_config.cpp quorum/keys/quorum_config.cpp
    quorum/keys/quorum_rules.cpp config/ring_config.cpp traffic/keys/route_config.cpp quorum/keys/sbd_settings.cpp config/settings.cpp
    config/toml_section.cpp ring/keys/tuning_config.cpp sites/keys/volume_roles.cpp)
target_sources(diskhb_common PRIVATE
    host/address_conflict.cpp host/child_process.cpp host/corosync_answer.cpp host/drill_mark.cpp host/file.cpp firewall/firewall_reader.cpp
    host/network_record.cpp volume/path_silence.cpp firewall/peer_obstacles.cpp host/programs.cpp volume/relay_scope.cpp host/service_account.cpp
    volume/volume_check.cpp)
target_sources(diskhb_tools PRIVATE
    status/facts/daemon_status.cpp status/facts/dlm.cpp volume/tools/key_maker.cpp drill/facts/last_drill.cpp pacemaker/facts/pacemaker_answer.cpp
    pacemaker/facts/pacemaker_health.cpp history/record_file.cpp host/remote.cpp host/state_file.cpp)
target_compile_definitions(diskhb_tools PUBLIC DISKHB_LIBEXEC_DIR="${DISKHB_LIBEXEC_DIR}")
target_sources(diskhb_common PRIVATE
    daemon/control_call.cpp daemon/control_reply.cpp daemon/control_server.cpp daemon/log_level.cpp daemon/main_loop.cpp
    daemon/maintenance.cpp daemon/process.cpp daemon/program.cpp daemon/startup_wait.cpp)
target_sources(diskhb_tools PRIVATE
    text/chart.cpp text/json_output.cpp text/page.cpp text/path_text.cpp text/reply_text.cpp text/table.cpp text/text.cpp)
target_sources(diskhb_tools PRIVATE
    volume/tools/device_facts.cpp volume/tools/live_nodes.cpp quorum/facts/quorum_report.cpp volume/tools/slot_change.cpp volume/tools/slot_plan.cpp volume/tools/slot_report.cpp
    volume/tools/unknown_data.cpp volume/tools/volume_access.cpp volume/tools/volume_meter.cpp volume/tools/volume_text.cpp)
target_sources(diskhb_common PRIVATE volume/device_identity.cpp)
target_sources(diskhb_quorumd_lease PRIVATE quorum/lease/majority.cpp quorum/lease/node_slots.cpp quorum/lease/partition.cpp quorum/lease/timing.cpp quorum/lease/volume_relation.cpp)
target_sources(diskhb_ringd_choice PRIVATE
    notes/network_view.cpp pacemaker/policy/outage_cleanup.cpp notes/path_view.cpp pacemaker/policy/standby_policy.cpp)
target_sources(diskhb_tools PRIVATE pacemaker/policy/action_episodes.cpp pacemaker/policy/agent_values.cpp pacemaker/policy/attribute_policy.cpp)
target_sources(diskhb_common PRIVATE firewall/firewall.cpp firewall/firewall_rule.cpp)
target_sources(diskhb_tools PRIVATE history/episode_book.cpp history/event_text.cpp status/findings/group_message.cpp history/interconnect.cpp
    pacemaker/cib/pacemaker_agents.cpp
    pacemaker/cib/pacemaker_fencing.cpp pacemaker/cib/pacemaker_nodes.cpp pacemaker/cib/pacemaker_resources.cpp pacemaker/cib/stop_timeouts.cpp volume/storage_facts.cpp pacemaker/cib/xml.cpp)
target_sources(diskhb_cli PRIVATE
    history/grouping.cpp history/history_text.cpp history/merge.cpp history/outage_story.cpp history/outages.cpp history/present.cpp history/topics.cpp history/words.cpp)
target_sources(diskhb_cli PRIVATE
    pacemaker/findings/cib.cpp status/findings/cluster_check.cpp status/findings/cluster_picture.cpp status/findings/dlm_check.cpp drill/findings/drill_check.cpp
    status/findings/faults.cpp status/findings/findings.cpp status/findings/maintenance_check.cpp
    status/findings/network_needs.cpp status/findings/host_protection.cpp status/findings/layout.cpp status/findings/layout_gaps.cpp status/findings/protection.cpp quorum/findings/quorum_check.cpp quorum/findings/quorum_waits.cpp traffic/relay/findings/relay_firewall.cpp
    status/findings/reboot_check.cpp volume/findings/seal_check.cpp pacemaker/findings/service_check.cpp status/findings/settings_check.cpp status/findings/setup_check.cpp pacemaker/findings/stonith_check.cpp status/findings/verdict.cpp
    status/findings/warnings.cpp status/findings/watchdog_check.cpp)
target_sources(diskhb_tools PRIVATE
    status/group/corosync_client.cpp drill/watch/cut_guard.cpp drill/watch/drill_participant.cpp drill/watch/network_cut.cpp drill/watch/stream_record.cpp drill/watch/tcp_streams.cpp)
target_sources(diskhb_cli PRIVATE status/group/cluster_session.cpp status/group/cluster_status.cpp status/group/group_agent.cpp status/group/own_record.cpp
    status/group/record_exchange.cpp)
target_sources(diskhb_cli PRIVATE
    status/facts/cluster_survey.cpp status/facts/network_users.cpp status/facts/node_survey.cpp quorum/facts/quorum_survey.cpp pacemaker/facts/service_survey.cpp
    status/facts/protection_survey.cpp traffic/relay/facts/relay_survey.cpp status/facts/start_survey.cpp)
target_sources(diskhb_tools PRIVATE status/watch/alarm_gate.cpp status/watch/event_hook.cpp)
target_sources(diskhb_cli PRIVATE status/watch/action_event.cpp status/watch/level_server.cpp status/watch/record_keeper.cpp status/watch/record_store.cpp status/watch/watcher.cpp)
target_sources(diskhb_tools PRIVATE drill/drill_page.cpp drill/drill_script.cpp drill/drill_text.cpp drill/drill_trace.cpp)
target_sources(diskhb_cli PRIVATE drill/drill_run.cpp)
target_sources(diskhb_cli PRIVATE
    pacemaker/setup/agent_removal.cpp setup/conf_agreement.cpp setup/conf_edit.cpp setup/conf_steps.cpp setup/config_edit.cpp firewall/setup/firewall_plan.cpp
    setup/former_name.cpp ring/setup/former_rings.cpp
    setup/growth.cpp setup/job_process.cpp setup/node_supply.cpp setup/plan_facts.cpp setup/plan_obstacles.cpp setup/plan_words.cpp
    setup/planned_conf.cpp setup/planned_config.cpp traffic/relay/setup/relay_plan.cpp ring/setup/ring_place.cpp pacemaker/setup/service_plan.cpp setup/setup_job.cpp
    setup/setup_plan.cpp quorum/setup/setup_quorum.cpp setup/setup_requirements.cpp volume/setup/setup_slots.cpp setup/setup_steps.cpp
    setup/setup_survey.cpp sites/setup/sites.cpp setup/team.cpp volume/setup/volume_survey.cpp setup/wanted_layout.cpp ring/setup/wanted_rings.cpp)
if(DISKHB_WITH_PACEMAKER)
pkg_check_modules(pacemaker_api REQUIRED IMPORTED_TARGET
    pacemaker-cib pacemaker libxml-2.0)

add_executable(diskhb-pacemaker-state pacemaker/unit/pacemaker_state.cpp)
each_by_itself(pacemaker/unit/pacemaker_state.cpp)
set_target_properties(diskhb-pacemaker-state PROPERTIES OUTPUT_NAME pacemaker-state)
target_include_directories(diskhb-pacemaker-state PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb)
target_link_libraries(diskhb-pacemaker-state PRIVATE
    diskhb_tools Boost::headers PkgConfig::pacemaker_api nlohmann_json::nlohmann_json)
target_compile_definitions(diskhb-pacemaker-state PRIVATE PCMK_ALLOW_DEPRECATED=0)
target_link_options(diskhb-pacemaker-state PRIVATE -Wl,--as-needed)
install(TARGETS diskhb-pacemaker-state DESTINATION ${DISKHB_LIBEXEC_DIR}
    COMPONENT resource-agents)

pkg_check_modules(glib REQUIRED IMPORTED_TARGET glib-2.0)
pkg_check_modules(pacemaker_fencing REQUIRED IMPORTED_TARGET pacemaker-fencing)
add_executable(diskhb-standby pacemaker/unit/action_reporter.cpp pacemaker/unit/address_sweeper.cpp pacemaker/unit/agent_files.cpp pacemaker/unit/attribute_writer.cpp
    pacemaker/unit/cib_connection.cpp pacemaker/unit/diskhbd_link.cpp pacemaker/unit/episode_sender.cpp pacemaker/unit/fencer_connection.cpp pacemaker/unit/fencing_reader.cpp
    pacemaker/unit/former_keeper.cpp pacemaker/unit/idle_question.cpp pacemaker/unit/pacemaker_view.cpp pacemaker/unit/result_cleaner.cpp
    pacemaker/unit/standby_keeper.cpp pacemaker/unit/standby_main.cpp pacemaker/unit/transition_delay.cpp pacemaker/unit/unit_memory.cpp)
each_by_itself(pacemaker/unit/cib_connection.cpp pacemaker/unit/fencer_connection.cpp)
set_source_files_properties(pacemaker/unit/cib_connection.cpp pacemaker/unit/fencer_connection.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
target_include_directories(diskhb-standby PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb)
target_link_libraries(diskhb-standby PRIVATE diskhb_tools PkgConfig::pacemaker_api
    PkgConfig::pacemaker_fencing PkgConfig::glib)
target_link_options(diskhb-standby PRIVATE -Wl,--as-needed)
optimize_less(-Og diskhb-standby)
use_headers(diskhb_plugin_headers diskhb-standby)
install(TARGETS diskhb-standby DESTINATION ${DISKHB_LIBEXEC_DIR} COMPONENT resource-agents)
endif()
set(daemons diskhb_ringd diskhb_ringd_replay diskhb_quorumd diskhb_copyd)
set(common_and_mains diskhb_common diskhbd diskhb-quorumd diskhb-copyd)
set(command diskhb_tools diskhb_cli diskhb_command)
optimize_less(-O1 ${daemons})
optimize_less(-Og ${common_and_mains} ${command})
use_headers(diskhb_library_headers diskhb_net diskhb_quorumd_lease diskhb_ringd_choice diskhb_ringd_tunnel)
use_headers(diskhb_plugin_headers ${daemons} ${common_and_mains})
# The command has most of the code, and carries no packet. So the packages optimize it less.
if(DISKHB_COMMAND_LEVEL)
    add_headers(diskhb_command_headers ${plugin_headers})
    foreach(target diskhb_command_headers ${command})
        target_compile_options(${target} PRIVATE ${DISKHB_COMMAND_LEVEL})
    endforeach()
    use_headers(diskhb_command_headers ${command})
else()
    use_headers(diskhb_plugin_headers ${command})
endif()
