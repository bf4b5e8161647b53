# SPDX-License-Identifier: BSD-3-Clause
# Tests of what an administrator uses: units, agents, packages, examples. Each test is a program
# that can run on its own.

# add_admin_test(PROGRAM TIMEOUT_S [ARGUMENT]): the argument becomes part of the name.
function(add_admin_test program timeout_s)
    name_test(name ${program} ${ARGN})
    add_test(NAME ${name} COMMAND ${DISKHB_IF_POSSIBLE} ${CMAKE_CURRENT_SOURCE_DIR}/${program} ${ARGN})
    set_tests_properties(${name} PROPERTIES
        LABELS admin
        ${DISKHB_COMPUTES}
        SKIP_RETURN_CODE 77
        TIMEOUT ${timeout_s}
        ENVIRONMENT "DISKHB_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
    tests_need("root ${DISKHB_CLUSTER}" ${name})
endfunction()

add_admin_test(units 60)
add_admin_test(udev 1200)
add_admin_test(rootless 120)
add_admin_test(watchdog 180)
add_admin_test(agents 300)
add_admin_test(documents 60)
add_admin_test(advice_list 60)
add_admin_test(tools 120)
add_admin_test(cluster_status 60)
add_admin_test(setup 300)
add_admin_test(setup_files 600 Shapes)
add_admin_test(setup_files 900 Apply)
add_admin_test(journal 120)
add_admin_test(routes 60)
add_admin_test(accidents 180)
add_admin_test(inputs 300)
add_admin_test(seal 300)
add_admin_test(alerts 120)
add_admin_test(rpm 180)
add_admin_test(examples 1200)
add_admin_test(packages 1200)
add_admin_test(library 1200)
add_admin_test(from_clone 3600)
add_admin_test(machines 1500)
add_admin_test(first_setup 1500 pcs)
add_admin_test(first_setup 1500 crm)
add_admin_test(attributes 1800)
add_admin_test(degraded_results 1800)
add_admin_test(upgrade 2400 close)
add_admin_test(upgrade 2400 relay)
add_admin_test(corosync_crash 1800)
add_admin_test(advice 3000 networkd)
add_admin_test(advice 3000 network-manager)
add_admin_test(hands_off 2400 networkd)
add_admin_test(hands_off 2400 network-manager)
add_admin_test(sbd_pair 1800)
add_admin_test(life 3000 ring)
add_admin_test(life 3000 tie-breaker)

# Expects that no ping over a loop device is lost, which does not hold on a busy machine.
set_tests_properties(admin.rootless PROPERTIES RUN_SERIAL ON)
set(daemons admin.watchdog admin.journal admin.accidents admin.inputs admin.seal)
set_tests_properties(admin.setup_files.Apply PROPERTIES ${DISKHB_WAITS})
set_tests_properties(${daemons} PROPERTIES ${DISKHB_WAITS} RESOURCE_LOCK admin_waits)
# Clusters in containers.
set(clusters admin.from_clone admin.machines admin.first_setup.pcs admin.first_setup.crm
    admin.life.ring admin.life.tie-breaker admin.attributes admin.degraded_results admin.upgrade.close
    admin.upgrade.relay admin.corosync_crash admin.advice.networkd admin.advice.network-manager admin.sbd_pair
    admin.hands_off.networkd admin.hands_off.network-manager)
set_tests_properties(${clusters} PROPERTIES ${DISKHB_PACEMAKER})
# These depend on time, so they run with the cluster tests, not beside tests that compute.
set_property(TEST admin.rootless admin.setup_files.Apply ${daemons} ${clusters} APPEND PROPERTY LABELS timed)

tests_need("" admin.advice_list admin.documents admin.tools admin.cluster_status)
tests_need(systemd-analyze admin.units)
tests_need(promtool admin.alerts)
tests_need("namespaces ip nft" admin.routes)

# CI has all that neither build packages nor need a Debian root.
quick_tests(admin.units admin.advice_list admin.documents admin.tools admin.cluster_status admin.routes admin.alerts)
slow_tests(tools admin.agents admin.setup admin.setup_files.Shapes admin.setup_files.Apply)
foreach(part ring quorum tools)
    slow_tests(${part} admin.rootless ${daemons})
endforeach()
