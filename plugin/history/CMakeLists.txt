# SPDX-License-Identifier: BSD-3-Clause
# From the episodes of all nodes to outages and their words; no I/O.
target_sources(diskhb_cli PRIVATE
    grouping.cpp history_text.cpp merge.cpp outage_story.cpp outages.cpp present.cpp topics.cpp words.cpp)
