# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_pacemaker PRIVATE cib/pacemaker_agents.cpp cib/pacemaker_fencing.cpp
    cib/pacemaker_guards.cpp
    cib/pacemaker_nodes.cpp cib/pacemaker_resources.cpp cib/xml.cpp
    policy/action_episodes.cpp policy/agent_values.cpp policy/attribute_policy.cpp policy/outage_cleanup.cpp
    policy/stop_episodes.cpp)
target_sources(diskhb_parts PRIVATE facts/pacemaker_answer.cpp facts/pacemaker_health.cpp
    facts/service_survey.cpp findings/ban_check.cpp findings/cib.cpp findings/service_check.cpp findings/stonith_check.cpp
    findings/warnings.cpp setup/agent_removal.cpp setup/service_plan.cpp setup/wanted_services.cpp)
if(DISKHB_WITH_PACEMAKER)
    add_subdirectory(unit)
endif()
