# SPDX-License-Identifier: BSD-3-Clause
# Reads diskhb.toml, for daemons and commands alike.
add_library(diskhb_config STATIC
    cluster_config.cpp host_config.cpp path_config.cpp peer_config.cpp quorum_config.cpp
    quorum_rules.cpp ring_config.cpp route_config.cpp sbd_settings.cpp
    toml_section.cpp tuning_config.cpp volume_roles.cpp)
target_link_libraries(diskhb_config PUBLIC 
    diskhb_corosync_conf diskhb_quorumd_lease diskhb_ringd_choice tomlplusplus::tomlplusplus
    nlohmann_json::nlohmann_json)
