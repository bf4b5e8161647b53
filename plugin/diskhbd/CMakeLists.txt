# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhbd_parts PRIVATE control_protocol.cpp daemon.cpp last_resort.cpp node_list.cpp
    running_addresses.cpp)

add_executable(diskhbd main.cpp)
target_link_libraries(diskhbd PRIVATE diskhbd_parts)
install_program(diskhbd ${CMAKE_INSTALL_SBINDIR} diskhb)
