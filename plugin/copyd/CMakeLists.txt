# SPDX-License-Identifier: BSD-3-Clause
# diskhb-copyd. Everything but main() is in a library, so that tests can link it.
add_library(diskhb_copyd STATIC copy_daemon.cpp target_check.cpp)
target_link_libraries(diskhb_copyd PUBLIC diskhb_ringd)

add_executable(diskhb-copyd main.cpp)
target_link_libraries(diskhb-copyd PRIVATE diskhb_copyd)
install(TARGETS diskhb-copyd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
