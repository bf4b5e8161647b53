# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_common PRIVATE firewall.cpp firewall_rule.cpp)
target_sources(diskhb_tools PRIVATE episode_book.cpp event_text.cpp group_message.cpp interconnect.cpp
    pacemaker_agents.cpp
    pacemaker_fencing.cpp pacemaker_nodes.cpp pacemaker_resources.cpp stop_timeouts.cpp storage_facts.cpp xml.cpp)
