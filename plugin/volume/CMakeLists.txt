# SPDX-License-Identifier: BSD-3-Clause
# What the commands read from a volume, and write to it.
target_sources(diskhb_tools PRIVATE
    device_facts.cpp live_nodes.cpp quorum_report.cpp slot_change.cpp slot_plan.cpp slot_report.cpp
    unknown_data.cpp volume_access.cpp volume_meter.cpp volume_text.cpp)
target_sources(diskhb_common PRIVATE device_identity.cpp)
