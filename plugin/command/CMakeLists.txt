# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_command_base PRIVATE daemon_status.cpp findings.cpp page_file.cpp)
