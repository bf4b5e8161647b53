# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_quorumd_lease PRIVATE majority.cpp node_slots.cpp partition.cpp timing.cpp volume_relation.cpp)
target_sources(diskhb_ringd_choice PRIVATE path_view.cpp standby_policy.cpp)
