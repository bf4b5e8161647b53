# SPDX-License-Identifier: BSD-3-Clause
# Tests with real Corosync clusters in namespaces (README.md). Most need root.
set(plugin ${PROJECT_SOURCE_DIR}/plugin)
add_executable(cpg_stream programs/cpg_stream.cpp programs/stream_message.cpp ${plugin}/drill/watch/stream_record.cpp)
target_include_directories(cpg_stream PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(cpg_stream PRIVATE diskhb_internal PkgConfig::cpg PkgConfig::quorum
    PkgConfig::corosync_common PkgConfig::isal CLI11::CLI11 nlohmann_json::nlohmann_json)
use_headers(diskhb_plugin_headers cpg_stream)

add_executable(quorum_watch programs/quorum_watch.cpp)
target_link_libraries(quorum_watch PRIVATE diskhb_flags PkgConfig::quorum PkgConfig::votequorum
    nlohmann_json::nlohmann_json Threads::Threads)

add_executable(cpg_stream_tests programs/stream_message_test.cpp programs/stream_message.cpp)
target_link_libraries(cpg_stream_tests PRIVATE diskhb_flags PkgConfig::isal GTest::gtest_main)
add_cases(cpg_stream_tests unit)

# always_yes: a quorum device that always votes yes, to prove that the split tests can fail.
# vote_probe: lets a test control the part of diskhb-quorumd that talks to Corosync.
add_executable(always_yes programs/always_yes.cpp)
target_link_libraries(always_yes PRIVATE diskhb_corosync)
add_executable(vote_probe programs/vote_probe.cpp)
target_link_libraries(vote_probe PRIVATE diskhb_quorum CLI11::CLI11)

# Reads the nodelist while one request after another is turned down.
add_executable(cmap_probe programs/cmap_probe.cpp)
target_link_libraries(cmap_probe PRIVATE diskhb_corosync nlohmann_json::nlohmann_json)

# Builds the daemons as if they were the next version: a second build of features.cpp reports an
# additional feature. The linker gets this object file before the library, so it does not take the
# original one from the library.
add_library(test_feature OBJECT ${PROJECT_SOURCE_DIR}/diskhb/format/features.cpp)
target_compile_definitions(test_feature PRIVATE DISKHB_TEST_FEATURE)
target_link_libraries(test_feature PRIVATE diskhb_internal)
foreach(program diskhbd/diskhbd quorum/diskhb-quorumd)
    get_filename_component(room ${program} DIRECTORY)
    get_filename_component(name ${program} NAME)
    set(target ${name}_with_test_feature)
    add_executable(${target} ${plugin}/${room}/main.cpp $<TARGET_OBJECTS:test_feature>)
    set_target_properties(${target} PROPERTIES
        OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test_feature/bin)
endforeach()
target_link_libraries(diskhbd_with_test_feature PRIVATE diskhbd_parts)
target_link_libraries(diskhb-quorumd_with_test_feature PRIVATE diskhb_quorum)

# A test program that is one end of a channel.
add_executable(channel_stream programs/channel_stream.cpp)
target_link_libraries(channel_stream PRIVATE diskhb diskhb_flags CLI11::CLI11
    nlohmann_json::nlohmann_json)

# A test program that stops a node or a copy while its volume hangs.
add_executable(stop_program programs/stop_program.cpp)
target_link_libraries(stop_program PRIVATE diskhb_internal)

# Preloaded into a daemon, this stands in for the kernel of a half-broken host.
add_library(host_faults MODULE programs/host_faults.cpp)
target_link_libraries(host_faults PRIVATE ${CMAKE_DL_LIBS})

optimize_less(-O1 channel_stream)
use_headers(diskhb_plugin_headers always_yes channel_stream cmap_probe quorum_watch stop_program vote_probe
    diskhbd_with_test_feature diskhb-quorumd_with_test_feature)

set_source_files_properties(programs/stream_message.cpp PROPERTIES COMPILE_OPTIONS -O2
    SKIP_PRECOMPILE_HEADERS ON)  # touches each byte
optimize_less(-Og always_yes cmap_probe cpg_stream quorum_watch stop_program vote_probe
    diskhbd_with_test_feature diskhb-quorumd_with_test_feature)

set(DISKHB_SLOW_PROGRAMS channel_stream cmap_probe PARENT_SCOPE)
# No test of CI needs these programs, so only --full builds them.
set(DISKHB_FULL_ONLY_PROGRAMS always_yes host_faults vote_probe stop_program test_feature diskhbd_with_test_feature
    diskhb-quorumd_with_test_feature PARENT_SCOPE)

# The kinds of tests, besides those of tests/CMakeLists.txt. Two sites have more processes than one.
set(DISKHB_ALONE RUN_SERIAL ON)
set(DISKHB_SITES ${DISKHB_LOADED} RESOURCE_LOCK two_sites)
# The longest of tests/run mostly waits. So it begins first, and the others run beside it.
set(DISKHB_LONGEST PROCESSORS 4 COST 5000)
# Other labs than the usual one, as options of `run`. The ids are not slot + 1; Corosync accepts 1084779009
# only with udpu, so without a ring.
set(with_ipv6 --ipv6)
set(with_three_ids --ids 7,100,65535)
set(with_four_ids --ids 7,100,3000,65535)
set(with_udpu_ids --ids 7,100,1084779009,4294967295)

# add_lab_test(KIND TIMEOUT_S SCRIPT [VARIANT...] [AS NAME] [OPTIONS WORD...] [WITH LAB] [IN RUN...] [NEEDS WORD...])
#   TIMEOUT_S  covers the long version (DISKHB_SOAK=1)
#   VARIANT    the arguments of one test, which become part of its name; `-` for none
#   OPTIONS    arguments before those, which do not; AS can name the test instead
#   WITH       one of the labs above, or `sealed`
#   IN         quick: tests/run. law, ring, quorum, tools: that part of CI (tests/runner/README.md). harness: shows
#              that the lab can see a fault. smoke: also on the other Debian suite. soak: only tests/run --soak
#   NEEDS      `root` or `namespaces`, and what the test needs besides a cluster. Pacemaker and sshd need root
function(add_lab_test kind timeout_s script)
    cmake_parse_arguments(the "" "AS;WITH" "OPTIONS;IN;NEEDS" ${ARGN})
    if(NOT DEFINED DISKHB_${kind})
        message(FATAL_ERROR "${script}: there is no kind ${kind}")
    endif()
    if(NOT DEFINED the_UNPARSED_ARGUMENTS)
        set(the_UNPARSED_ARGUMENTS -)
    endif()
    if(NOT the_NEEDS)
        set(the_NEEDS root)
    endif()
    list(INSERT the_NEEDS 1 ${DISKHB_CLUSTER})
    list(JOIN the_NEEDS " " needs)
    foreach(variant ${the_UNPARSED_ARGUMENTS})
        string(REPLACE " " ";" words ${variant})
        list(REMOVE_ITEM words -)
        name_test(name ${script} ${words} ${the_AS} ${the_WITH})
        add_test(NAME ${name} COMMAND ${DISKHB_IF_POSSIBLE} ${CMAKE_CURRENT_SOURCE_DIR}/run ${with_${the_WITH}}
            ${script} ${the_OPTIONS} ${words})
        set_tests_properties(${name} PROPERTIES LABELS lab ${DISKHB_${kind}} SKIP_RETURN_CODE 77 TIMEOUT ${timeout_s}
            ENVIRONMENT "DISKHB_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
        if("${the_WITH}" STREQUAL "sealed")
            set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT DISKHB_LAB_SEALED=1)
        endif()
        tests_need("${needs}" ${name})
        foreach(run ${the_IN})
            if(run STREQUAL "quick")
                quick_tests(${name})
            elseif(run IN_LIST parts_of_ci)
                slow_tests(${run} ${name})
            else()
                set_property(TEST ${name} APPEND PROPERTY LABELS ${run})
            endif()
        endforeach()
    endforeach()
endfunction()
set(parts_of_ci law ring quorum tools)

add_lab_test(WAITS 120 ring/test_cleanup.py IN harness)
add_lab_test(WAITS 200 ring/test_corosync_reload.py)
add_lab_test(ALONE 200 ring/test_cost.py)
add_lab_test(LOADED 900 ring/test_cuts.py "3 1000" IN ring smoke)
add_lab_test(ALONE 600 ring/test_cuts.py "2 1000" "5 200" IN soak)
add_lab_test(ALONE 900 ring/test_cuts.py "3 1000" WITH ipv6 IN soak)
add_lab_test(ALONE 900 ring/test_cuts.py "3 1000" WITH three_ids IN soak)
add_lab_test(STREAMS 1200 ring/test_cuts_in_a_row.py)
add_lab_test(STREAMS 400 ring/test_daemon_restart.py)
add_lab_test(LOADED 300 ring/test_demo.py)
add_lab_test(LOADED 600 ring/test_demo.py --two-sites IN quick NEEDS namespaces /dev/fuse nbdkit nbdfuse)
add_lab_test(ALONE 400 ring/test_flood.py)
add_lab_test(ALONE 400 ring/test_flood.py encrypted IN soak)
add_lab_test(WAITS 400 ring/test_forgotten_reload.py)
add_lab_test(WAITS 200 ring/test_format_1.py)
add_lab_test(ALONE 300 ring/test_full_queue.py)
add_lab_test(ALONE 300 ring/test_guest.py IN ring)
add_lab_test(STREAMS 300 ring/test_host_faults.py slewed_clock hung_driver)
add_lab_test(STREAMS 300 ring/test_node_death.py IN ring)
add_lab_test(STREAMS 600 ring/test_node_list.py)
add_lab_test(ALONE 300 ring/test_one_copy.py 4)
add_lab_test(ALONE 300 ring/test_one_copy.py 4 WITH ipv6)
add_lab_test(LOADED 300 ring/test_readme.py)
add_lab_test(WAITS 120 ring/test_refused_requests.py IN ring)
add_lab_test(WAITS 120 ring/test_rights.py IN ring)
add_lab_test(STREAMS 300 ring/test_ring_stall.py)
add_lab_test(WAITS 400 ring/test_spare.py "3 encrypted")
add_lab_test(ALONE 400 ring/test_spare.py "5 plain" IN soak)
add_lab_test(ALONE 600 ring/test_spare.py "8 encrypted" IN soak)
add_lab_test(ALONE 400 ring/test_spare.py "3 encrypted" WITH ipv6 IN soak)
add_lab_test(ALONE 300 ring/test_spin.py file loop)
add_lab_test(ALONE 300 ring/test_spin.py tmpfs "file control" IN soak)
add_lab_test(STREAMS 400 ring/test_split.py)
add_lab_test(ALONE 900 ring/test_upgrade.py feature IN soak)
add_lab_test(LOADED 3600 ring/test_upgrade.py release)
add_lab_test(STREAMS 400 ring/test_volume_faults.py)
add_lab_test(LOADED 400 ring/test_volume_replaced.py IN ring)
add_lab_test(STREAMS 240 ring/test_without_ring.py IN harness)
add_lab_test(WAITS 200 ring/test_without_uring.py)

add_lab_test(WAITS 400 paths/test_closing.py cable loss evidence IN ring)
add_lab_test(WAITS 400 paths/test_closing.py flap filter)
add_lab_test(STREAMS 400 paths/test_copies.py told slow-link IN ring)
add_lab_test(STREAMS 400 paths/test_copies.py blocked mtu ipv6)
add_lab_test(ALONE 400 paths/test_copies.py realtime)
add_lab_test(WAITS 400 paths/test_decisions.py closing IN ring)
add_lab_test(WAITS 400 paths/test_decisions.py relay level)
add_lab_test(WAITS 600 paths/test_episodes.py)
add_lab_test(STREAMS 400 paths/test_fail_safe.py kill stop volume flood join)
add_lab_test(STREAMS 400 paths/test_hosts.py hardened "hardened ipv6" plain "plain ipv6")
add_lab_test(WAITS 60 paths/test_judging.py IN harness)
add_lab_test(STREAMS 400 paths/test_missing_key.py IN law)
add_lab_test(ALONE 400 paths/test_mixed.py cut no-ring loss-10)
add_lab_test(ALONE 2100 paths/test_no_false_alarm.py)
add_lab_test(WAITS 300 paths/test_restraint.py restart only-ring firewall)
add_lab_test(WAITS 300 paths/test_rules.py no-ring loss-30)
add_lab_test(WAITS 300 paths/test_rules.py stutter large IN ring)
add_lab_test(WAITS 300 paths/test_rules.py cut loss-10 IN quick NEEDS namespaces)
add_lab_test(WAITS 300 paths/test_stuck_sync.py)
add_lab_test(WAITS 400 paths/test_arrival.py IN ring)

add_lab_test(STREAMS 300 traffic/peers/test_addresses.py carried found)
add_lab_test(STREAMS 1200 traffic/peers/test_cuts.py)
add_lab_test(STREAMS 600 traffic/peers/test_faults.py faults)
add_lab_test(STREAMS 300 traffic/peers/test_faults.py drill)
add_lab_test(STREAMS 300 traffic/peers/test_judgement.py frozen faulty)
add_lab_test(WAITS 300 traffic/peers/test_moved_node.py IN ring)
add_lab_test(STREAMS 300 traffic/peers/test_subnets.py carried guarded left-out)

add_lab_test(WAITS 400 traffic/routes/test_browsing.py IN quick NEEDS namespaces curl openssl)
add_lab_test(STREAMS 300 traffic/routes/test_cluster.py)
add_lab_test(ALONE 1200 traffic/routes/test_priority.py IN soak)
add_lab_test(LOADED 1800 traffic/routes/test_routes.py)
add_lab_test(ALONE 1800 traffic/routes/test_routes.py WITH three_ids IN soak)
add_lab_test(WAITS 300 traffic/routes/test_spare.py carrier router)

add_lab_test(STREAMS 600 traffic/relay/test_blows.py 1)
add_lab_test(LOADED 600 traffic/relay/test_cuts.py 2 3)
add_lab_test(LOADED 300 traffic/relay/test_cuts.py "2 hardened" "3 slow_third 1024" "3 slow_third")
add_lab_test(WAITS 400 traffic/relay/test_firewalls.py ufw ufw-route firewalld)
add_lab_test(WAITS 300 traffic/relay/test_guards.py firewall IN law)
add_lab_test(WAITS 300 traffic/relay/test_guards.py addresses restraint bridge withdrawn tentative)
add_lab_test(WAITS 300 traffic/relay/test_pasted.py)
add_lab_test(WAITS 300 traffic/relay/test_hosts.py networks closed-ports left-out "manager nm" "manager networkd")
add_lab_test(WAITS 300 traffic/relay/test_hosts.py second-nic IN law)

add_lab_test(STREAMS 900 quorum/test_change.py IN quorum)
add_lab_test(WAITS 300 quorum/test_change.py refusals IN quorum)
add_lab_test(STREAMS 900 quorum/test_change.py WITH udpu_ids IN soak)
add_lab_test(WAITS 300 quorum/test_corosync_crash.py IN law)
add_lab_test(WAITS 900 quorum/test_daemon.py IN quorum)
add_lab_test(WAITS 900 quorum/test_daemon.py at-once IN soak)
add_lab_test(WAITS 1200 quorum/test_freeze.py IN quorum)
add_lab_test(WAITS 300 quorum/test_half_broken.py volume_returns mismatch_is_kept member_cannot_write start_beside_lost_path
    failed_volume_is_replaced crash_without_a_volume restart_without_token settings_change_at_sync late_consensus
    crash_in_sync_phase slow_death IN quorum)
add_lab_test(WAITS 300 quorum/test_idle_wait.py)
add_lab_test(ALONE 3600 quorum/test_installed.py IN soak)
add_lab_test(STREAMS 600 quorum/test_installed.py AS succession OPTIONS --clusters 3 2-slow --set-ups last-man-standing
    --rows slow-stop pause-last override restart removed IN quorum)
add_lab_test(STREAMS 600 quorum/test_installed.py AS tie-breaker OPTIONS --clusters 4 --set-ups tie-breaker --rows death-hung
    halves rescue removed IN quorum)
add_lab_test(WAITS 600 quorum/test_installed.py AS pair OPTIONS --clusters pair --set-ups tie-breaker --rows halves IN quick
    NEEDS namespaces /dev/fuse nbdkit nbdfuse)
add_lab_test(STREAMS 300 quorum/test_join.py)
add_lab_test(WAITS 600 quorum/test_last_daemon.py)
add_lab_test(WAITS 1200 quorum/test_last_man.py IN quorum)
add_lab_test(WAITS 1200 quorum/test_last_man.py WITH udpu_ids IN soak)
add_lab_test(WAITS 300 quorum/test_maintenance.py)
add_lab_test(WAITS 600 quorum/test_node_death.py IN quorum smoke)
add_lab_test(WAITS 900 quorum/test_node_death.py defaults IN soak)
add_lab_test(WAITS 300 quorum/test_partly_connected.py IN soak)
add_lab_test(WAITS 300 quorum/test_quorumd.py IN quorum smoke)
add_lab_test(WAITS 300 quorum/test_reboot.py)
add_lab_test(STREAMS 900 quorum/test_ring.py apart IN soak)
add_lab_test(STREAMS 900 quorum/test_ring.py same)
add_lab_test(WAITS 600 quorum/test_sets.py IN quorum)
add_lab_test(WAITS 120 quorum/test_split.py control IN harness)
add_lab_test(WAITS 600 quorum/test_split.py lowest IN quorum smoke)
add_lab_test(WAITS 600 quorum/test_split.py highest three IN soak)
add_lab_test(WAITS 600 quorum/test_split.py last-man-standing)
add_lab_test(WAITS 600 quorum/test_split.py highest WITH udpu_ids)
add_lab_test(WAITS 600 quorum/test_split.py lowest WITH udpu_ids IN soak)
add_lab_test(STREAMS 1500 quorum/test_survivors.py 2 IN quorum)
add_lab_test(STREAMS 2400 quorum/test_survivors.py "2 setup" "3 setup" "5 setup" IN soak)
add_lab_test(STREAMS 1500 quorum/test_survivors.py 3 5)
add_lab_test(WAITS 60 quorum/test_verdict.py IN harness)
add_lab_test(WAITS 600 quorum/test_volumes.py one IN quorum)
add_lab_test(WAITS 600 quorum/test_volumes.py three IN soak)
add_lab_test(WAITS 300 quorum/test_vote_thread.py)
add_lab_test(WAITS 600 quorum/test_withdrawal.py IN quorum)

add_lab_test(SITES 600 sites/test_copy.py command)
add_lab_test(ALONE 600 sites/test_copy.py storage IN soak)
add_lab_test(ALONE 600 sites/test_copy.py command WITH four_ids IN soak)
add_lab_test(SITES 400 sites/test_deadline.py)
add_lab_test(WAITS 400 sites/test_refusals.py)
add_lab_test(ALONE 600 sites/test_sites.py 0 5 IN soak)
add_lab_test(SITES 600 sites/test_sites.py 20)
add_lab_test(ALONE 600 sites/test_sites.py 0 WITH sealed)
add_lab_test(ALONE 600 sites/test_sites.py 0 WITH four_ids IN soak)

add_lab_test(STREAMS 600 pacemaker/test_agents_at_once.py)
add_lab_test(PACEMAKER 900 pacemaker/test_attributes.py IN tools)
add_lab_test(PACEMAKER 900 pacemaker/test_copy.py)
add_lab_test(STREAMS 600 pacemaker/test_fencings.py restart failing)
add_lab_test(PACEMAKER 600 pacemaker/test_lifecycle.py IN soak)
add_lab_test(ALONE 900 pacemaker/test_lifecycle.py WITH three_ids IN soak)
add_lab_test(PACEMAKER 900 pacemaker/test_pacemaker.py)
add_lab_test(PACEMAKER 600 pacemaker/test_pacemaker.py drill IN tools)
add_lab_test(PACEMAKER 600 pacemaker/test_pacemaker.py last-node)
add_lab_test(STREAMS 900 pacemaker/test_services.py 2 3 "2 odd" "2 bounce" "2 removal")
add_lab_test(STREAMS 900 pacemaker/test_services.py "2 crash" IN law)
add_lab_test(STREAMS 3600 pacemaker/test_services_upgrade.py standby owner stopped)
add_lab_test(PACEMAKER 900 pacemaker/test_setup.py pcs crm)

add_lab_test(STREAMS 3000 setup/test_changes.py "1 200 10")
add_lab_test(STREAMS 600 setup/test_guests.py IN law)
add_lab_test(STREAMS 1800 setup/test_inherited.py)
add_lab_test(WAITS 600 setup/test_interrupted.py "3 refusals" "3 n1 voting" IN tools)
add_lab_test(WAITS 600 setup/test_interrupted.py "3 reboot" "3 removal")
add_lab_test(WAITS 1800 setup/test_interrupted.py "2 n1" "3 n1" "2 n2" "3 n2" "2 setup" "3 setup" IN soak)
add_lab_test(WAITS 300 setup/test_later_edits.py proxmox sites)
add_lab_test(WAITS 300 setup/test_later_edits.py pacemaker IN tools)
add_lab_test(SITES 900 setup/test_layouts.py sites)
add_lab_test(STREAMS 900 setup/test_layouts.py luns)
add_lab_test(STREAMS 600 setup/test_layouts.py arrays rooms)
add_lab_test(STREAMS 400 setup/test_layouts.py third)
add_lab_test(WAITS 900 setup/test_mending.py guards status IN tools)
add_lab_test(WAITS 900 setup/test_mending.py mends slots alone)
add_lab_test(WAITS 1800 setup/test_modes.py 2 4)
add_lab_test(WAITS 600 setup/test_move.py)
add_lab_test(PACEMAKER 900 setup/test_one_command.py pcs IN tools)
add_lab_test(PACEMAKER 900 setup/test_one_command.py crm)
add_lab_test(STREAMS 900 setup/test_one_command.py plain IN quick NEEDS root sshd ssh)
add_lab_test(STREAMS 900 setup/test_one_command.py proxmox cloud ipv6 no_ssh at_once)
add_lab_test(WAITS 900 setup/test_pvecm.py - --quorum)
add_lab_test(STREAMS 900 setup/test_second_day.py lun quorum luns sites)
add_lab_test(ALONE 400 setup/test_slow_array.py)
add_lab_test(STREAMS 900 setup/test_services.py IN tools)
add_lab_test(WAITS 900 setup/test_way_out.py renamed old_conf IN tools)
add_lab_test(WAITS 900 setup/test_way_out.py sites successor)
add_lab_test(STREAMS 300 setup/test_without_corosync.py NEEDS root etcd curl)

add_lab_test(WAITS 120 watch/test_network_users.py)
add_lab_test(WAITS 900 watch/test_no_alarm.py IN ring)
add_lab_test(WAITS 900 watch/test_no_alarm.py 3)
add_lab_test(WAITS 400 watch/test_report.py)
add_lab_test(STREAMS 900 watch/test_status.py)
# The long version runs under load for ten minutes, and then makes a hundred cuts.
add_lab_test(STREAMS 5400 watch/test_watch.py)
add_lab_test(WAITS 400 history/test_history.py IN ring)
add_lab_test(STREAMS 1200 drill/test_drill.py)
add_lab_test(STREAMS 300 drill/test_drill_ipv6.py)
add_lab_test(STREAMS 300 drill/test_drill_timer.py IN smoke)

add_lab_test(WAITS 300 volume/io_errors IN ring)
# Other tests would slow down its volume.
add_lab_test(ALONE 300 volume/measure_tool)
add_lab_test(STREAMS 300 volume/test_capture.py)
add_lab_test(STREAMS 400 volume/test_slots.py WITH three_ids)
add_lab_test(WAITS 300 volume/test_stop_hanging.py)
# It hashes its volume around each refusal.
add_lab_test(LOADED 300 volume/volume_tool)
add_lab_test(WAITS 300 volume/seal/test_daemons.py)
add_lab_test(WAITS 300 volume/seal/test_drawn_key.py IN tools)
add_lab_test(PACEMAKER 900 volume/seal/test_move.py IN soak)
add_lab_test(STREAMS 200 volume/seal/test_secrecy.py sealed control)
add_lab_test(WAITS 400 volume/seal/test_setup.py)
add_lab_test(STREAMS 300 volume/seal/test_stranger.py packets IN ring)
add_lab_test(WAITS 300 volume/seal/test_stranger.py votes IN quorum)
add_lab_test(STREAMS 300 volume/seal/test_stranger.py control)
add_lab_test(STREAMS 1200 volume/seal/test_stranger.py both IN soak)

add_lab_test(WAITS 300 diskhbd/at_boot)
add_lab_test(WAITS 300 diskhbd/daemon IN ring smoke)
add_lab_test(WAITS 120 channel/talk)
add_lab_test(LOADED 900 channel/test_channel.py IN ring)
add_lab_test(WAITS 60 lib/test_judging.py IN harness)

# What clients see, each time beside a control. The fixed set has further lines.
add_lab_test(LONGEST 900 ../situations cable OPTIONS --busy --new-controls IN quick NEEDS root pacemakerd ping pcs)
add_lab_test(STREAMS 900 ../situations relay hanging standby kill-corosync-passive-full OPTIONS --busy
    --new-controls IN law)
add_lab_test(STREAMS 900 ../situations own-cable nm-switch cable-returns token mesh-shutdown OPTIONS --busy
    --new-controls)
add_lab_test(ALONE 9000 ../situations IN soak)
add_lab_test(ALONE 14400 ../situations AS release OPTIONS --release IN soak)
add_lab_test(WAITS 60 situations/test_judgement.py IN law harness)
add_lab_test(WAITS 60 situations/test_lines.py IN law harness)
add_lab_test(WAITS 60 situations/test_story_judgement.py IN law harness)

# The table of half-broken networks, and random stories: four short seeds (the even ones as installed), and new ones.
add_lab_test(LOADED 400 ../faults AS cut OPTIONS --seconds 20 --jobs 4 cut)
add_lab_test(ALONE 7200 ../faults IN soak)
add_lab_test(STREAMS 600 ../faults "--seed 4" "--seed 39")
add_lab_test(STREAMS 600 ../faults "--seed 29" "--seed 92" IN ring)
add_lab_test(STREAMS 600 ../faults AS outbid_claim OPTIONS --replay
    ${CMAKE_CURRENT_SOURCE_DIR}/stories/found/outbid_claim.json)
add_lab_test(ALONE 3600 ../faults "--minutes 30" IN soak)
add_lab_test(ALONE 4500 stories/test_flat.py 60 IN soak)
add_lab_test(WAITS 120 stories/test_judge.py IN harness)
add_lab_test(WAITS 60 stories/test_planted.py --check IN law)
add_lab_test(ALONE 14400 stories/test_planted.py IN soak)
# It computes.
add_lab_test(LOADED 120 stories/test_rules.py IN harness)

add_lab_test(STREAMS 300 ../demo --browse)
add_lab_test(WAITS 900 ../releases/compare cluster IN ring quorum tools)
