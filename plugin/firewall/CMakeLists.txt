# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_firewall PRIVATE chain_reader.cpp detour_table.cpp evaded_filters.cpp firewall.cpp
    firewall_reader.cpp firewall_rule.cpp netfilter_socket.cpp peer_obstacles.cpp table_keeper.cpp wish.cpp)
target_sources(diskhb_parts PRIVATE findings/firewall_check.cpp)
