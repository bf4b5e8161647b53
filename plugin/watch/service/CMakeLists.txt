# SPDX-License-Identifier: BSD-3-Clause
# A node's part in the process group "diskhb": diskhb-watch, and the commands that ask it.
target_sources(diskhb_cli PRIVATE
    cluster_session.cpp cluster_status.cpp group_agent.cpp watcher.cpp)
