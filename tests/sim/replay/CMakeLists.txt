# SPDX-License-Identifier: BSD-3-Clause
# Replays the decisions that a diskhbd has saved: diskhb_replay for one file, replay_tests for those in stored/.
add_library(diskhb_replaying STATIC decision_file.cpp replay.cpp)
target_include_directories(diskhb_replaying PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(diskhb_replaying PUBLIC diskhb_traffic)

add_executable(diskhb_replay main.cpp)
target_link_libraries(diskhb_replay PRIVATE diskhb_replaying CLI11::CLI11)
optimize_less(-O1 diskhb_replaying diskhb_replay)
use_headers(diskhb_plugin_headers diskhb_replaying diskhb_replay)

add_executable(replay_tests replay_test.cpp store_test.cpp ../paths/path_world.cpp)
target_link_libraries(replay_tests PRIVATE diskhb_replaying diskhb_test_support GTest::gmock GTest::gtest_main)
use_headers(diskhb_test_headers replay_tests)
target_compile_options(replay_tests PRIVATE -Og)
add_test(NAME replay_tests COMMAND replay_tests --gtest_brief=1)
set_tests_properties(replay_tests PROPERTIES ${DISKHB_COMPUTES} LABELS sim TIMEOUT 600)
quick_tests(replay_tests)
