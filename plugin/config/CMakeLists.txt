# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_config PRIVATE cluster_config.cpp host_config.cpp host_list.cpp path_config.cpp
    peer_config.cpp ring_config.cpp route_config.cpp settings.cpp toml_section.cpp tuning_config.cpp
    volume_roles.cpp)
