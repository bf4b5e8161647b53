# SPDX-License-Identifier: BSD-3-Clause
# The finder of episodes, on the sensors and policies of the simulated hosts in ../paths.
add_executable(episodes_sim episode_world.cpp episodes_test.cpp
    ../paths/host_world.cpp ../paths/path_world.cpp ../paths/service_world.cpp)
use_headers(diskhb_test_headers episodes_sim)
target_compile_options(episodes_sim PRIVATE -Og)
target_link_libraries(episodes_sim PRIVATE diskhb_paths diskhb_test_support GTest::gmock GTest::gtest_main)
add_test(NAME episodes_sim COMMAND episodes_sim --gtest_brief=1)
set_tests_properties(episodes_sim PROPERTIES ${DISKHB_COMPUTES} LABELS sim TIMEOUT 600)
quick_tests(episodes_sim)
