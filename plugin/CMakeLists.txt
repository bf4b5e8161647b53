# SPDX-License-Identifier: BSD-3-Clause
# The programs that connect the library to the cluster stack; all are built into one folder. This
# file has the targets and what each may use. The folders add their sources
# (doc/design/architecture.md).
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# tests/style links each of these with nothing but what it names here.
function(add_folder target)
    add_library(${target} STATIC)
    target_include_directories(${target} PUBLIC ${PROJECT_SOURCE_DIR})
    target_link_libraries(${target} PUBLIC diskhb_internal ${ARGN})
    set_property(GLOBAL APPEND PROPERTY diskhb_folders ${target})
endfunction()

# The largest targets come first, so that no processor idles at the end of the build.
add_executable(diskhb_command)
set_target_properties(diskhb_command PROPERTIES OUTPUT_NAME diskhb)
target_link_libraries(diskhb_command PRIVATE diskhb_cli CLI11::CLI11)
install(TARGETS diskhb_command DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)

# The command.
add_folder(diskhb_status diskhb_firewall diskhb_history diskhb_pacemaker diskhb_volume_tools)
add_folder(diskhb_setup diskhb_status)
add_folder(diskhb_cli diskhb_drill diskhb_setup)
add_folder(diskhb_drill diskhb_status)
add_folder(diskhb_history diskhb_daemon diskhb_host diskhb_text)
add_folder(diskhb_pacemaker diskhb_daemon diskhb_host diskhb_quorum_keys PRIVATE PkgConfig::xml)
add_folder(diskhb_volume_tools diskhb_text diskhb_volume PRIVATE PkgConfig::blkid)
add_folder(diskhb_text nlohmann_json::nlohmann_json)
target_link_libraries(diskhb_status PRIVATE PkgConfig::isal)
target_compile_definitions(diskhb_status PRIVATE DISKHB_LIBEXEC_DIR="${DISKHB_LIBEXEC_DIR}")

# The daemons.
add_folder(diskhb_traffic diskhb_paths diskhb_traffic_policy diskhb_volume)
add_folder(diskhb_paths diskhb_firewall diskhb_paths_policy diskhb_ring)
add_folder(diskhb_quorum diskhb_daemon diskhb_quorum_keys diskhb_quorum_lease diskhb_volume)
add_folder(diskhbd_parts diskhb_sites diskhb_traffic)
add_folder(diskhb_sensor diskhb_config)
add_folder(diskhb_sites diskhb_daemon diskhb_host)
add_folder(diskhb_ring diskhb_daemon diskhb_host)
add_folder(diskhb_traffic_policy diskhb_paths_policy)
add_folder(diskhb_paths_policy diskhb_sensor)
add_folder(diskhb_quorum_keys diskhb_config diskhb_quorum_terms)
add_folder(diskhb_quorum_lease diskhb_quorum_terms)
add_folder(diskhb_quorum_terms)

# What they share.
add_folder(diskhb_volume diskhb_host)
add_folder(diskhb_firewall diskhb_host)
add_folder(diskhb_host diskhb_config)
add_folder(diskhb_daemon diskhb_config PRIVATE CLI11::CLI11 PkgConfig::systemd)
add_folder(diskhb_config diskhb_corosync diskhb_notes)
add_folder(diskhb_corosync diskhb_net Threads::Threads spdlog::spdlog tomlplusplus::tomlplusplus
    nlohmann_json::nlohmann_json PkgConfig::votequorum PkgConfig::quorum PkgConfig::cmap PkgConfig::cfg
    PkgConfig::cpg PkgConfig::corosync_common PkgConfig::qb ${CMAKE_DL_LIBS})
add_folder(diskhb_notes diskhb_net)
add_folder(diskhb_net PkgConfig::mnl PRIVATE PkgConfig::mount)

foreach(folder cli config control corosync daemon diskhbd drill firewall history host net notes pacemaker
        paths quorum ring sensor setup sites status text traffic volume)
    add_subdirectory(${folder})
endforeach()

set(pure diskhb_net diskhb_notes diskhb_paths_policy diskhb_quorum_lease diskhb_quorum_terms)
set(daemons diskhb_paths diskhb_quorum diskhb_ring diskhb_sensor diskhb_traffic diskhb_traffic_policy)
set(shared_and_mains diskhb_config diskhb_corosync diskhb_daemon diskhb_firewall diskhb_host
    diskhb_quorum_keys diskhb_sites diskhb_volume diskhbd_parts diskhbd diskhb-quorumd diskhb-copyd)
set(command diskhb_cli diskhb_command diskhb_drill diskhb_history diskhb_pacemaker diskhb_setup
    diskhb_status diskhb_text diskhb_volume_tools)
optimize_less(-O1 ${daemons})
optimize_less(-Og ${shared_and_mains} ${command})
use_headers(diskhb_library_headers ${pure})
use_headers(diskhb_plugin_headers ${daemons} ${shared_and_mains})
# The command has most of the code, and carries no packet. So the packages optimize it less.
if(DISKHB_COMMAND_LEVEL)
    add_headers(diskhb_command_headers ${plugin_headers})
    foreach(target diskhb_command_headers ${command})
        target_compile_options(${target} PRIVATE ${DISKHB_COMMAND_LEVEL})
    endforeach()
    use_headers(diskhb_command_headers ${command})
else()
    use_headers(diskhb_plugin_headers ${command})
endif()
