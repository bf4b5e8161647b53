# SPDX-License-Identifier: BSD-3-Clause
# Emulated machines take long: only with tests/run --full. Skipped where there is no QEMU.
add_test(NAME guests COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
set_tests_properties(guests PROPERTIES
    LABELS soak
    SKIP_RETURN_CODE 77
    TIMEOUT 21600
    RUN_SERIAL ON
    ENVIRONMENT "DISKHB_BUILD=${CMAKE_BINARY_DIR}")

add_test(NAME guests.breaches COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_breaches.py)
quick_tests(guests.breaches)
