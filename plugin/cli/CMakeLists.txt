# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_command PRIVATE main.cpp verbs.cpp)
