# SPDX-License-Identifier: BSD-3-Clause
# Finds out whether the cluster runs on the network or on the ring. The command line of `diskhb
# watch` is in plugin/cli.
target_sources(diskhb_tools PRIVATE
    corosync_client.cpp event_hook.cpp event_text.cpp interconnect.cpp stream_record.cpp)
