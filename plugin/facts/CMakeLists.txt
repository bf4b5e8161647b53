# SPDX-License-Identifier: BSD-3-Clause
# Gathers the facts that plugin/health judges.
add_library(diskhb_facts STATIC
    cluster_survey.cpp network_users.cpp node_survey.cpp quorum_survey.cpp)
target_link_libraries(diskhb_facts PUBLIC diskhb_watch_service)
