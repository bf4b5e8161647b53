# SPDX-License-Identifier: BSD-3-Clause
# The programs that connect the library to the cluster stack; all are built into one folder. This
# file has the targets and what each may use. The folders add their sources
# (doc/design/architecture.md).
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# The library of a folder. It can use only those that are added before it, and tests/style links it
# with nothing but what it names here.
function(add_folder target)
    get_property(below GLOBAL PROPERTY diskhb_folders)
    foreach(used ${ARGN})
        string(FIND ${used} diskhb at)
        if(at EQUAL 0 AND NOT used IN_LIST below)
            message(FATAL_ERROR "${target} must not use ${used}, which is no folder below it")
        endif()
    endforeach()
    add_library(${target} STATIC)
    target_include_directories(${target} PUBLIC ${PROJECT_SOURCE_DIR})
    target_link_libraries(${target} PUBLIC diskhb_internal ${ARGN})
    set_property(GLOBAL APPEND PROPERTY diskhb_folders ${target})
endfunction()
# A further unity unit, FOLDER_NAME, in the library of each folder. It has compiler options of its own,
# and a program links it only if it calls it.
function(add_units name)
    foreach(folder ${ARGN})
        add_library(${folder}_${name} OBJECT)
        get_target_property(used ${folder} LINK_LIBRARIES)
        target_include_directories(${folder}_${name} PRIVATE ${PROJECT_SOURCE_DIR})
        target_link_libraries(${folder}_${name} PRIVATE ${used})
        target_sources(${folder} PRIVATE $<TARGET_OBJECTS:${folder}_${name}>)
    endforeach()
endfunction()

# The verbs of all folders are one unit, since CLI11 takes long to compile. It comes first, so that no
# processor idles at the end of the build.
add_executable(diskhb_command)
set_target_properties(diskhb_command PROPERTIES OUTPUT_NAME diskhb)
target_link_libraries(diskhb_command PRIVATE diskhb_setup CLI11::CLI11)
install_program(diskhb_command ${CMAKE_INSTALL_SBINDIR} diskhb)

add_folder(diskhb_net PkgConfig::mnl PRIVATE PkgConfig::mount)
add_folder(diskhb_text nlohmann_json::nlohmann_json)
add_folder(diskhb_notes diskhb_net)
add_folder(diskhb_corosync diskhb_net Threads::Threads spdlog::spdlog tomlplusplus::tomlplusplus
    nlohmann_json::nlohmann_json PkgConfig::votequorum PkgConfig::quorum PkgConfig::cmap PkgConfig::cfg
    PkgConfig::cpg PkgConfig::corosync_common PkgConfig::qb ${CMAKE_DL_LIBS})
add_folder(diskhb_config diskhb_corosync diskhb_notes)
add_folder(diskhb_daemon diskhb_config PRIVATE CLI11::CLI11 PkgConfig::systemd)
add_folder(diskhb_host diskhb_config)
add_folder(diskhb_command_base diskhb_daemon diskhb_host diskhb_text)
add_folder(diskhb_firewall diskhb_command_base)
add_folder(diskhb_history diskhb_daemon diskhb_host diskhb_text)
add_folder(diskhb_volume diskhb_command_base PRIVATE PkgConfig::blkid)
add_folder(diskhb_health diskhb_history)
add_folder(diskhb_plan diskhb_firewall diskhb_health diskhb_volume)
add_folder(diskhb_ring diskhb_plan)
add_folder(diskhb_sensor diskhb_config)
add_folder(diskhb_paths diskhb_ring diskhb_sensor)
add_folder(diskhb_traffic diskhb_paths)
add_folder(diskhb_sites diskhb_health diskhb_volume)
add_folder(diskhb_quorum diskhb_ring)
add_folder(diskhb_pacemaker diskhb_ring PRIVATE PkgConfig::xml)
# What the preceding folders have for the command alone. It is one unit, since even an empty one takes seconds.
add_folder(diskhb_parts diskhb_pacemaker diskhb_quorum diskhb_sites diskhb_traffic
    PRIVATE PkgConfig::blkid PkgConfig::xml)
target_compile_definitions(diskhb_parts PRIVATE DISKHB_LIBEXEC_DIR="${DISKHB_LIBEXEC_DIR}")
add_folder(diskhb_drill diskhb_parts)
add_folder(diskhb_status diskhb_drill PRIVATE PkgConfig::isal)
add_folder(diskhb_setup diskhb_status)
add_folder(diskhbd_parts diskhb_sites diskhb_traffic)
# The daemon of the quorum disk stands apart from its folder's library, so that the command builds
# without it.
add_folder(diskhb_quorumd diskhb_quorum)

add_units(policy diskhb_paths diskhb_traffic)
add_units(terms diskhb_quorum)
add_units(lease diskhb_quorumd)

foreach(folder cli command config control corosync daemon diskhbd drill firewall health history host net notes
        pacemaker paths plan quorum ring sensor setup sites status text traffic volume)
    add_subdirectory(${folder})
endforeach()

set(pure diskhb_net diskhb_notes diskhb_paths_policy diskhb_quorum_terms diskhb_quorumd_lease)
set(daemons diskhb_paths diskhb_quorumd diskhb_ring diskhb_sensor diskhb_traffic diskhb_traffic_policy)
set(shared_and_mains diskhb_config diskhb_corosync diskhb_daemon diskhb_firewall diskhb_host
    diskhb_quorum diskhb_sites diskhb_volume diskhbd_parts diskhbd diskhb-quorumd diskhb-copyd)
set(command diskhb_command diskhb_command_base diskhb_drill diskhb_health diskhb_history diskhb_pacemaker
    diskhb_plan diskhb_setup diskhb_status diskhb_text diskhb_parts)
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
