# SPDX-License-Identifier: BSD-3-Clause
# Code that all daemons share: main loop, control socket, start-up.
add_library(diskhb_daemon STATIC
    control_call.cpp control_reply.cpp control_server.cpp main_loop.cpp
    maintenance.cpp process.cpp program.cpp startup_wait.cpp)
target_include_directories(diskhb_daemon PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(diskhb_daemon PUBLIC
    diskhb_config diskhb_host spdlog::spdlog
    nlohmann_json::nlohmann_json PRIVATE diskhb_corosync CLI11::CLI11 PkgConfig::systemd)
