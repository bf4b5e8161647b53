# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_paths PRIVATE flow_watch.cpp forecast_report.cpp link_muter.cpp loss_proof.cpp loss_report.cpp
    manager_watch.cpp outlook.cpp path_core.cpp path_report.cpp path_service.cpp services_report.cpp episode/episode_finder.cpp
    episode/episode_journal.cpp episode/episode_list.cpp episode/episode_service.cpp episode/nic_signs.cpp
    episode/node_signs.cpp episode/pair_signs.cpp episode/repair_proof.cpp episode/ring_sights.cpp
    episode/scene.cpp episode/sign.cpp
    replay/decision_store.cpp replay/path_recorder.cpp replay/reason_watch.cpp replay/step_tape.cpp
    tap/packet_log.cpp tap/packet_tap.cpp tap/tapped_flow.cpp)
target_sources(diskhb_paths_policy PRIVATE policy/arrival.cpp policy/blame_policy.cpp
    policy/cluster_map.cpp policy/copy_policy.cpp policy/forecast.cpp policy/gate.cpp
    policy/likeness.cpp policy/partition_map.cpp policy/path_policy.cpp policy/side_ranking.cpp)
