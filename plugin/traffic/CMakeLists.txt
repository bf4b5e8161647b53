# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_traffic PRIVATE packet_sender.cpp peer_table.cpp reconciler.cpp ring_traffic.cpp
    route_table.cpp route_tunnel.cpp peers/floating_claims.cpp peers/peer_routes.cpp peers/peer_service.cpp
    peers/subnet_survey.cpp routes/route_message.cpp routes/route_service.cpp)
target_sources(diskhb_traffic_policy PRIVATE peers/host_policy.cpp peers/host_watch.cpp peers/own_subnets.cpp
    peers/own_sources.cpp peers/peer_carrier.cpp peers/peer_policy.cpp peers/shared_subnets.cpp peers/subnet_list.cpp
    peers/subnet_watch.cpp)
target_sources(diskhb_parts PRIVATE commands/peer_text.cpp commands/route_text.cpp)
add_subdirectory(relay)
