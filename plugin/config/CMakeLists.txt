# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_config PRIVATE cluster_config.cpp host_config.cpp host_list.cpp ring_config.cpp
    settings.cpp toml_section.cpp)
