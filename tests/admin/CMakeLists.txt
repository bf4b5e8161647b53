# SPDX-License-Identifier: BSD-3-Clause
# Tests of what an administrator uses: units, agents, packages, examples. Each test is a program
# that can run on its own.

# add_admin_test(NAME TIMEOUT_S [ARGUMENT...])
function(add_admin_test name timeout_s)
    add_test(NAME admin.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name} ${ARGN})
    set_tests_properties(admin.${name} PROPERTIES
        LABELS admin
        ${DISKHB_COMPUTES}
        SKIP_RETURN_CODE 77
        TIMEOUT ${timeout_s}
        ENVIRONMENT "DISKHB_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()

add_admin_test(units 60)
add_admin_test(udev 1200)
add_admin_test(rootless 120)
add_admin_test(watchdog 180)
add_admin_test(agents 300)
add_admin_test(documents 60)
add_admin_test(tools 120)
add_admin_test(cluster_status 60)
add_admin_test(setup 300)
add_admin_test(setup_files 600)
add_admin_test(journal 120)
add_admin_test(routes 60)
add_admin_test(accidents 180)
add_admin_test(alerts 120)
add_admin_test(rpm 180)
add_admin_test(examples 1200)
add_admin_test(packages 1200)
add_admin_test(machines 1500)
# admin.machines requires that Corosync does not lose the ring while diskhbd restarts: tests that
# run at the same time could delay the restart.
set_tests_properties(admin.machines PROPERTIES RUN_SERIAL ON)

foreach(shell pcs crm)
    add_test(NAME admin.first_setup_${shell} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/first_setup ${shell})
    set_tests_properties(admin.first_setup_${shell} PROPERTIES
        LABELS admin
        ${DISKHB_COMPUTES}
        SKIP_RETURN_CODE 77
        TIMEOUT 1500
        ENVIRONMENT "DISKHB_BUILD=${CMAKE_BINARY_DIR}")
endforeach()
