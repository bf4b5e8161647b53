# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_plan PRIVATE conf_edit.cpp config_edit.cpp plan.cpp plan_facts.cpp)
