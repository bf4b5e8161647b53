# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_health PRIVATE cluster_picture.cpp faults.cpp group_message.cpp layout.cpp layout_gaps.cpp
    relayed_ports.cpp verdict.cpp)
