# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_net PRIVATE address_keeping.cpp
    address_manager.cpp arp_listener.cpp bound_sockets.cpp datagram_inbox.cpp floating.cpp frame_socket.cpp
    host_listener.cpp host_reading.cpp icmp_echo.cpp ip_address.cpp ip_prefix.cpp kernel_news.cpp mount_table.cpp neighbour_packet.cpp
    neighbour_socket.cpp netlink.cpp netlink_reply.cpp netlink_thread.cpp network_use.cpp offload.cpp packet.cpp ping_socket.cpp
    ports.cpp probe_senders.cpp raw_io.cpp storage_use.cpp trunk_socket.cpp udp_packet.cpp widest_routes.cpp)
