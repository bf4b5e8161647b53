# SPDX-License-Identifier: BSD-3-Clause
# `diskhb status --cluster` runs this separate program, so that diskhb itself is not linked against
# Pacemaker's libraries. Their sonames change from release to release.
pkg_check_modules(pacemaker_api REQUIRED IMPORTED_TARGET
    pacemaker-cib pacemaker libxml-2.0)
pkg_check_modules(glib REQUIRED IMPORTED_TARGET glib-2.0)

# It frees Pacemaker's XML with free_xml(), as sbd does: Pacemaker 3 deprecates that, and has no
# other public function for it.
add_library(diskhb_cib_connection STATIC cib_connection.cpp)
target_include_directories(diskhb_cib_connection PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb)
target_link_libraries(diskhb_cib_connection PUBLIC diskhb_flags PkgConfig::pacemaker_api PkgConfig::glib)

add_executable(diskhb-pacemaker-state pacemaker_state.cpp)
each_by_itself(pacemaker_state.cpp)
set_target_properties(diskhb-pacemaker-state PROPERTIES OUTPUT_NAME pacemaker-state)
target_include_directories(diskhb-pacemaker-state PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb)
target_link_libraries(diskhb-pacemaker-state PRIVATE
    diskhb_cib_connection diskhb_pacemaker Boost::headers nlohmann_json::nlohmann_json)
# Do not use Pacemaker's deprecated interfaces.
target_compile_definitions(diskhb-pacemaker-state PRIVATE PCMK_ALLOW_DEPRECATED=0)
# Pacemaker's .pc files list more libraries than this program uses, so link only the necessary ones.
target_link_options(diskhb-pacemaker-state PRIVATE -Wl,--as-needed)
install_program(diskhb-pacemaker-state ${DISKHB_LIBEXEC_DIR} resource-agents)

# The unit beside Pacemaker.
pkg_check_modules(pacemaker_fencing REQUIRED IMPORTED_TARGET pacemaker-fencing)
add_executable(diskhb-attributes action_reporter.cpp address_keeper.cpp address_sweeper.cpp agent_reader.cpp
    attribute_writer.cpp attributes_main.cpp diskhbd_link.cpp episode_sender.cpp fencer_connection.cpp fencing_reader.cpp
    idle_question.cpp outage_cleaner.cpp pacemaker_view.cpp)
each_by_itself(fencer_connection.cpp)
set_source_files_properties(fencer_connection.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
target_include_directories(diskhb-attributes PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb)
target_link_libraries(diskhb-attributes PRIVATE diskhb_cib_connection diskhb_pacemaker
    PkgConfig::pacemaker_fencing)
target_link_options(diskhb-attributes PRIVATE -Wl,--as-needed)
optimize_less(-Og diskhb-attributes)
use_headers(diskhb_plugin_headers diskhb-attributes)
install_program(diskhb-attributes ${DISKHB_LIBEXEC_DIR} resource-agents)
