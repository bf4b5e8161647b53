# SPDX-License-Identifier: BSD-3-Clause
# Removes one safety rule at a time from the code; a test must detect each removal (README.md).
add_test(NAME mutants.apply
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --build ${PROJECT_BINARY_DIR} --check)
set_tests_properties(mutants.apply PROPERTIES LABELS mutants TIMEOUT 60)
quick_tests(mutants.apply)
# Tries three of these mutants, different ones each day; with DISKHB_SOAK, all.
if(NOT DISKHB_SANITIZE)
    add_test(NAME mutants.found
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --build ${PROJECT_BINARY_DIR} --rotate 3)
    set_tests_properties(mutants.found PROPERTIES LABELS mutants ${DISKHB_COMPUTES} TIMEOUT 7200)
endif()
