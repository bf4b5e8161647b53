# SPDX-License-Identifier: BSD-3-Clause
# Text, tables and pages for people to read.
add_library(diskhb_text STATIC
    chart.cpp json_output.cpp page.cpp path_text.cpp reply_text.cpp table.cpp text.cpp)
target_link_libraries(diskhb_text PUBLIC diskhb_daemon)
