# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_sites PRIVATE copy_command.cpp copy_message.cpp copy_network.cpp copy_report.cpp
    copy_runner.cpp copy_service.cpp)
target_sources(diskhb_parts PRIVATE commands/copy_attributes.cpp setup/sites.cpp)
target_sources(diskhb_command PRIVATE commands/copy_verb.cpp)

add_executable(diskhb-copyd daemon/copy_daemon.cpp daemon/main.cpp)
target_link_libraries(diskhb-copyd PRIVATE diskhb_daemon diskhb_volume)
install_program(diskhb-copyd ${CMAKE_INSTALL_SBINDIR} diskhb)
