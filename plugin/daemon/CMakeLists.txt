# SPDX-License-Identifier: BSD-3-Clause
# Code that all daemons share: configuration files, control socket, process setup.
add_library(diskhb_daemon STATIC
    child_process.cpp cluster_config.cpp control_call.cpp control_reply.cpp control_server.cpp
    feature_report.cpp main_loop.cpp process.cpp program.cpp service_account.cpp startup_wait.cpp
    toml_section.cpp maintenance.cpp firewall.cpp firewall_rule.cpp peer_obstacles.cpp
    programs.cpp)
target_include_directories(diskhb_daemon PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_daemon PUBLIC
    diskhb_corosync_conf diskhb_internal tomlplusplus::tomlplusplus spdlog::spdlog
    nlohmann_json::nlohmann_json PRIVATE diskhb_corosync CLI11::CLI11 PkgConfig::systemd)
