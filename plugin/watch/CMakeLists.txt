# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_tools PRIVATE alarm_gate.cpp event_hook.cpp)
target_sources(diskhb_cli PRIVATE level_server.cpp watcher.cpp)
