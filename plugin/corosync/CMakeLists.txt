# SPDX-License-Identifier: BSD-3-Clause
# Parses corosync.conf and derives values from it. Does not connect to Corosync.
target_sources(diskhb_common PRIVATE
    conf/conf_text.cpp conf/corosync_conf.cpp conf/link_roles.cpp conf/local_node.cpp
    conf/iops_advice.cpp conf/timer_advice.cpp)

# Clients of a running Corosync: wrappers around its libraries, based on Boost.Asio.
target_sources(diskhb_common PRIVATE
    cfg.cpp cmap.cpp connection.cpp cpg.cpp cs_error.cpp link_states.cpp node_paths.cpp quorum.cpp
    votequorum.cpp maintenance_group.cpp held_requests.cpp process_id.cpp)
