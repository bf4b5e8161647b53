# SPDX-License-Identifier: BSD-3-Clause
# The unit tests, in the folders of the sources that they test. There are two programs: the tests of
# single_threaded_tests start no threads, so ThreadSanitizer can find nothing there, and tests/run
# builds that program with ThreadSanitizer only for --soak.
set(single_threaded
    base/cpu_budget_test.cpp base/latency_test.cpp base/unslewed_time_test.cpp
    channel/payload_store_test.cpp channel/session_test.cpp channel/wire_test.cpp
    drill/drill_check_test.cpp drill/page_test.cpp
    setup/layout_test.cpp setup/removal_plan_test.cpp setup/setup_plan_test.cpp setup/setup_quorum_test.cpp
    setup/service_plan_test.cpp pacemaker/service_check_test.cpp status/settings_check_test.cpp
    status/warnings_test.cpp status/watchdog_check_test.cpp setup/firewall_plan_test.cpp
    setup/way_out_test.cpp
    setup/plan_property_test.cpp setup/conf_edit_test.cpp status/host_protection_test.cpp status/protection_test.cpp
    volume/copy_lag_test.cpp history/since_option_test.cpp text/text_test.cpp status/verdict_test.cpp
    text/version_text_test.cpp
    quorum/quorum_check_test.cpp quorum/quorum_report_test.cpp
    quorum/volume_change_test.cpp
    status/log_filter_test.cpp status/report_test.cpp
    sites/copy_attributes_test.cpp
    volume/path_silence_test.cpp volume/slot_capture_test.cpp
    volume/slot_plan_test.cpp volume/slot_report_test.cpp volume/placement_test.cpp
    control/record_test.cpp control/reply_test.cpp
    copy/slot_copier_test.cpp
    corosync/conf/corosync_conf_test.cpp corosync/conf/timer_advice_test.cpp
    drill/drill_test.cpp drill/group_message_test.cpp
    engine/datagram_set_test.cpp
    engine/echo_deadline_test.cpp engine/engine_doc_test.cpp engine/flush_policy_test.cpp
    engine/flusher_overlap_test.cpp engine/flusher_proof_test.cpp engine/flusher_test.cpp engine/loop_test.cpp
    engine/message_service_test.cpp engine/message_window_test.cpp engine/poll_policy_test.cpp
    engine/ring_engine_test.cpp engine/slot_watch_test.cpp engine/statistics_test.cpp
    format/batch_test.cpp format/envelope_test.cpp format/error_test.cpp format/features_test.cpp
    format/format_decoder_test.cpp format/format_golden_test.cpp format/frame_test.cpp
    format/geometry_test.cpp format/quorum_block_test.cpp format/superblock_test.cpp
    format/slot_map_test.cpp format/table_block_test.cpp
    log/age_bound_test.cpp log/clock_watch_test.cpp log/liveness_test.cpp
    log/peer_reader_copy_test.cpp log/peer_reader_limits_test.cpp log/peer_reader_test.cpp
    log/send_log_test.cpp
    net/ip_prefix_test.cpp net/packet_test.cpp net/ports_test.cpp
    net/address_manager_test.cpp net/host_tables_test.cpp sensor/reading_plan_test.cpp
    pacemaker/action_episodes_test.cpp pacemaker/agents_test.cpp pacemaker/attribute_policy_test.cpp
    pacemaker/history_test.cpp pacemaker/nodes_test.cpp pacemaker/stop_episodes_test.cpp
    quorum/quorum_status_test.cpp
    quorum/quorum_config_test.cpp
    quorum/lease/lease_change_conflict_test.cpp quorum/lease/lease_change_test.cpp
    quorum/lease/lease_clock_test.cpp quorum/lease/lease_former_test.cpp
    quorum/lease/lease_promise_test.cpp quorum/lease/lease_safety_test.cpp
    quorum/lease/lease_times_test.cpp quorum/lease/lease_volumes_test.cpp
    quorum/lease/lease_repair_test.cpp quorum/lease/lease_survivor_test.cpp
    quorum/lease/neighbourhood_test.cpp quorum/lease/node_slots_test.cpp
    quorum/lease/succession_test.cpp quorum/lease/timing_test.cpp
    quorum/lease/poll_plan_test.cpp quorum/lease/timeouts_doc_test.cpp
    quorum/lease/volume_agreement_test.cpp quorum/lease/withdrawal_test.cpp
    quorum/volume/mismatch_file_test.cpp quorum/vote/word_exchange_test.cpp
    host/address_conflict_test.cpp host/network_record_test.cpp config/ring_config_test.cpp
    diskhbd/node_list_test.cpp traffic/route_config_test.cpp
    diskhbd/running_addresses_test.cpp
    sensor/running_settings_test.cpp paths/outlook_test.cpp
    pacemaker/guards_test.cpp
    paths/path_config_test.cpp sites/volume_roles_test.cpp
    sites/copy_message_test.cpp sites/copy_report_test.cpp
    paths/episode/episode_finder_test.cpp paths/episode/episode_list_test.cpp firewall/wish_test.cpp
    ring/change_log_test.cpp paths/loss_proof_test.cpp paths/path_report_test.cpp
    traffic/relay/proof_test.cpp
    traffic/relay/relay_test.cpp traffic/routes/route_message_test.cpp traffic/routes/route_policy_test.cpp
    traffic/packet_sender_test.cpp traffic/route_table_test.cpp traffic/route_window_test.cpp
    support/sim_device_test.cpp
    status/alarm_gate_test.cpp history/episode_book_test.cpp history/interconnect_test.cpp drill/stream_record_test.cpp
    status/maintenance_check_test.cpp status/dlm_check_test.cpp pacemaker/cib_test.cpp history/story_test.cpp
    traffic/peers/host_policy_test.cpp traffic/peers/peer_policy_test.cpp traffic/peers/peer_traffic_test.cpp firewall/firewall_test.cpp
    traffic/peers/subnets_test.cpp
    engine/poll_budget_test.cpp corosync/conf/iops_advice_test.cpp log/skip_tally_test.cpp
    device/volume_upgrade_test.cpp)
