# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_volume PRIVATE device_identity.cpp path_silence.cpp storage_facts.cpp volume_check.cpp
    volume_interfaces.cpp)
target_sources(diskhb_parts PRIVATE commands/capture_file.cpp commands/copy_lag.cpp
    commands/measure_page.cpp commands/pcapng.cpp commands/slot_capture.cpp facts/placement_survey.cpp
    findings/placement_check.cpp findings/seal_check.cpp tools/device_facts.cpp tools/key_maker.cpp
    tools/live_nodes.cpp tools/placement_reader.cpp tools/slot_change.cpp tools/slot_plan.cpp
    tools/slot_report.cpp tools/unknown_data.cpp tools/volume_access.cpp tools/volume_meter.cpp
    tools/volume_text.cpp)
target_sources(diskhb_command PRIVATE commands/capture_verb.cpp commands/dump_verb.cpp
    commands/format_verb.cpp commands/info_verb.cpp commands/measure_verb.cpp commands/slot_verb.cpp)
