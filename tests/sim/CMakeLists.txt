# SPDX-License-Identifier: BSD-3-Clause
# Simulates many nodes in one process, in virtual time, on volumes with faults: diskhb_sim for
# manual runs, sim_tests for CTest. The environment variable DISKHB_SIM_SEEDS sets the number of
# seeds per test. The defaults, without and with DISKHB_SOAK, are in the tests: see seeds.hpp.
add_library(diskhb_simulation STATIC oracle.cpp write_judge.cpp clock_witness.cpp virtual_node.cpp foreign_volume.cpp
    simulation.cpp simulation_faults.cpp simulation_plan.cpp simulation_outcome.cpp copier.cpp two_sites.cpp
    sites_simulation.cpp channel_end.cpp channel_world.cpp
    channel_simulation.cpp)
each_by_itself(channel_simulation.cpp channel_world.cpp simulation_plan.cpp
    sites_simulation.cpp two_sites.cpp)
target_include_directories(diskhb_simulation PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(diskhb_simulation PUBLIC diskhb_test_support GTest::gtest)

add_executable(diskhb_sim main.cpp)
target_link_libraries(diskhb_sim PRIVATE diskhb_simulation CLI11::CLI11)

add_executable(sim_tests sim_test.cpp sites_test.cpp channel_test.cpp)
each_by_itself(sites_test.cpp channel_test.cpp)
target_link_libraries(sim_tests PRIVATE diskhb_simulation GTest::gtest_main)
if(DISKHB_ALL_TESTS)
    add_cases(sim_tests "sim;slow;slow_engine" TIMEOUT 900)
endif()
# The pinned seeds, and the first few of the others.
foreach(shard 0 1)
    add_test(NAME sim_tests.share_${shard} COMMAND sim_tests --gtest_brief=1)
    set_tests_properties(sim_tests.share_${shard} PROPERTIES ${DISKHB_COMPUTES} TIMEOUT 900 COST 100
        ENVIRONMENT "DISKHB_SIM_SEEDS=8;GTEST_TOTAL_SHARDS=2;GTEST_SHARD_INDEX=${shard}")
    quick_tests(sim_tests.share_${shard})
endforeach()

add_headers(diskhb_sim_headers ${library_headers} <gtest/gtest.h>)
target_link_libraries(diskhb_sim_headers PRIVATE GTest::gtest)
use_headers(diskhb_sim_headers diskhb_simulation diskhb_sim sim_tests)

add_subdirectory(episodes)
add_subdirectory(paths)
add_subdirectory(replay)
add_subdirectory(situations)
