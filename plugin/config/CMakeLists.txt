# SPDX-License-Identifier: BSD-3-Clause
# Reads diskhb.toml, for daemons and commands alike.
target_sources(diskhb_common PRIVATE
    cluster_config.cpp host_config.cpp host_list.cpp path_config.cpp peer_config.cpp quorum_config.cpp
    quorum_rules.cpp ring_config.cpp route_config.cpp sbd_settings.cpp settings.cpp
    toml_section.cpp tuning_config.cpp volume_roles.cpp)
