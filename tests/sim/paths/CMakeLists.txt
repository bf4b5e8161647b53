# SPDX-License-Identifier: BSD-3-Clause
# Simulates the choice between network and ring: path_policy on all nodes, the judges, and the copies.
add_executable(paths_sim arrival_test.cpp blame_test.cpp closing_test.cpp copies_test.cpp graphs_test.cpp hearing_test.cpp
    hosts_test.cpp likeness_test.cpp mark_test.cpp network_test.cpp probes_test.cpp relay_test.cpp rules_test.cpp host_world.cpp path_world.cpp service_world.cpp)
use_headers(diskhb_sim_headers paths_sim)
target_link_libraries(paths_sim PRIVATE diskhb_paths diskhb_test_support GTest::gtest_main)
add_test(NAME paths_sim COMMAND paths_sim --gtest_brief=1)
set_tests_properties(paths_sim PROPERTIES ${DISKHB_COMPUTES} LABELS sim TIMEOUT 1800 COST 100)
quick_tests(paths_sim)
