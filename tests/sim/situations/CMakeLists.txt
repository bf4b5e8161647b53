# SPDX-License-Identifier: BSD-3-Clause
# Simulates whole situations for tests/situations --simulate; see README.md.
add_library(situation_models STATIC kernel.cpp knet.cpp manager.cpp outsiders.cpp quorum.cpp totem.cpp wiring.cpp)
target_link_libraries(situation_models PUBLIC diskhb_net)
use_headers(diskhb_library_headers situation_models)

add_library(situation_world STATIC attributes_unit.cpp daemon.cpp daemon_traffic.cpp set_up.cpp world.cpp)
target_link_libraries(situation_world PUBLIC situation_models diskhb_pacemaker diskhb_traffic)

add_library(situation_protocol STATIC protocol.cpp)
target_link_libraries(situation_protocol PUBLIC situation_world)
add_executable(situation_sim main.cpp)
target_link_libraries(situation_sim PRIVATE situation_protocol CLI11::CLI11)
optimize_less(-O1 situation_world)
optimize_less(-Og situation_protocol situation_sim)
use_headers(diskhb_plugin_headers situation_world situation_protocol)

add_executable(situation_tests situation_test.cpp)
target_link_libraries(situation_tests PRIVATE situation_protocol GTest::gtest_main)
optimize_less(-Og situation_tests)
add_test(NAME situation_tests COMMAND situation_tests --gtest_brief=1)
set_tests_properties(situation_tests PROPERTIES ${DISKHB_COMPUTES} LABELS sim TIMEOUT 600)
quick_tests(situation_tests)

add_test(NAME situations.simulate
    COMMAND ${PROJECT_SOURCE_DIR}/tests/situations --simulate --fixed --seed 1 --count 1000 --jobs 1)
set_tests_properties(situations.simulate PROPERTIES ${DISKHB_COMPUTES} TIMEOUT 900 COST 100
    ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
quick_tests(situations.simulate)

add_test(NAME situations.flapping COMMAND ${PROJECT_SOURCE_DIR}/tests/lab/run situations/test_flapping.py)
set_tests_properties(situations.flapping PROPERTIES ${DISKHB_COMPUTES} TIMEOUT 600 LABELS sim
    ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
quick_tests(situations.flapping)

add_subdirectory(truth)
