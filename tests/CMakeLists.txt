# SPDX-License-Identifier: BSD-3-Clause
find_package(GTest REQUIRED)
include(GoogleTest)
# Read by test programs that are built with ThreadSanitizer; the others ignore it.
set(DISKHB_TEST_ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp")
# tests/run gives CTest 13 shares per processor, and each test takes some (PROCESSORS). Tests with a
# higher COST start first.
# A test that keeps a processor busy.
set(DISKHB_COMPUTES PROCESSORS 10)
# A test that keeps all processors busy.
cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
set(DISKHB_COMPUTES_ON_ALL PROCESSORS ${processors}0)
# A cluster with a light CPG stream. Its token takes all the processor time that it gets, but the test lasts
# equally long with less. These tests run first, together, so that they do not slow down the others.
set(DISKHB_STREAMS PROCESSORS 5 COST 3000)
# A cluster with Pacemaker, whose agents and tools need much processor time: one at a time.
set(DISKHB_PACEMAKER ${DISKHB_COMPUTES} COST 2000 RESOURCE_LOCK pacemaker)
# A test that mostly waits.
set(DISKHB_WAITS PROCESSORS 2 COST 1000)

foreach(part support unit sim sim/quorum model mutants fuzz admin guests lab bench)
    add_subdirectory(${part})
endforeach()

add_test(NAME style COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/style/check)
set_tests_properties(style PROPERTIES LABELS unit TIMEOUT 300 ${DISKHB_COMPUTES})
add_test(NAME style.call_depth COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/style/call_depth)
set_tests_properties(style.call_depth PROPERTIES LABELS admin TIMEOUT 120 ${DISKHB_COMPUTES}
    ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR}")
add_test(NAME style.planted COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/style/planted)
set_tests_properties(style.planted PROPERTIES LABELS admin TIMEOUT 120 ${DISKHB_COMPUTES})
add_test(NAME style.tidy COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/style/tidy)
set_tests_properties(style.tidy PROPERTIES LABELS admin TIMEOUT 1800 ${DISKHB_COMPUTES}
    ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR}")
