# SPDX-License-Identifier: BSD-3-Clause
# The programs that connect the library to the cluster stack. doc/design/architecture.md shows which
# folder may use which. All programs are built into one folder.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# Most of the time of a build goes into the templates of Asio, JSON and fmt, once for each target.
# So the folders add their sources to three libraries, and tests/style/check keeps them apart.
# What the daemons and the command share.
add_library(diskhb_common STATIC)
target_link_libraries(diskhb_common
    PUBLIC diskhb_net diskhb_quorumd_lease diskhb_ringd_choice Threads::Threads spdlog::spdlog
    tomlplusplus::tomlplusplus nlohmann_json::nlohmann_json PkgConfig::votequorum PkgConfig::quorum
    PkgConfig::cmap PkgConfig::cfg PkgConfig::cpg PkgConfig::corosync_common PkgConfig::qb ${CMAKE_DL_LIBS}
    PRIVATE CLI11::CLI11 PkgConfig::systemd)
# The command's sources that need nothing of plugin/health, and the others.
add_library(diskhb_tools STATIC)
target_link_libraries(diskhb_tools PUBLIC diskhb_common PRIVATE PkgConfig::blkid PkgConfig::isal PkgConfig::xml)
add_library(diskhb_cli STATIC)
target_link_libraries(diskhb_cli PUBLIC diskhb_tools)

# The largest targets come first, so that no processor idles at the end of the build.
foreach(part cli ringd quorumd copyd control net corosync config host daemon text volume rules model
        history health group facts watch drill setup)
    add_subdirectory(${part})
endforeach()
if(DISKHB_WITH_PACEMAKER)
    add_subdirectory(pacemaker)
endif()
set(daemons diskhb_ringd diskhb_ringd_replay diskhb_quorumd diskhb_copyd)
set(common_and_mains diskhb_common diskhbd diskhb-quorumd diskhb-copyd)
set(command diskhb_tools diskhb_cli diskhb_command)
optimize_less(-O1 ${daemons})
optimize_less(-Og ${common_and_mains} ${command})
use_headers(diskhb_library_headers diskhb_net diskhb_quorumd_lease diskhb_ringd_choice diskhb_ringd_tunnel)
use_headers(diskhb_plugin_headers ${daemons} ${common_and_mains})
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
