# SPDX-License-Identifier: BSD-3-Clause
find_package(GTest REQUIRED)
include(GoogleTest)
# Read by test programs that are built with ThreadSanitizer; the others ignore it.
set(DISKHB_TEST_ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp")
# tests/run lets CTest use twice the number of processors. A test that computes counts as two of
# them; one that mostly waits, such as many of those with a cluster, counts as one.
set(DISKHB_COMPUTES PROCESSORS 2)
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
