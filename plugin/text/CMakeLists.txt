# SPDX-License-Identifier: BSD-3-Clause
# Text, tables and pages for people to read.
target_sources(diskhb_tools PRIVATE
    chart.cpp json_output.cpp page.cpp path_text.cpp reply_text.cpp table.cpp text.cpp)
