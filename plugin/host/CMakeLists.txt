# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_host PRIVATE address_conflict.cpp child_process.cpp corosync_answer.cpp drill_mark.cpp
    file.cpp network_record.cpp programs.cpp remote.cpp service_account.cpp state_file.cpp)
