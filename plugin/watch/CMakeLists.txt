# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_tools PRIVATE alarm_gate.cpp event_hook.cpp)
target_sources(diskhb_cli PRIVATE action_event.cpp level_server.cpp record_keeper.cpp record_store.cpp watcher.cpp)
