# SPDX-License-Identifier: BSD-3-Clause
# Builds the diskhb command. Each verb (subcommand) has a file NAME_verb.cpp and an entry in
# verbs.cpp. The code that the verbs use is in a library, so that the unit tests can use it
# as well.
target_sources(diskhb_cli PRIVATE
    common/copy_lag.cpp common/page_file.cpp common/since_option.cpp
    quorum/quorum_status_text.cpp quorum/volume_change.cpp report/local_report.cpp
    report/report_archive.cpp report/saved_decisions.cpp report/secret_filter.cpp
    ring/copy_attributes.cpp ring/metrics.cpp
    ring/peer_text.cpp ring/route_text.cpp ring/top.cpp volume/capture_file.cpp
    volume/measure_page.cpp volume/pcapng.cpp volume/slot_capture.cpp)

add_executable(diskhb_command main.cpp verbs.cpp
    cluster/check_verb.cpp cluster/history_verb.cpp
    cluster/drill_verb.cpp cluster/setup_verb.cpp cluster/verdict_verb.cpp cluster/watch_verb.cpp
    quorum/override_verb.cpp quorum/quorum_verb.cpp report/report_verb.cpp ring/copy_verb.cpp
    ring/maintenance_verb.cpp ring/metrics_verb.cpp ring/ping_verb.cpp ring/status_verb.cpp
    ring/top_verb.cpp volume/capture_verb.cpp volume/dump_verb.cpp volume/format_verb.cpp
    volume/info_verb.cpp volume/measure_verb.cpp volume/slot_verb.cpp)
set_target_properties(diskhb_command PROPERTIES OUTPUT_NAME diskhb)
target_link_libraries(diskhb_command PRIVATE diskhb_cli CLI11::CLI11)
install(TARGETS diskhb_command DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
