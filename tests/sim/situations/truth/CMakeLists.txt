# SPDX-License-Identifier: BSD-3-Clause
# Compares status and history with what has happened; see README.md.
add_library(situation_truth STATIC chronicle.cpp hearing.cpp recorder.cpp statements.cpp)
target_link_libraries(situation_truth PUBLIC situation_protocol diskhb_history diskhb_pacemaker)
add_executable(truth_sim main.cpp)
target_link_libraries(truth_sim PRIVATE situation_truth)
optimize_less(-Og situation_truth truth_sim)
use_headers(diskhb_plugin_headers situation_truth)

add_test(NAME situations.truth COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --fixed --count 150 --jobs 1)
set_tests_properties(situations.truth PROPERTIES ${DISKHB_COMPUTES} TIMEOUT 900 COST 50
    ENVIRONMENT "DISKHB_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
quick_tests(situations.truth)
