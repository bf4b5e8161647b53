# SPDX-License-Identifier: BSD-3-Clause
# `diskhb status --cluster` runs this separate program, so that diskhb itself is not linked against
# Pacemaker's libraries. Their sonames change from release to release.
pkg_check_modules(pacemaker_api REQUIRED IMPORTED_TARGET
    pacemaker-cib pacemaker libxml-2.0)

add_executable(diskhb-pacemaker-state pacemaker_state.cpp)
each_by_itself(pacemaker_state.cpp)
set_target_properties(diskhb-pacemaker-state PROPERTIES OUTPUT_NAME pacemaker-state)
target_include_directories(diskhb-pacemaker-state PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb)
target_link_libraries(diskhb-pacemaker-state PRIVATE
    diskhb_common Boost::headers PkgConfig::pacemaker_api nlohmann_json::nlohmann_json)
# Do not use Pacemaker's deprecated interfaces.
target_compile_definitions(diskhb-pacemaker-state PRIVATE PCMK_ALLOW_DEPRECATED=0)
# Pacemaker's .pc files list more libraries than this program uses, so link only the necessary ones.
target_link_options(diskhb-pacemaker-state PRIVATE -Wl,--as-needed)
install(TARGETS diskhb-pacemaker-state DESTINATION ${DISKHB_LIBEXEC_DIR}
    COMPONENT resource-agents)
