# SPDX-License-Identifier: BSD-3-Clause
# Tests with real Corosync clusters in namespaces (README.md). Most need root. A test has the whole
# machine unless side_by_side() names it.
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
gtest_discover_tests(cpg_stream_tests PROPERTIES ${DISKHB_COMPUTES} LABELS unit)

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
# Preloaded into Pacemaker, this delays the result of a fencing.
add_library(late_fencer MODULE programs/late_fencer.cpp)
target_link_libraries(late_fencer PRIVATE PkgConfig::cpg ${CMAKE_DL_LIBS})

optimize_less(-O1 channel_stream)
use_headers(diskhb_plugin_headers always_yes channel_stream cmap_probe quorum_watch stop_program vote_probe
    diskhbd_with_test_feature diskhb-quorumd_with_test_feature)

set_source_files_properties(programs/stream_message.cpp PROPERTIES COMPILE_OPTIONS -O2
    SKIP_PRECOMPILE_HEADERS ON)  # touches each byte
optimize_less(-Og always_yes cmap_probe cpg_stream quorum_watch stop_program vote_probe
    diskhbd_with_test_feature diskhb-quorumd_with_test_feature)

# add_lab_test(NAME TIMEOUT_S SCRIPT [ARGUMENT...])
function(add_lab_test name timeout_s script)
    add_test(NAME lab.${name} COMMAND ${DISKHB_IF_POSSIBLE} ${CMAKE_CURRENT_SOURCE_DIR}/run ${script} ${ARGN})
    set_tests_properties(lab.${name} PROPERTIES
        LABELS lab
        RUN_SERIAL ON
        SKIP_RETURN_CODE 77
        TIMEOUT ${timeout_s}
        ENVIRONMENT "DISKHB_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
    tests_need("root ${DISKHB_CLUSTER}" lab.${name})
endfunction()

# side_by_side(KIND NAME...): lets tests run beside others; the kinds are in tests/CMakeLists.txt.
function(side_by_side kind)
    list(TRANSFORM ARGN PREPEND lab.)
    set_tests_properties(${ARGN} PROPERTIES RUN_SERIAL OFF ${DISKHB_${kind}})
endfunction()

# long_run_only(NAME...): variants of other tests, which only "tests/run --soak" runs.
function(long_run_only)
    foreach(name ${ARGN})
        set_property(TEST lab.${name} APPEND PROPERTY LABELS soak)
    endforeach()
endfunction()

# The timeouts cover the long versions (DISKHB_SOAK=1).
add_lab_test(cleanup 120 ring/test_cleanup.py)
add_lab_test(without_ring 240 ring/test_without_ring.py)
add_lab_test(cuts_3_nodes 900 ring/test_cuts.py 3 1000)
add_lab_test(cuts_2_nodes 600 ring/test_cuts.py 2 1000)
add_lab_test(cuts_5_nodes 600 ring/test_cuts.py 5 200)
add_lab_test(cuts_in_a_row 1200 ring/test_cuts_in_a_row.py)
add_lab_test(flood 400 ring/test_flood.py)
add_lab_test(full_queue 300 ring/test_full_queue.py)
add_lab_test(flood_encrypted 400 ring/test_flood.py encrypted)
foreach(volume file tmpfs loop)
    add_lab_test(spin_${volume} 300 ring/test_spin.py ${volume})
endforeach()
add_lab_test(spin_control 300 ring/test_spin.py file control)
add_lab_test(spare 400 ring/test_spare.py 3 encrypted)
add_lab_test(spare_plain 400 ring/test_spare.py 5 plain)
add_lab_test(spare_8_nodes 600 ring/test_spare.py 8 encrypted)
add_lab_test(format_1 200 ring/test_format_1.py)
add_lab_test(without_uring 200 ring/test_without_uring.py)
add_lab_test(cost 200 ring/test_cost.py)
add_lab_test(guest 300 ring/test_guest.py)
add_lab_test(one_copy 300 ring/test_one_copy.py 4)
add_lab_test(ipv6_one_copy 300 --ipv6 ring/test_one_copy.py 4)
add_lab_test(ipv6_spare 400 --ipv6 ring/test_spare.py 3 encrypted)
add_lab_test(ipv6_cuts 900 --ipv6 ring/test_cuts.py 3 1000)
add_lab_test(node_death 300 ring/test_node_death.py)
add_lab_test(daemon_restart 400 ring/test_daemon_restart.py)
add_lab_test(node_list 600 ring/test_node_list.py)
add_lab_test(forgotten_reload 400 ring/test_forgotten_reload.py)
add_lab_test(corosync_reload 200 ring/test_corosync_reload.py)
add_lab_test(refused_requests 120 ring/test_refused_requests.py)
add_lab_test(volume_faults 400 ring/test_volume_faults.py)
add_lab_test(upgrade 900 ring/test_upgrade.py feature)
add_lab_test(upgrade_reference 3600 ring/test_upgrade.py reference)
add_lab_test(upgrade_release 3600 ring/test_upgrade.py release)
side_by_side(LOADED upgrade_reference upgrade_release)
add_lab_test(volume_replaced 400 ring/test_volume_replaced.py)
add_lab_test(ring_stall 300 ring/test_ring_stall.py)
add_lab_test(slewed_clock 300 ring/test_host_faults.py slewed_clock)
add_lab_test(hung_driver 300 ring/test_host_faults.py hung_driver)
side_by_side(STREAMS slewed_clock hung_driver)
add_lab_test(split 400 ring/test_split.py)
# The long version of `watch` runs under load for ten minutes, and then makes a hundred cuts.
add_lab_test(watch 5400 watch/test_watch.py)
add_lab_test(drill 1200 drill/test_drill.py)
add_lab_test(drill_ipv6 300 drill/test_drill_ipv6.py)
add_lab_test(drill_timer 300 drill/test_drill_timer.py)
add_lab_test(report 400 watch/test_report.py)
add_lab_test(history 400 history/test_history.py)
add_lab_test(network_users 120 watch/test_network_users.py)
side_by_side(WAITS format_1 without_uring cleanup report history network_users spare forgotten_reload corosync_reload
    refused_requests)
side_by_side(STREAMS drill watch volume_faults node_list daemon_restart cuts_in_a_row without_ring
    node_death ring_stall split drill_timer drill_ipv6)
side_by_side(LOADED cuts_3_nodes volume_replaced)
add_lab_test(demo 300 ring/test_demo.py)
add_lab_test(demo_two_sites 600 ring/test_demo.py --two-sites)
add_lab_test(readme 300 ring/test_readme.py)
add_lab_test(readme_sites 900 setup/test_layouts.py sites)
add_lab_test(setup_luns 900 setup/test_layouts.py luns)
add_lab_test(setup_arrays 600 setup/test_layouts.py arrays)
add_lab_test(setup_rooms 600 setup/test_layouts.py rooms)
add_lab_test(setup_third 400 setup/test_layouts.py third)
add_lab_test(without_corosync 300 setup/test_without_corosync.py)
tests_need("root ${DISKHB_CLUSTER} etcd curl" lab.without_corosync)
side_by_side(STREAMS setup_luns setup_arrays setup_rooms setup_third without_corosync)

# Tests with a quorum disk.
add_lab_test(quorum_verdict 60 quorum/test_verdict.py)
add_lab_test(judging 60 lib/test_judging.py)
add_lab_test(vote_thread 300 quorum/test_vote_thread.py)
add_lab_test(quorum_split_control 120 quorum/test_split.py control)
foreach(way lowest highest three last-man-standing)
    add_lab_test(quorum_split_${way} 600 quorum/test_split.py ${way})
endforeach()
add_lab_test(quorum_node_death 600 quorum/test_node_death.py)
add_lab_test(quorum_defaults 900 quorum/test_node_death.py defaults)
add_lab_test(quorum_last_man 1200 quorum/test_last_man.py)
add_lab_test(quorum_last_daemon 600 quorum/test_last_daemon.py)
add_lab_test(quorum_volume_lost 600 quorum/test_volumes.py one)
add_lab_test(quorum_volume_of_three 600 quorum/test_volumes.py three)
add_lab_test(quorum_sets 600 quorum/test_sets.py)
add_lab_test(quorum_change 900 quorum/test_change.py)
add_lab_test(quorum_daemon 900 quorum/test_daemon.py)
add_lab_test(quorum_daemon_at_once 900 quorum/test_daemon.py at-once)
add_lab_test(quorum_withdrawal 600 quorum/test_withdrawal.py)
add_lab_test(quorum_idle_wait 300 quorum/test_idle_wait.py)
add_lab_test(quorum_join 300 quorum/test_join.py)
add_lab_test(quorum_reboot 300 quorum/test_reboot.py)
add_lab_test(quorum_freeze 1200 quorum/test_freeze.py)
add_lab_test(quorum_ring_apart 900 quorum/test_ring.py apart)
add_lab_test(quorum_ring_same 900 quorum/test_ring.py same)
add_lab_test(quorum_partly_connected 300 quorum/test_partly_connected.py)
add_lab_test(quorum_installed 3600 quorum/test_installed.py)
add_lab_test(quorum_succession 600 quorum/test_installed.py --clusters 3 2-slow --set-ups last-man-standing
    --rows slow-stop pause-last override restart removed)
add_lab_test(quorum_tie_breaker 600 quorum/test_installed.py --clusters 4 --set-ups tie-breaker
    --rows death-hung halves rescue removed)
add_lab_test(quorum_pair 600 quorum/test_installed.py --clusters pair --set-ups tie-breaker --rows halves)
side_by_side(WAITS quorum_pair)
side_by_side(STREAMS quorum_succession quorum_tie_breaker)
long_run_only(quorum_installed)
add_lab_test(quorum_change_refusals 300 quorum/test_change.py refusals)
foreach(nodes 2 3 5)
    add_lab_test(quorum_survivors_${nodes} 1500 quorum/test_survivors.py ${nodes})
    add_lab_test(quorum_survivors_${nodes}_setup 2400 quorum/test_survivors.py ${nodes} setup)
    side_by_side(STREAMS quorum_survivors_${nodes} quorum_survivors_${nodes}_setup)
    long_run_only(quorum_survivors_${nodes}_setup)
endforeach()
set(half_broken volume_returns mismatch_is_kept member_cannot_write start_beside_lost_path
    failed_volume_is_replaced crash_without_a_volume restart_without_token settings_change_at_sync
    late_consensus crash_in_sync_phase slow_death)
foreach(name ${half_broken})
    add_lab_test(quorum_${name} 300 quorum/test_half_broken.py ${name})
endforeach()
list(TRANSFORM half_broken PREPEND quorum_)
side_by_side(WAITS ${half_broken} quorum_change_refusals)
side_by_side(WAITS quorum_verdict judging vote_thread quorum_split_control quorum_split_lowest
    quorum_split_highest quorum_split_three quorum_split_last-man-standing quorum_node_death
    quorum_defaults quorum_last_man quorum_last_daemon quorum_volume_lost
    quorum_volume_of_three quorum_sets quorum_daemon quorum_daemon_at_once
    quorum_withdrawal quorum_reboot quorum_freeze quorum_partly_connected quorum_idle_wait)
side_by_side(STREAMS quorum_ring_apart quorum_ring_same quorum_change quorum_join)

# Tests of the choice between the network and the ring. tests/faults has the whole table.
set(fault_rows no-ring stutter loss-30 large)
foreach(row ${fault_rows})
    add_lab_test(faults_${row} 300 paths/test_rules.py ${row})
endforeach()
list(TRANSFORM fault_rows PREPEND faults_)
add_lab_test(faults_restart 300 paths/test_restraint.py restart)
add_lab_test(faults_only_ring 300 paths/test_restraint.py only-ring)
add_lab_test(faults_firewall 300 paths/test_restraint.py firewall)
add_lab_test(faults_time_limit 400 paths/test_time_limit.py)
foreach(case cable loss flap filter evidence)
    add_lab_test(closing_${case} 400 paths/test_closing.py ${case})
    side_by_side(WAITS closing_${case})
endforeach()
foreach(case closing relay level)
    add_lab_test(decisions_${case} 400 paths/test_decisions.py ${case})
    side_by_side(WAITS decisions_${case})
endforeach()
add_lab_test(episodes 600 paths/test_episodes.py)
side_by_side(WAITS episodes)
add_lab_test(faults_stuck_sync 300 paths/test_stuck_sync.py)
foreach(blow kill stop volume flood join)
    add_lab_test(faults_fail_safe_${blow} 400 paths/test_fail_safe.py ${blow})
    side_by_side(STREAMS faults_fail_safe_${blow})
endforeach()
foreach(case told blocked slow-link mtu realtime ipv6)
    add_lab_test(copies_${case} 400 paths/test_copies.py ${case})
endforeach()
side_by_side(STREAMS copies_told copies_blocked copies_slow-link copies_mtu copies_ipv6)
foreach(kind hardened plain)
    add_lab_test(hosts_${kind} 400 paths/test_hosts.py ${kind})
    add_lab_test(hosts_${kind}_ipv6 400 paths/test_hosts.py ${kind} ipv6)
    side_by_side(STREAMS hosts_${kind} hosts_${kind}_ipv6)
endforeach()
foreach(row cut no-ring loss-10)
    add_lab_test(faults_mixed_${row} 400 paths/test_mixed.py ${row})
endforeach()
add_lab_test(faults_no_false_alarm 2100 paths/test_no_false_alarm.py)
add_lab_test(faults_installed 400 ../faults --seconds 20 --jobs 4 cut)
foreach(row cut loss-10)
    add_lab_test(faults_${row} 300 paths/test_rules.py ${row})
    side_by_side(WAITS faults_${row})
endforeach()
add_lab_test(services_2 900 pacemaker/test_services.py 2)
add_lab_test(services_3 900 pacemaker/test_services.py 3)
add_lab_test(services_odd 900 pacemaker/test_services.py 2 odd)
add_lab_test(services_bounce 900 pacemaker/test_services.py 2 bounce)
add_lab_test(services_standby 900 pacemaker/test_services.py 2 standby)
add_lab_test(services_owner 900 pacemaker/test_services.py 3 owner)
add_lab_test(services_removal 900 pacemaker/test_services.py 2 removal)
add_lab_test(services_upgrade 3600 pacemaker/test_services_upgrade.py)
add_lab_test(services_upgrade_keeper 3600 pacemaker/test_services_upgrade.py 0.4.0)
add_lab_test(services_upgrade_standby 3600 pacemaker/test_services_upgrade.py 0.5.0)
side_by_side(STREAMS services_upgrade_keeper services_upgrade_standby)
foreach(case crash failing successor no-ring off once told not-ours)
    add_lab_test(deadline_${case} 600 pacemaker/test_deadline.py ${case})
    side_by_side(STREAMS deadline_${case})
endforeach()
add_lab_test(setup_standby 900 setup/test_standby.py)
side_by_side(STREAMS setup_standby)
add_lab_test(agents_at_once 600 pacemaker/test_agents_at_once.py)
add_lab_test(setup_guests 600 setup/test_guests.py)
side_by_side(LOADED faults_installed)
side_by_side(STREAMS services_2 services_3 services_odd services_bounce services_standby services_owner services_upgrade
    services_removal agents_at_once setup_guests)
add_lab_test(faults_table 7200 ../faults)
add_lab_test(faults_judging 60 paths/test_judging.py)
side_by_side(WAITS ${fault_rows} faults_restart faults_only_ring faults_firewall faults_time_limit
    faults_stuck_sync faults_judging)
long_run_only(faults_table)

# What clients see, each time beside a control. The fixed set has further lines.
foreach(line cable relay own-cable nm-switch cable-returns-standby token mesh-shutdown)
    add_lab_test(situation_${line} 900 ../situations --busy --new-controls ${line})
    side_by_side(STREAMS situation_${line})
endforeach()
# The ring closes, and the standby meets its deadline. Both have one control.
add_lab_test(situation_hanging 900 ../situations --busy --new-controls hanging hanging-standby)
side_by_side(STREAMS situation_hanging)
# The longest of tests/run, though it mostly waits. So it begins first, and the others run beside it.
set_tests_properties(lab.situation_cable PROPERTIES PROCESSORS 4 COST 5000)
# Planned work, and a crash beside a tie-breaker.
foreach(line standby kill-corosync-passive-full)
    add_lab_test(situation_${line} 900 ../situations --busy --new-controls ${line})
    side_by_side(STREAMS situation_${line})
endforeach()
add_lab_test(situations 9000 ../situations)
add_lab_test(situations_judge 60 situations/test_judgement.py)
add_lab_test(situations_story_judge 60 situations/test_story_judgement.py)
side_by_side(WAITS situations_judge situations_story_judge)
long_run_only(situations)

# Random stories: four short seeds (the even ones as installed), new ones, and proof that they can fail.
set(story_seeds 4 29 39 92)
foreach(seed ${story_seeds})
    add_lab_test(story_${seed} 600 ../faults --seed ${seed})
endforeach()
list(TRANSFORM story_seeds PREPEND story_)
add_lab_test(story_outbid_claim 600 ../faults --replay ${CMAKE_CURRENT_SOURCE_DIR}/stories/found/outbid_claim.json)
add_lab_test(stories_rules 120 stories/test_rules.py)
add_lab_test(stories_judge 120 stories/test_judge.py)
add_lab_test(stories_planted_apply 60 stories/test_planted.py --check)
add_lab_test(stories_planted 14400 stories/test_planted.py)
add_lab_test(stories 3600 ../faults --minutes 30)
add_lab_test(flat 4500 stories/test_flat.py 60)
side_by_side(STREAMS ${story_seeds} story_outbid_claim)
side_by_side(WAITS stories_judge stories_planted_apply)
side_by_side(LOADED stories_rules) # it computes
long_run_only(stories_planted stories flat)

# Tests with two sites, each with its own array.
add_lab_test(sites 600 sites/test_sites.py 0)
add_lab_test(sites_5_ms 600 sites/test_sites.py 5)
add_lab_test(sites_20_ms 600 sites/test_sites.py 20)
add_lab_test(sites_command 600 sites/test_copy.py command)
add_lab_test(sites_storage 600 sites/test_copy.py storage)
add_lab_test(sites_deadline 400 sites/test_deadline.py)
add_lab_test(sites_refusals 400 sites/test_refusals.py)

# Tests of routes, with which the ring carries the traffic of other programs.
add_lab_test(browsing 400 traffic/routes/test_browsing.py)
side_by_side(WAITS browsing)
add_lab_test(routes 1800 traffic/routes/test_routes.py)
add_lab_test(routes_priority 1200 traffic/routes/test_priority.py)
add_lab_test(routes_cluster 300 traffic/routes/test_cluster.py)
foreach(gateway carrier router)
    add_lab_test(routes_spare_${gateway} 300 traffic/routes/test_spare.py ${gateway})
    side_by_side(WAITS routes_spare_${gateway})
endforeach()
# Tests of the relay, with which a node stays on the network through its neighbour.
foreach(case firewall addresses restraint bridge withdrawn tentative)
    add_lab_test(relay_${case} 300 traffic/relay/test_guards.py ${case})
    side_by_side(WAITS relay_${case})
endforeach()
foreach(case networks second-nic closed-ports left-out)
    add_lab_test(relay_${case} 300 traffic/relay/test_hosts.py ${case})
    side_by_side(WAITS relay_${case})
endforeach()
foreach(manager nm networkd)
    add_lab_test(relay_manager_${manager} 300 traffic/relay/test_hosts.py manager ${manager})
    side_by_side(WAITS relay_manager_${manager})
endforeach()
add_lab_test(relay_2 600 traffic/relay/test_cuts.py 2)
add_lab_test(relay_3 600 traffic/relay/test_cuts.py 3)
add_lab_test(relay_hardened 300 traffic/relay/test_cuts.py 2 hardened)
add_lab_test(relay_slow_third 300 traffic/relay/test_cuts.py 3 slow_third 1024)
add_lab_test(relay_slow_third_small 300 traffic/relay/test_cuts.py 3 slow_third)
add_lab_test(relay_blows 600 traffic/relay/test_blows.py 1)
add_lab_test(demo_browse 300 ../demo --browse)
side_by_side(STREAMS relay_blows demo_browse)
side_by_side(LOADED relay_2 relay_3 relay_hardened relay_slow_third relay_slow_third_small)
# Tests of `peers`, with which the ring carries the traffic between the nodes' network addresses.
add_lab_test(peers_cuts 1200 traffic/peers/test_cuts.py)
add_lab_test(peers_faults 600 traffic/peers/test_faults.py faults)
add_lab_test(peers_drill 300 traffic/peers/test_faults.py drill)
foreach(case carried guarded left-out)
    add_lab_test(peers_subnets_${case} 300 traffic/peers/test_subnets.py ${case})
    side_by_side(STREAMS peers_subnets_${case})
endforeach()
side_by_side(STREAMS peers_cuts peers_faults peers_drill)
foreach(case carried found)
    add_lab_test(peers_addresses_${case} 300 traffic/peers/test_addresses.py ${case})
    side_by_side(STREAMS peers_addresses_${case})
endforeach()
foreach(case frozen faulty mixed)
    add_lab_test(peers_judgement_${case} 300 traffic/peers/test_judgement.py ${case})
    side_by_side(STREAMS peers_judgement_${case})
endforeach()
# Tests with Pacemaker and the resource agents.
add_lab_test(pacemaker 900 pacemaker/test_pacemaker.py)
add_lab_test(pacemaker_attributes 900 pacemaker/test_attributes.py)
add_lab_test(pacemaker_drill 600 pacemaker/test_pacemaker.py drill)
add_lab_test(pacemaker_last_node 600 pacemaker/test_pacemaker.py last-node)
add_lab_test(pacemaker_copy 900 pacemaker/test_copy.py)
foreach(shell pcs crm)
    add_lab_test(pacemaker_setup_${shell} 900 pacemaker/test_setup.py ${shell})
endforeach()

# Tests of the set-up, the status and the check of a whole cluster.
foreach(kind pcs crm plain proxmox cloud ipv6 no_ssh at_once)
    add_lab_test(setup_${kind} 900 setup/test_one_command.py ${kind})
endforeach()
add_lab_test(setup_move 600 setup/test_move.py)
side_by_side(WAITS setup_move)
foreach(part renamed sites old_conf successor)
    add_lab_test(way_out_${part} 900 setup/test_way_out.py ${part})
    side_by_side(WAITS way_out_${part})
endforeach()
foreach(part proxmox sites pacemaker)
    add_lab_test(later_edits_${part} 300 setup/test_later_edits.py ${part})
    side_by_side(WAITS later_edits_${part})
endforeach()
foreach(tool ufw ufw-route firewalld)
    add_lab_test(firewall_${tool} 400 traffic/relay/test_firewalls.py ${tool})
    side_by_side(WAITS firewall_${tool})
endforeach()
add_lab_test(no_alarm 900 watch/test_no_alarm.py)
add_lab_test(no_alarm_3 900 watch/test_no_alarm.py 3)
add_lab_test(moved_node 300 traffic/peers/test_moved_node.py)
add_lab_test(rights 120 ring/test_rights.py)
add_lab_test(quorum_corosync_crash 300 quorum/test_corosync_crash.py)
side_by_side(WAITS no_alarm no_alarm_3 moved_node rights quorum_corosync_crash)
add_lab_test(setup_status 900 watch/test_status.py)
foreach(part guards status mends slots alone)
    add_lab_test(mending_${part} 900 setup/test_mending.py ${part})
    side_by_side(WAITS mending_${part})
endforeach()
foreach(layout lun quorum luns sites)
    add_lab_test(second_day_${layout} 900 setup/test_second_day.py ${layout})
    side_by_side(STREAMS second_day_${layout})
endforeach()
add_lab_test(slow_array 400 setup/test_slow_array.py)
add_lab_test(setup_pvecm 900 setup/test_pvecm.py)
add_lab_test(setup_pvecm_quorum 900 setup/test_pvecm.py --quorum)
add_lab_test(setup_inherited 1800 setup/test_inherited.py)
add_lab_test(setup_inherited_0.1.0 1800 setup/test_inherited.py 0.1.0)
add_lab_test(setup_inherited_0.5.0 1800 setup/test_inherited.py 0.5.0)
add_lab_test(setup_modes_2 1800 setup/test_modes.py 2)
add_lab_test(setup_modes_4 1800 setup/test_modes.py 4)
add_lab_test(setup_changes 3000 setup/test_changes.py 1 200 10)
side_by_side(WAITS setup_pvecm setup_pvecm_quorum setup_modes_2 setup_modes_4)
side_by_side(STREAMS setup_changes setup_inherited setup_inherited_0.1.0 setup_inherited_0.5.0)
add_lab_test(setup_refusals 600 setup/test_interrupted.py 3 refusals)
add_lab_test(setup_reboot 600 setup/test_interrupted.py 3 reboot)
add_lab_test(setup_removal 600 setup/test_interrupted.py 3 removal)
add_lab_test(setup_interrupted 600 setup/test_interrupted.py 3 n1 voting)
foreach(victim n1 n2 setup)
    foreach(nodes 2 3)
        add_lab_test(setup_interrupted_${nodes}_${victim} 1800 setup/test_interrupted.py ${nodes} ${victim})
        side_by_side(WAITS setup_interrupted_${nodes}_${victim})
        long_run_only(setup_interrupted_${nodes}_${victim})
    endforeach()
endforeach()
side_by_side(WAITS setup_refusals setup_interrupted setup_reboot setup_removal)
side_by_side(STREAMS setup_plain setup_proxmox setup_cloud setup_ipv6 setup_no_ssh setup_at_once
    setup_status)
side_by_side(PACEMAKER setup_pcs setup_crm)

# Tests of sealed volumes.
foreach(part packets votes control)
    add_lab_test(seal_${part} 300 volume/seal/test_stranger.py ${part})
endforeach()
add_lab_test(seal_both 1200 volume/seal/test_stranger.py both)
add_lab_test(seal_secrecy 200 volume/seal/test_secrecy.py sealed)
add_lab_test(seal_secrecy_control 200 volume/seal/test_secrecy.py control)
add_lab_test(seal_setup 400 volume/seal/test_setup.py)
add_lab_test(seal_daemons 300 volume/seal/test_daemons.py)
add_lab_test(seal_move 900 volume/seal/test_move.py)
add_lab_test(seal_sites 600 sites/test_sites.py 0)
set_property(TEST lab.seal_sites APPEND PROPERTY ENVIRONMENT DISKHB_LAB_SEALED=1)
side_by_side(WAITS seal_votes seal_setup seal_daemons)
side_by_side(STREAMS seal_packets seal_control seal_both seal_secrecy seal_secrecy_control)
side_by_side(PACEMAKER seal_move)
long_run_only(seal_both seal_move)

# Tests of channels, which carry messages between applications.
add_lab_test(channel 900 channel/test_channel.py)
add_lab_test(talk 120 channel/talk)
# Tests `diskhb capture`, which recovers packets from the logs on a volume.
add_lab_test(capture 300 volume/test_capture.py)

# Node ids that are not slot + 1. Corosync accepts 1084779009 only with udpu, so without a ring.
set(three_ids --ids 7,100,65535)
set(four_ids --ids 7,100,3000,65535)
set(udpu_ids --ids 7,100,1084779009,4294967295)
add_lab_test(ids_slots 400 ${three_ids} volume/test_slots.py)
add_lab_test(ids_split_highest 600 ${udpu_ids} quorum/test_split.py highest)
add_lab_test(ids_split_lowest 600 ${udpu_ids} quorum/test_split.py lowest)
add_lab_test(ids_last_man 1200 ${udpu_ids} quorum/test_last_man.py)
add_lab_test(ids_change 900 ${udpu_ids} quorum/test_change.py)
add_lab_test(ids_cuts 900 ${three_ids} ring/test_cuts.py 3 1000)
add_lab_test(ids_routes 1800 ${three_ids} traffic/routes/test_routes.py)
add_lab_test(ids_sites 600 ${four_ids} sites/test_sites.py 0)
add_lab_test(ids_sites_command 600 ${four_ids} sites/test_copy.py command)
add_lab_test(ids_lifecycle 900 ${three_ids} pacemaker/test_lifecycle.py)
side_by_side(STREAMS ids_slots ids_change)
side_by_side(WAITS ids_split_highest ids_split_lowest ids_last_man)
long_run_only(ids_split_lowest ids_last_man ids_change ids_cuts ids_routes ids_sites
    ids_sites_command ids_lifecycle)

# Tests of single programs, most of them without a cluster.
foreach(path diskhbd/at_boot diskhbd/daemon volume/io_errors volume/measure_tool volume/volume_tool)
    get_filename_component(program ${path} NAME)
    add_lab_test(${program} 300 ${path})
endforeach()
# measure_tool is not among them: other tests would slow down its volume.
side_by_side(WAITS daemon at_boot io_errors)
side_by_side(LOADED volume_tool) # it hashes its volume around each refusal
add_lab_test(stop_hanging 300 volume/test_stop_hanging.py)
add_lab_test(quorumd 300 quorum/test_quorumd.py)
side_by_side(WAITS stop_hanging quorumd)

add_lab_test(maintenance 300 quorum/test_maintenance.py)
add_lab_test(lifecycle 600 pacemaker/test_lifecycle.py)
side_by_side(WAITS maintenance talk sites_refusals)
side_by_side(STREAMS readme_sites sites_20_ms sites_command sites_deadline
    routes_cluster capture)
# Two sites have more processes than one.
set_tests_properties(lab.readme_sites lab.sites_20_ms lab.sites_command lab.sites_deadline
    PROPERTIES RESOURCE_LOCK two_sites ${DISKHB_LOADED})
side_by_side(LOADED readme routes channel demo demo_two_sites)
side_by_side(PACEMAKER pacemaker pacemaker_attributes pacemaker_drill pacemaker_last_node pacemaker_copy
    pacemaker_setup_pcs pacemaker_setup_crm lifecycle)

# tests/run has what the README promises, as installed.
quick_tests(lab.faults_cut lab.faults_loss-10 lab.situation_cable lab.quorum_pair lab.demo_two_sites lab.browsing
    lab.setup_plain)
# Pacemaker and sshd need accounts of their own. The others also run in a user namespace.
tests_need("namespaces ${DISKHB_CLUSTER}" lab.faults_cut lab.faults_loss-10)
tests_need("namespaces ${DISKHB_CLUSTER} curl openssl" lab.browsing)
tests_need("namespaces ${DISKHB_CLUSTER} /dev/fuse nbdkit nbdfuse" lab.quorum_pair lab.demo_two_sites)
tests_need("root ${DISKHB_CLUSTER} pacemakerd ping pcs" lab.situation_cable)
tests_need("root ${DISKHB_CLUSTER} sshd ssh" lab.setup_plain)

# The cluster tests that guard the law, by the part of CI that has them (tests/runner/README.md).
set(law situation_hanging situation_relay services_standby setup_guests relay_firewall relay_second-nic
    situation_standby situation_kill-corosync-passive-full quorum_corosync_crash situations_judge
    situations_story_judge stories_planted_apply)
set(ring
    cuts_3_nodes node_death volume_replaced daemon io_errors refused_requests story_29 story_92
    faults_stutter faults_large copies_told copies_slow-link guest channel seal_packets
    faults_time_limit closing_cable closing_loss closing_evidence no_alarm moved_node rights
    decisions_closing history)
set(quorum
    quorum_split_lowest quorum_node_death quorum_withdrawal quorum_volume_lost quorumd quorum_change_refusals
    quorum_last_man quorum_daemon quorum_freeze quorum_sets quorum_change quorum_survivors_2
    quorum_succession quorum_tie_breaker ${half_broken} seal_votes)
set(tools setup_standby setup_refusals setup_interrupted setup_pcs pacemaker_attributes pacemaker_drill mending_guards mending_status
    way_out_renamed way_out_old_conf later_edits_pacemaker)
foreach(part law ring quorum tools)
    list(TRANSFORM ${part} PREPEND lab.)
    slow_tests(${part} ${${part}})
endforeach()
# The lab can see a breach, and cleans up.
set(harness quorum_split_control without_ring quorum_verdict judging faults_judging stories_rules stories_judge situations_judge
    situations_story_judge cleanup)
list(TRANSFORM harness PREPEND lab.)
set_property(TEST ${harness} APPEND PROPERTY LABELS harness)
set(DISKHB_SLOW_PROGRAMS channel_stream cmap_probe PARENT_SCOPE)
# No test of these lists needs these programs, so only --full builds them.
set(DISKHB_FULL_ONLY_PROGRAMS always_yes host_faults late_fencer vote_probe stop_program test_feature diskhbd_with_test_feature
    diskhb-quorumd_with_test_feature PARENT_SCOPE)

# What tests/run --full also runs on the other Debian suite.
set_property(TEST lab.cuts_3_nodes lab.drill_timer lab.quorum_split_lowest lab.quorum_node_death lab.daemon
    lab.quorumd APPEND PROPERTY LABELS smoke)

long_run_only(cuts_2_nodes cuts_5_nodes flood_encrypted quorum_split_highest
    quorum_split_three quorum_defaults quorum_volume_of_three quorum_daemon_at_once
    quorum_partly_connected lifecycle
    quorum_ring_apart sites sites_5_ms sites_storage routes_priority upgrade
    spin_tmpfs spin_control spare_plain spare_8_nodes ipv6_spare ipv6_cuts)
