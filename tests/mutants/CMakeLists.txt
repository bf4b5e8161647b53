# SPDX-License-Identifier: BSD-3-Clause
# Removes one safety rule at a time from the code; a test must detect each removal (README.md).
add_test(NAME mutants.apply
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --build ${PROJECT_BINARY_DIR} --check)
set_tests_properties(mutants.apply PROPERTIES LABELS mutants TIMEOUT 60)
quick_tests(mutants.apply)
# Each mutant is a test. CTest asks for the list at each start, so it is never out of date.
if(DISKHB_ALL_TESTS AND NOT DISKHB_SANITIZE)
    set(script ${CMAKE_CURRENT_BINARY_DIR}/cases.cmake)
    file(GENERATE OUTPUT ${script} CONTENT "execute_process(COMMAND [=[${CMAKE_CURRENT_SOURCE_DIR}/run]=]
    --build [=[${PROJECT_BINARY_DIR}]=] --ctest OUTPUT_VARIABLE cases COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE \"\${cases}\")\n")
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${script})
endif()
