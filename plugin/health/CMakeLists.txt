# SPDX-License-Identifier: BSD-3-Clause
# Facts in, findings out; no I/O.
target_sources(diskhb_cli PRIVATE
    cib.cpp cluster_check.cpp cluster_picture.cpp dlm_check.cpp drill_check.cpp
    faults.cpp findings.cpp maintenance_check.cpp
    network_needs.cpp host_protection.cpp layout.cpp layout_gaps.cpp protection.cpp quorum_check.cpp quorum_waits.cpp relay_firewall.cpp
    reboot_check.cpp seal_check.cpp service_check.cpp settings_check.cpp setup_check.cpp stonith_check.cpp verdict.cpp
    warnings.cpp watchdog_check.cpp)
