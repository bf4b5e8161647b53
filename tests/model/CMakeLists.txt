# SPDX-License-Identifier: BSD-3-Clause
# Spin checks all states of the model of the quorum lease.
add_test(NAME model.lease
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_CURRENT_BINARY_DIR}/lease)
set_tests_properties(model.lease PROPERTIES LABELS model ${DISKHB_COMPUTES_ON_ALL} TIMEOUT 1800)
