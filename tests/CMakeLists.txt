# SPDX-License-Identifier: BSD-3-Clause
find_package(GTest REQUIRED)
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

# A test that begins with this is skipped if the host lacks what tests_need() has named last.
set(DISKHB_IF_POSSIBLE ${CMAKE_CURRENT_SOURCE_DIR}/support/if-possible)
set(DISKHB_CLUSTER "/dev/net/tun corosync ip nft")
# tests_need(WORDS TEST...): support/host.sh explains the words.
function(tests_need words)
    set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT "DISKHB_NEEDS=${words}")
endfunction()
# quick_tests(TEST...): tests/run has these, beside the unit tests.
function(quick_tests)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS quick)
    set_property(DIRECTORY APPEND PROPERTY DISKHB_QUICK_TESTS ${ARGN})
endfunction()
# slow_tests(PART TEST...): CI has these if .ci/select names that part.
function(slow_tests part)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS slow slow_${part})
endfunction()
# name_test(VARIABLE SCRIPT [WORD...]): the name that gives the test's file (README.md), with the words as its variant.
function(name_test variable script)
    get_filename_component(path ${script} ABSOLUTE)
    file(RELATIVE_PATH name ${PROJECT_SOURCE_DIR}/tests ${path})
    string(REPLACE /test_ / name ${name})
    string(REPLACE .py "" name ${name})
    string(REPLACE / . name ${name})
    string(JOIN _ variant ${ARGN})
    string(REPLACE -- "" variant "${variant}")
    string(JOIN . name ${name} ${variant})
    set(${variable} ${name} PARENT_SCOPE)
endfunction()
# add_cases(PROGRAM LABELS [PROPERTY VALUE]...): each case of a GoogleTest program becomes a test.
function(add_cases program labels)
    string(JOIN "\" \"" properties LABELS "${labels}" ${DISKHB_COMPUTES} ${ARGN})
    set(script ${CMAKE_CURRENT_BINARY_DIR}/${program}_cases.cmake)
    file(GENERATE OUTPUT ${script} CONTENT "execute_process(COMMAND [=[${PROJECT_SOURCE_DIR}/tests/support/list-cases]=]
    [=[$<TARGET_FILE:${program}>]=] [=[\"${properties}\"]=] OUTPUT_VARIABLE cases COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE \"\${cases}\")\n")
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${script})
endfunction()

foreach(part support unit sim sim/quorum model mutants fuzz admin guests lab bench)
    add_subdirectory(${part})
endforeach()
if(NOT DISKHB_SANITIZE)
    add_subdirectory(style)
endif()

# add_script_test(LABELS TIMEOUT_S SCRIPT [ARGUMENT...])
function(add_script_test labels timeout_s script)
    name_test(name ${script} ${ARGN})
    add_test(NAME ${name} COMMAND ${DISKHB_IF_POSSIBLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout_s} ${DISKHB_COMPUTES}
        SKIP_RETURN_CODE 77 ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()
add_script_test(style 300 style/check)
add_script_test(style 300 style/format)
add_script_test(style 120 style/planted)
add_script_test(style 3600 style/lint --sizes)
add_script_test(lint 3600 style/lint)
add_script_test(lint 300 style/planted_lint)
set_tests_properties(style.lint.sizes style.lint PROPERTIES ${DISKHB_COMPUTES_ON_ALL})
add_script_test(runner 300 runner/test_runner.py Rules)
add_script_test(runner 600 runner/test_full.py)
add_script_test(runner 120 runner/test_selection.py)
add_script_test(runner 120 runner/test_host)
add_script_test(runner 120 runner/test_demo_programs)
add_script_test(lab 300 runner/test_runner.py Planted)
add_script_test(admin 60 releases/compare interface)
add_script_test(admin 180 releases/compare alone)
add_script_test(admin 180 releases/compare stored)
set_tests_properties(runner.runner.Planted PROPERTIES ${DISKHB_WAITS})
tests_need(shellcheck style.check)
tests_need("shellcheck clang-format-22" style.planted)
tests_need(git runner.full)
tests_need("git dpkg-deb" runner.demo_programs)
tests_need(clang-format-22 style.format)
tests_need("root ${DISKHB_CLUSTER}" runner.runner.Planted releases.compare.alone releases.compare.stored)
tests_need("root /dev/net/tun dpkg-deb apt-get" runner.host)
quick_tests(style.check style.format releases.compare.interface releases.compare.alone releases.compare.stored)
set_property(TEST style.planted runner.runner.Rules runner.full runner.host runner.selection runner.runner.Planted
    runner.demo_programs APPEND PROPERTY LABELS harness)
slow_tests(law runner.selection)

# What tests/run builds without --full.
collect_property(bench BUILDSYSTEM_TARGETS later)
list(APPEND later ${DISKHB_FULL_ONLY_PROGRAMS})
collect_property(${PROJECT_SOURCE_DIR} BUILDSYSTEM_TARGETS targets)
add_custom_target(quick)
foreach(target ${targets})
    get_target_property(is_excluded ${target} EXCLUDE_FROM_ALL)
    if(NOT is_excluded AND NOT target IN_LIST later AND NOT target IN_LIST DISKHB_SLOW_PROGRAMS)
        add_dependencies(quick ${target})
    endif()
endforeach()
# What CI builds for its slow tests.
add_custom_target(slow)
add_dependencies(slow quick ${DISKHB_SLOW_PROGRAMS})

# Without a preset, the build and CTest have only what tests/run has.
set(ignored)
if(NOT DISKHB_ALL_TESTS)
    set_target_properties(${later} ${DISKHB_SLOW_PROGRAMS} PROPERTIES EXCLUDE_FROM_ALL ON)
    collect_property(${CMAKE_CURRENT_SOURCE_DIR} TESTS ignored)
    collect_property(${CMAKE_CURRENT_SOURCE_DIR} DISKHB_QUICK_TESTS quick)
    list(REMOVE_ITEM ignored ${quick} single_threaded_tests)
endif()
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/CTestCustom.cmake CONTENT "set(CTEST_CUSTOM_TESTS_IGNORE @ignored@)\n")
