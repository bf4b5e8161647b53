# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_setup PRIVATE conf_agreement.cpp conf_steps.cpp firewall_plan.cpp former_name.cpp growth.cpp
    job_process.cpp manager_plan.cpp node_supply.cpp plan_obstacles.cpp plan_words.cpp planned_conf.cpp
    planned_config.cpp setup_job.cpp setup_placement.cpp setup_plan.cpp setup_requirements.cpp setup_slots.cpp
    setup_steps.cpp setup_survey.cpp team.cpp volume_survey.cpp wanted_layout.cpp)
target_sources(diskhb_command PRIVATE commands/setup_verb.cpp)
