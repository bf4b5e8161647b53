# SPDX-License-Identifier: BSD-3-Clause
# diskhbd. Everything but main() is in a library, so that tests can link it. The library has these
# layers, each of which uses only the layers before it: config; tunnel and copy; link; route and peer;
# the files in this directory.
add_library(diskhb_ringd STATIC
    config/address_conflict.cpp config/config.cpp config/node_list.cpp config/route_config.cpp
    config/peer_config.cpp config/scheduling_config.cpp config/tuning_config.cpp
    config/volume_check.cpp config/volume_roles.cpp
    tunnel/route_table.cpp tunnel/route_tunnel.cpp tunnel/tun_device.cpp tunnel/tun_reader.cpp
    tunnel/peer_table.cpp tunnel/tunnel.cpp
    copy/copy_command.cpp copy/copy_message.cpp copy/copy_network.cpp copy/copy_report.cpp
    copy/copy_runner.cpp copy/copy_service.cpp
    link/change_log.cpp link/ring_interface.cpp link/running_ring.cpp link/stall_watch.cpp
    route/route_message.cpp route/route_service.cpp
    route/route_service_kernel.cpp
    peer/link_monitor.cpp peer/peer_policy.cpp peer/peer_probe.cpp peer/peer_routes.cpp
    peer/peer_service.cpp peer/probe_socket.cpp
    control_protocol.cpp daemon.cpp)
target_link_libraries(diskhb_ringd PUBLIC diskhb_daemon diskhb_corosync nlohmann_json::nlohmann_json)

add_executable(diskhbd main.cpp)
target_link_libraries(diskhbd PRIVATE diskhb_ringd)
install(TARGETS diskhbd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
