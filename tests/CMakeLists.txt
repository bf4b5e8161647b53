# SPDX-License-Identifier: BSD-3-Clause
find_package(GTest REQUIRED)
include(GoogleTest)
# Read by test programs that are built with ThreadSanitizer; the others ignore it.
set(DISKHB_TEST_ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp")
# A processor has 10 shares, and each test takes some (PROCESSORS). Tests that depend on time get only
# as many shares as runner/capacity.py measures. Tests with a higher COST start first.
# A test that keeps a processor busy.
set(DISKHB_COMPUTES PROCESSORS 10)
# A test that keeps all processors busy.
cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
set(DISKHB_COMPUTES_ON_ALL PROCESSORS ${processors}0)
# A cluster under load.
set(DISKHB_LOADED PROCESSORS 10 COST 3000)
# A cluster with a light CPG stream. Its token takes all the processor time that it gets, but the test lasts
# equally long with less.
set(DISKHB_STREAMS PROCESSORS 7 COST 2000)
# A cluster with Pacemaker, whose agents and tools need much processor time: one at a time.
set(DISKHB_PACEMAKER PROCESSORS 15 COST 4000 RESOURCE_LOCK pacemaker)
# A test that mostly waits.
set(DISKHB_WAITS PROCESSORS 4 COST 1000)

foreach(part support unit sim sim/quorum model mutants fuzz admin guests lab bench)
    add_subdirectory(${part})
endforeach()

# add_script_test(NAME LABELS TIMEOUT_S SCRIPT [ARGUMENT...])
function(add_script_test name labels timeout_s script)
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout_s} ${DISKHB_COMPUTES}
        SKIP_RETURN_CODE 77 ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()
add_script_test(style "style;quick" 300 style/check)
add_script_test(style.format "style;quick" 300 style/format)
add_script_test(style.planted "style;quick" 120 style/planted)
add_script_test(style.sizes style 3600 style/lint --sizes)
add_script_test(lint lint 3600 style/lint)
add_script_test(lint.planted lint 300 style/planted_lint)
set_tests_properties(style.sizes lint PROPERTIES ${DISKHB_COMPUTES_ON_ALL})
add_script_test(runner "runner;quick" 300 runner/test_runner.py Rules)
add_script_test(runner.planted_vote "lab;quick" 300 runner/test_runner.py Planted)
add_script_test(releases.interface "admin;quick" 60 releases/compare interface)
add_script_test(releases.alone "admin;quick" 180 releases/compare alone)
add_script_test(releases.cluster "lab;quick" 900 lab/run ../releases/compare cluster)
set_tests_properties(runner.planted_vote releases.cluster PROPERTIES ${DISKHB_WAITS})

# Sets `result` to the targets that a folder and its subfolders build by default.
function(targets_of folder result)
    get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
    set(found)
    foreach(target ${targets})
        get_target_property(is_excluded ${target} EXCLUDE_FROM_ALL)
        if(NOT is_excluded)
            list(APPEND found ${target})
        endif()
    endforeach()
    get_property(subfolders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
    foreach(subfolder ${subfolders})
        targets_of(${subfolder} more)
        list(APPEND found ${more})
    endforeach()
    set(${result} ${found} PARENT_SCOPE)
endfunction()

# What tests/run builds without --full.
targets_of(${PROJECT_SOURCE_DIR} needed)
targets_of(bench of_bench)
list(REMOVE_ITEM needed ${of_bench} ${DISKHB_FULL_ONLY_PROGRAMS})
add_custom_target(quick)
add_dependencies(quick ${needed})
