# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_quorumd_lease PRIVATE majority.cpp node_slots.cpp partition.cpp timing.cpp volume_relation.cpp)
target_sources(diskhb_ringd_choice PRIVATE
    network_view.cpp outage_cleanup.cpp path_view.cpp standby_policy.cpp)
target_sources(diskhb_tools PRIVATE action_episodes.cpp agent_values.cpp attribute_policy.cpp)
