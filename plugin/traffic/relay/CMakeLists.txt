# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_traffic PRIVATE cut_ports.cpp lent_port.cpp port_inlet.cpp relay_message.cpp
    relay_recorder.cpp relay_report.cpp relay_service.cpp)
target_sources(diskhb_traffic_policy PRIVATE address_claims.cpp next_hops.cpp relay_broker.cpp relay_policy.cpp)
target_sources(diskhb_parts PRIVATE commands/relay_status.cpp facts/relay_survey.cpp
    findings/relay_check.cpp setup/relay_plan.cpp)
