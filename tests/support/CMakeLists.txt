# SPDX-License-Identifier: BSD-3-Clause
# Simulated devices and volumes, in memory and in virtual time.
add_library(diskhb_test_support STATIC sim_device.cpp sim_intruder.cpp sim_volume.cpp source_path.cpp)
use_headers(diskhb_library_headers diskhb_test_support)
# Only this source depends on the place of the checkout, so ccache can reuse all others.
set_source_files_properties(source_path.cpp PROPERTIES COMPILE_DEFINITIONS DISKHB_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_include_directories(diskhb_test_support PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(diskhb_test_support PUBLIC diskhb diskhb_internal)
