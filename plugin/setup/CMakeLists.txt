# SPDX-License-Identifier: BSD-3-Clause
# Plans the set-up and the removal, and carries them out on all nodes.
target_sources(diskhb_cli PRIVATE
    agent_removal.cpp conf_agreement.cpp conf_edit.cpp conf_steps.cpp config_edit.cpp firewall_plan.cpp
    former_name.cpp former_rings.cpp
    growth.cpp job_process.cpp node_supply.cpp plan_facts.cpp plan_obstacles.cpp plan_words.cpp
    planned_conf.cpp planned_config.cpp relay_plan.cpp ring_place.cpp service_plan.cpp setup_job.cpp
    setup_plan.cpp setup_quorum.cpp setup_requirements.cpp setup_slots.cpp setup_steps.cpp
    setup_survey.cpp sites.cpp team.cpp volume_survey.cpp wanted_layout.cpp wanted_rings.cpp)
