# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_status PRIVATE commands/drill_run.cpp commands/local_report.cpp commands/metrics.cpp
    commands/harmless_messages.cpp commands/log_filter.cpp commands/message_pattern.cpp
    commands/report_archive.cpp commands/saved_decisions.cpp commands/secret_filter.cpp commands/since_option.cpp
    commands/top.cpp facts/cluster_survey.cpp facts/dlm.cpp facts/manager_survey.cpp facts/network_users.cpp
    facts/node_survey.cpp facts/protection_survey.cpp facts/start_survey.cpp findings/cluster_check.cpp
    findings/dlm_check.cpp findings/host_protection.cpp findings/maintenance_check.cpp findings/network_needs.cpp
    findings/protection.cpp findings/reboot_check.cpp findings/settings_check.cpp findings/setup_check.cpp
    findings/watchdog_check.cpp group/cluster_session.cpp group/cluster_status.cpp group/corosync_client.cpp
    group/group_agent.cpp group/own_record.cpp group/record_exchange.cpp watch/action_event.cpp
    watch/alarm_gate.cpp watch/event_hook.cpp watch/level_server.cpp watch/record_keeper.cpp
    watch/record_store.cpp watch/watcher.cpp)
target_sources(diskhb_command PRIVATE commands/check_verb.cpp commands/drill_verb.cpp commands/history_verb.cpp
    commands/maintenance_verb.cpp commands/metrics_verb.cpp commands/report_verb.cpp commands/status_verb.cpp
    commands/top_verb.cpp commands/verdict_verb.cpp commands/watch_verb.cpp)
