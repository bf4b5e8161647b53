# SPDX-License-Identifier: BSD-3-Clause
# Plans the set-up and the removal, and carries them out on all nodes.
target_sources(diskhb_cli PRIVATE
    conf_agreement.cpp config_edit.cpp growth.cpp layout.cpp node_supply.cpp sites.cpp wanted_state.cpp
    conf_edit.cpp conf_steps.cpp job_process.cpp removal_plan.cpp ring_place.cpp service_plan.cpp setup_job.cpp
    setup_plan.cpp setup_quorum.cpp setup_requirements.cpp setup_slots.cpp setup_survey.cpp team.cpp)
