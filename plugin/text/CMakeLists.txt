# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_text PRIVATE chart.cpp json_output.cpp page.cpp path_text.cpp reply_text.cpp table.cpp
    text.cpp)
