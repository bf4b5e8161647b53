# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_sensor PRIVATE client_evidence.cpp flow_judge.cpp forwarding_watch.cpp frame_exchange.cpp host_reader.cpp
    host_sensor.cpp host_signs.cpp inquiry.cpp link_monitor.cpp network_judge.cpp network_watch.cpp
    node_hearing.cpp peer_probe.cpp probe_datagram.cpp probe_rounds.cpp probe_socket.cpp reading_plan.cpp
    relay_proof.cpp roll_call.cpp running_settings.cpp sensed_network.cpp sensor.cpp sensor_core.cpp snapshot.cpp)