foreach(source ${single_threaded})
    file(STRINGS ${source} starts_thread REGEX "std::j?thread|std::async|boost/asio")
    if(starts_thread)
        message(FATAL_ERROR "tests/unit/${source} uses threads: take it out of single_threaded")
    endif()
endforeach()
set(threaded_engine
    engine/node_sites_test.cpp engine/node_test.cpp engine/receive_queue_test.cpp
    engine/receiver_test.cpp engine/send_queue_test.cpp)
set(threaded
    base/realtime_thread_test.cpp
    channel/channel_test.cpp channel/greeting_test.cpp
    host/file_test.cpp host/corosync_answer_test.cpp daemon/capabilities_test.cpp
    volume/volume_meter_test.cpp
    control/copy_now_test.cpp
    copy/copy_job_test.cpp
    corosync/corosync_library_test.cpp
    host/child_process_test.cpp host/service_account_test.cpp daemon/control_call_test.cpp daemon/startup_wait_test.cpp
    device/block_device_test.cpp device/io_error_test.cpp device/volume_test.cpp
    ${threaded_engine}
    log/beat_log_test.cpp
    net/datagram_inbox_test.cpp net/netlink_thread_test.cpp sensor/host_reader_test.cpp
    quorum/heuristics_test.cpp
    volume/device_identity_test.cpp quorum/volume/disk_thread_test.cpp
    quorum/volume/volume_guard_test.cpp
    quorum/vote/process_watch_test.cpp
    diskhbd/control_protocol_test.cpp
    sites/copy_network_test.cpp sites/copy_runner_test.cpp
    sites/copy_service_test.cpp
    ring/tunnel_test.cpp
    status/event_hook_test.cpp status/record_store_test.cpp)
