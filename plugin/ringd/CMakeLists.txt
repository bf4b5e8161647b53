# SPDX-License-Identifier: BSD-3-Clause
# The choice between network and ring, and the pure part of the sensor, so that the simulator needs nothing else.
add_library(diskhb_ringd_choice STATIC
    choice/blame_policy.cpp choice/cluster_map.cpp choice/copy_policy.cpp choice/flow_judge.cpp choice/network_judge.cpp
    choice/closing_policy.cpp choice/path_policy.cpp choice/quorum_forecast.cpp choice/receipt.cpp
    choice/side_ranking.cpp choice/split_evidence.cpp sense/client_evidence.cpp
    sense/host_sensor.cpp sense/host_signs.cpp sense/inquiry.cpp sense/relay_proof.cpp sense/sensed_network.cpp)
target_include_directories(diskhb_ringd_choice PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_ringd_choice PUBLIC diskhb_internal diskhb_net)

# What saves the decisions, and the relay's policy, so that the replay needs no other part of diskhbd.
add_library(diskhb_ringd_replay STATIC
    replay/decision_store.cpp replay/path_recorder.cpp replay/reason_watch.cpp replay/step_tape.cpp
    relay/relay_policy.cpp relay/relay_recorder.cpp)
target_link_libraries(diskhb_ringd_replay PUBLIC diskhb_common)

# The way of a packet between the interface and the engine, which is fully optimized.
add_library(diskhb_ringd_tunnel STATIC
    tunnel/route_table.cpp tunnel/route_tunnel.cpp tunnel/tun_device.cpp tunnel/tun_reader.cpp
    tunnel/packet_sender.cpp tunnel/peer_table.cpp tunnel/tunnel.cpp)
target_link_libraries(diskhb_ringd_tunnel PUBLIC diskhb_common)

# diskhbd. Everything but main() is in a library, so that tests can link it. The library has these
# layers, each of which uses only the layers before it: choice; config; sense, kernel, tunnel and copy; link; tap; episode and replay; path;
# route and peer; relay; the files in this directory.
add_library(diskhb_ringd STATIC
    config/node_list.cpp config/running_addresses.cpp config/running_settings.cpp
    copy/copy_command.cpp copy/copy_message.cpp copy/copy_network.cpp copy/copy_report.cpp
    copy/copy_runner.cpp copy/copy_service.cpp
    episode/episode_finder.cpp episode/episode_journal.cpp episode/episode_list.cpp episode/episode_service.cpp
    episode/nic_signs.cpp episode/node_signs.cpp episode/pair_signs.cpp episode/ring_sights.cpp episode/scene.cpp
    episode/sign.cpp
    kernel/detour_table.cpp kernel/netfilter_socket.cpp kernel/reconciler.cpp kernel/table_keeper.cpp
    kernel/chain_reader.cpp kernel/evaded_filters.cpp kernel/wish.cpp
    link/change_log.cpp link/last_resort.cpp link/ring_interface.cpp link/ring_traffic.cpp link/running_ring.cpp
    route/route_message.cpp route/route_service.cpp
    tap/packet_log.cpp tap/packet_tap.cpp tap/tap_table.cpp tap/tapped_flow.cpp
    sense/link_monitor.cpp sense/network_watch.cpp sense/peer_probe.cpp sense/probe_socket.cpp sense/roll_call.cpp
    sense/forwarding_watch.cpp sense/host_reader.cpp sense/reading_plan.cpp sense/sensor.cpp sense/snapshot.cpp
    path/flow_watch.cpp path/link_muter.cpp path/manager_watch.cpp path/path_report.cpp path/path_service.cpp
    path/loss_proof.cpp path/loss_report.cpp path/services_report.cpp
    peer/floating_claims.cpp peer/host_policy.cpp peer/host_watch.cpp
    peer/own_subnets.cpp peer/shared_subnets.cpp peer/subnet_list.cpp peer/subnet_survey.cpp peer/subnet_watch.cpp
    peer/peer_policy.cpp peer/peer_routes.cpp peer/peer_service.cpp
    relay/address_claims.cpp relay/cut_ports.cpp relay/lent_port.cpp
    relay/next_hops.cpp relay/relay_report.cpp relay/port_inlet.cpp relay/relay_message.cpp relay/relay_service.cpp
    control_protocol.cpp daemon.cpp)
target_link_libraries(diskhb_ringd PUBLIC diskhb_ringd_replay diskhb_ringd_tunnel)

add_executable(diskhbd main.cpp)
target_link_libraries(diskhbd PRIVATE diskhb_ringd)
install(TARGETS diskhbd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
