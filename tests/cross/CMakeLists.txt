# SPDX-License-Identifier: BSD-3-Clause
# What `run` builds for other architectures, instead of all tests.
find_package(GTest REQUIRED)
add_subdirectory(../support support)
set(sources
    format/batch_test.cpp format/envelope_test.cpp format/error_test.cpp format/features_test.cpp
    format/format_decoder_test.cpp format/format_golden_test.cpp format/frame_test.cpp
    format/geometry_test.cpp format/quorum_block_test.cpp format/slot_map_test.cpp
    format/superblock_test.cpp format/table_block_test.cpp log/age_bound_test.cpp
    log/beat_log_test.cpp log/clock_watch_test.cpp log/liveness_test.cpp
    log/peer_reader_copy_test.cpp log/peer_reader_limits_test.cpp log/peer_reader_test.cpp
    log/send_log_test.cpp engine/datagram_set_test.cpp engine/echo_deadline_test.cpp
    engine/engine_doc_test.cpp engine/flush_policy_test.cpp engine/flusher_proof_test.cpp
    engine/flusher_test.cpp engine/poll_budget_test.cpp engine/loop_test.cpp
    engine/message_service_test.cpp engine/message_window_test.cpp engine/node_sites_test.cpp
    engine/poll_policy_test.cpp engine/receive_queue_test.cpp
    engine/receiver_test.cpp engine/ring_engine_test.cpp engine/send_queue_test.cpp
    engine/slot_watch_test.cpp engine/statistics_test.cpp device/volume_test.cpp
    device/volume_upgrade_test.cpp)
list(TRANSFORM sources PREPEND ../unit/)
add_executable(portable_tests plain_mutexes.cpp ${sources})
set_target_properties(portable_tests PROPERTIES UNITY_BUILD OFF)
target_link_libraries(portable_tests PRIVATE diskhb_test_support GTest::gmock GTest::gtest_main)
target_precompile_headers(portable_tests PRIVATE ${library_headers} <gmock/gmock.h>)

add_executable(exchange exchange.cpp plain_mutexes.cpp)
target_link_libraries(exchange PRIVATE diskhb diskhb_internal)