add_executable(unit_tests ${threaded})
add_executable(single_threaded_tests ${single_threaded})
# Folders that use the same templates are compiled as one. So each source has a namespace of its own.
set(library_folders base channel copy device format log support)
set(command_folders drill history setup status text volume)
foreach(source ${single_threaded})
    string(REPLACE / ";" parts ${source})
    list(GET parts 0 group)
    if(group IN_LIST library_folders)
        set(group library)
    elseif(group IN_LIST command_folders)
        set(group command)
    elseif(NOT group STREQUAL quorum AND NOT group STREQUAL engine)
        set(group others)
    endif()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
endforeach()
set_source_files_properties(${threaded} PROPERTIES UNITY_GROUP others)
set_source_files_properties(${threaded_engine} PROPERTIES UNITY_GROUP engine)
# -Og compiles gtest's macros fastest.
add_headers(diskhb_test_headers ${plugin_headers} <gmock/gmock.h>)
target_link_libraries(diskhb_test_headers PRIVATE GTest::gmock)
target_compile_options(diskhb_test_headers PRIVATE -Og)
foreach(program unit_tests single_threaded_tests)
    target_link_libraries(${program} PRIVATE diskhb_test_support diskhbd_parts diskhb_quorumd diskhb_setup
        GTest::gtest GTest::gmock GTest::gtest_main)
    set_target_properties(${program} PROPERTIES UNITY_BUILD_MODE GROUP)
    use_headers(diskhb_test_headers ${program})
    target_compile_options(${program} PRIVATE -Og)
endforeach()
# The timeout is for hanging tests: the longest takes 20 s with ThreadSanitizer on a busy machine.
set(properties ENVIRONMENT ${DISKHB_TEST_ENVIRONMENT} TIMEOUT 180)
add_cases(unit_tests unit ${properties})
if(DISKHB_SANITIZE)
    # In one process: with a sanitizer, its start and end take longer than most tests.
    add_test(NAME single_threaded_tests COMMAND single_threaded_tests --gtest_brief=1)
    set_tests_properties(single_threaded_tests PROPERTIES ${DISKHB_COMPUTES} LABELS unit
        ENVIRONMENT ${DISKHB_TEST_ENVIRONMENT} TIMEOUT 1800 COST 100)
else()
    add_cases(single_threaded_tests unit ${properties})
endif()

# A separate program, since a process that has read a key can no longer be traced or dumped.
add_executable(seal_tests device/key_file_test.cpp engine/node_seal_test.cpp
    engine/receiver_seal_test.cpp format/seal_test.cpp log/peer_reader_seal_test.cpp
    quorum/lease/lease_seal_test.cpp)
target_link_libraries(seal_tests PRIVATE diskhb_test_support diskhb_quorumd
    GTest::gtest GTest::gmock GTest::gtest_main)
use_headers(diskhb_test_headers seal_tests)
target_compile_options(seal_tests PRIVATE -Og)
add_cases(seal_tests unit ${properties})

# It links the library as the program of a user does, and stands in for functions that sanitizers replace as well.
if(NOT DISKHB_SANITIZE)
    add_executable(clock_step_tests base/clock_step_test.cpp)
    target_link_libraries(clock_step_tests PRIVATE diskhb::diskhb GTest::gtest_main)
    add_cases(clock_step_tests unit TIMEOUT 180)
endif()

# A separate program, since it replaces operator new, which sanitizers do as well.
if(NOT DISKHB_SANITIZE)
    add_executable(allocation_tests engine/no_allocation.cpp engine/counting_allocator.cpp)
    target_include_directories(allocation_tests PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(allocation_tests PRIVATE diskhb_internal GTest::gtest_main)
    add_cases(allocation_tests unit TIMEOUT 180)
endif()
