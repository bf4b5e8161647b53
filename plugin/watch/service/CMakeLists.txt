# SPDX-License-Identifier: BSD-3-Clause
# A node's part in the process group "diskhb": diskhb-watch, and the commands that ask it.
add_library(diskhb_watch_service STATIC
    cluster_session.cpp cluster_status.cpp group_agent.cpp watcher.cpp)
target_link_libraries(diskhb_watch_service PUBLIC diskhb_health)
