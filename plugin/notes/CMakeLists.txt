# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_notes PRIVATE network_view.cpp path_view.cpp receipt.cpp)
