# SPDX-License-Identifier: BSD-3-Clause
# Builds the diskhb command. Each verb (subcommand) has a file NAME_verb.cpp and an entry in
# verbs.cpp. The code that the verbs use is in a library, so that the unit tests can use it
# as well. A folder may include headers only from the folders to its left:
#   common <- volume <- quorum <- cluster <- {ring, report}
add_library(diskhb_cli STATIC
    cluster/cluster_session.cpp cluster/cluster_status.cpp cluster/conf_edit.cpp
    cluster/corosync_answer.cpp cluster/dlm_check.cpp cluster/drill_check.cpp cluster/drill_text.cpp
    cluster/group_agent.cpp cluster/last_drill.cpp cluster/maintenance_check.cpp
    cluster/network_needs.cpp cluster/network_users.cpp cluster/pacemaker_answer.cpp
    cluster/pacemaker_health.cpp cluster/removal.cpp cluster/removal_plan.cpp
    cluster/setup_apply.cpp cluster/setup_check.cpp cluster/setup_facts.cpp cluster/setup_plan.cpp
    cluster/setup_quorum.cpp cluster/setup_requirements.cpp cluster/setup_slots.cpp
    cluster/setup_text.cpp
    common/configured_rings.cpp common/copy_lag.cpp common/daemon_status.cpp common/diagnostics.cpp
    common/file.cpp common/json_output.cpp common/path_text.cpp common/relay_firewall.cpp
    common/reply_text.cpp common/table.cpp common/text.cpp common/verdict.cpp
    common/version_text.cpp quorum/quorum_attributes.cpp quorum/quorum_check.cpp
    quorum/quorum_report.cpp quorum/quorum_status_text.cpp quorum/sbd_devices.cpp
    quorum/volume_change.cpp
    report/local_report.cpp report/report_archive.cpp report/secret_filter.cpp
    ring/copy_attributes.cpp ring/metrics.cpp ring/peer_text.cpp ring/route_text.cpp ring/top.cpp
    volume/capture_file.cpp volume/device_facts.cpp volume/live_nodes.cpp volume/path_silence.cpp
    volume/pcapng.cpp volume/slot_capture.cpp volume/slot_change.cpp volume/slot_plan.cpp
    volume/slot_report.cpp volume/unknown_data.cpp volume/volume_access.cpp volume/volume_meter.cpp
    volume/volume_text.cpp
    # The pages of --report.
    common/chart.cpp common/page.cpp common/page_file.cpp volume/measure_page.cpp
    cluster/drill_page.cpp cluster/drill_trace.cpp)
compile_by_folder(diskhb_cli)
target_link_libraries(diskhb_cli PUBLIC
    diskhb_drill diskhb_quorumd_config nlohmann_json::nlohmann_json PRIVATE
    PkgConfig::blkid)
target_compile_definitions(diskhb_cli PUBLIC DISKHB_LIBEXEC_DIR="${DISKHB_LIBEXEC_DIR}")

add_executable(diskhb_command main.cpp verbs.cpp
    cluster/drill_verb.cpp cluster/setup_verb.cpp cluster/verdict_verb.cpp cluster/watch_verb.cpp
    quorum/quorum_check_verb.cpp quorum/quorum_dump_verb.cpp quorum/quorum_status_verb.cpp
    quorum/quorum_verb.cpp quorum/quorum_volumes_verb.cpp report/report_verb.cpp ring/copy_verb.cpp
    ring/maintenance_verb.cpp ring/metrics_verb.cpp ring/ping_verb.cpp ring/status_verb.cpp
    ring/top_verb.cpp volume/capture_verb.cpp volume/dump_verb.cpp volume/format_verb.cpp
    volume/info_verb.cpp volume/measure_verb.cpp volume/slot_verb.cpp)
set_target_properties(diskhb_command PROPERTIES OUTPUT_NAME diskhb)
target_link_libraries(diskhb_command PRIVATE diskhb_cli CLI11::CLI11)
install(TARGETS diskhb_command DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT diskhb)
