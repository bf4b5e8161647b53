# SPDX-License-Identifier: BSD-3-Clause
# Gathers the facts that plugin/health judges.
target_sources(diskhb_cli PRIVATE
    cluster_survey.cpp network_users.cpp node_survey.cpp quorum_survey.cpp service_survey.cpp
    protection_survey.cpp relay_survey.cpp start_survey.cpp)
