# SPDX-License-Identifier: BSD-3-Clause
# Parses corosync.conf and derives values from it. Does not connect to Corosync.
add_library(diskhb_corosync_conf STATIC
    conf/conf_text.cpp conf/corosync_conf.cpp conf/link_roles.cpp conf/local_node.cpp
    conf/iops_advice.cpp conf/timer_advice.cpp)
target_link_libraries(diskhb_corosync_conf PUBLIC diskhb_net)

# Clients of a running Corosync: wrappers around its libraries, based on Boost.Asio.
add_library(diskhb_corosync STATIC
    cfg.cpp cmap.cpp connection.cpp cpg.cpp cs_error.cpp link_states.cpp node_paths.cpp quorum.cpp
    votequorum.cpp maintenance_group.cpp held_requests.cpp)
target_link_libraries(diskhb_corosync PUBLIC diskhb_corosync_conf Threads::Threads
    PkgConfig::votequorum PkgConfig::quorum PkgConfig::cmap PkgConfig::cfg PkgConfig::cpg
    PkgConfig::corosync_common PkgConfig::qb ${CMAKE_DL_LIBS})
