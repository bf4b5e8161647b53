# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_tools PRIVATE drill_page.cpp drill_script.cpp drill_text.cpp drill_trace.cpp)
target_sources(diskhb_cli PRIVATE drill_run.cpp)
