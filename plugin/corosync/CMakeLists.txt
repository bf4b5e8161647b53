# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_corosync PRIVATE cfg.cpp cmap.cpp connection.cpp cpg.cpp cs_error.cpp held_requests.cpp
    link_states.cpp maintenance_group.cpp node_paths.cpp process_id.cpp quorum.cpp votequorum.cpp
    conf/conf_text.cpp conf/corosync_conf.cpp conf/iops_advice.cpp conf/link_roles.cpp conf/local_node.cpp
    conf/timer_advice.cpp)
