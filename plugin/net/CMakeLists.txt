# SPDX-License-Identifier: BSD-3-Clause
# Kernel networking: addresses, packets, netlink. Contains no policy.
add_library(diskhb_net STATIC
    bound_sockets.cpp datagram_inbox.cpp host_listener.cpp icmp_echo.cpp ip_address.cpp ip_prefix.cpp netlink.cpp
    floating.cpp neighbour_packet.cpp neighbour_socket.cpp netlink_thread.cpp network_use.cpp offload.cpp packet.cpp ping_socket.cpp ports.cpp
    probe_senders.cpp raw_io.cpp udp_packet.cpp
    host_reading.cpp netlink_reply.cpp storage_use.cpp widest_routes.cpp)
target_include_directories(diskhb_net PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_net PUBLIC diskhb_internal PkgConfig::mnl)
