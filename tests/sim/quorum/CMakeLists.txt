# SPDX-License-Identifier: BSD-3-Clause
# Simulates the quorum lease: many nodes, volumes and votequorum in one process.
add_executable(quorum_sim main.cpp machine.cpp machine_io.cpp machine_volumes.cpp trial.cpp
    world.cpp world_change.cpp world_faults.cpp world_heal.cpp world_intruder.cpp
    world_network.cpp world_volumes.cpp)
each_by_itself(machine.cpp trial.cpp world.cpp world_change.cpp world_faults.cpp)
use_headers(diskhb_library_headers quorum_sim)
target_link_libraries(quorum_sim PRIVATE diskhb_quorumd diskhb_test_support CLI11::CLI11)

# A seed with all faults takes about 60 ms of CPU time. The test runs 1,000 seeds by default and
# 10,000 with DISKHB_SOAK. Under a sanitizer, it runs 75 seeds, which do not include every kind of
# fault.
set(quorum_sim_seeds --seeds 1000 --all-faults)
if(DISKHB_SANITIZE)
    set(quorum_sim_seeds --seeds 75)
endif()
add_test(NAME quorum_sim.seeds COMMAND quorum_sim ${quorum_sim_seeds} --soak-seeds 10000)
add_test(NAME quorum_sim.share COMMAND quorum_sim --seeds 100)
set_tests_properties(quorum_sim.share PROPERTIES ${DISKHB_COMPUTES_ON_ALL} TIMEOUT 900)
add_test(NAME quorum_sim.replay COMMAND quorum_sim --seed 17)
add_test(NAME quorum_sim.sealed COMMAND quorum_sim --sealed --seeds 20 --soak-seeds 1000)
add_test(NAME quorum_sim.intruder
    COMMAND quorum_sim --sealed --intruder --all-faults --seeds 30 --soak-seeds 1000)
add_test(NAME quorum_sim.intruder_without_seal COMMAND quorum_sim --intruder --seeds 30)
set_tests_properties(quorum_sim.seeds quorum_sim.replay quorum_sim.sealed quorum_sim.intruder
    quorum_sim.intruder_without_seal PROPERTIES
    ${DISKHB_COMPUTES_ON_ALL} LABELS sim TIMEOUT 900 ENVIRONMENT ${DISKHB_TEST_ENVIRONMENT})
quick_tests(quorum_sim.share quorum_sim.replay quorum_sim.sealed)
slow_tests(lease quorum_sim.seeds quorum_sim.intruder quorum_sim.intruder_without_seal)
# A majority reads the block of a slow rival while it is being written.
foreach(seed 2267 7167 7522)
    add_test(NAME quorum_sim.torn_claim_${seed} COMMAND quorum_sim --seed ${seed} --only trial)
    set_tests_properties(quorum_sim.torn_claim_${seed} PROPERTIES
        ${DISKHB_COMPUTES_ON_ALL} LABELS sim TIMEOUT 120 ENVIRONMENT ${DISKHB_TEST_ENVIRONMENT})
    quick_tests(quorum_sim.torn_claim_${seed})
endforeach()
# A node that changes the volumes alone restarts while it leaves the old set (8222), or tears its
# last block there (9826).
foreach(seed 8222 9826)
    add_test(NAME quorum_sim.lone_change_${seed} COMMAND quorum_sim --seed ${seed})
    set_tests_properties(quorum_sim.lone_change_${seed} PROPERTIES
        ${DISKHB_COMPUTES_ON_ALL} LABELS sim TIMEOUT 120 ENVIRONMENT ${DISKHB_TEST_ENVIRONMENT})
    quick_tests(quorum_sim.lone_change_${seed})
endforeach()
# Gives the lease timeouts that are too short: the simulation must then find a violation. Excludes
# the faults that end votes before the timeouts matter.
if(NOT DISKHB_SANITIZE)
    add_test(NAME quorum_sim.finds_a_wrong_timeout
        COMMAND quorum_sim --seeds 2000 --wrong-timeout --until-violation --only chaos
            --without clock_stops clock_jumps volume_formatted device_replaced block_reverted
                      node_list timings_differ volumes_differ volumes_changed)
    set_tests_properties(quorum_sim.finds_a_wrong_timeout PROPERTIES
        ${DISKHB_COMPUTES_ON_ALL} LABELS sim TIMEOUT 600)
    slow_tests(lease quorum_sim.finds_a_wrong_timeout)
endif()
