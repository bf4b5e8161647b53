# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_history PRIVATE episode_book.cpp event_text.cpp grouping.cpp history_text.cpp
    interconnect.cpp merge.cpp outage_story.cpp outages.cpp present.cpp record_file.cpp topics.cpp words.cpp)
