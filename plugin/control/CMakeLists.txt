# SPDX-License-Identifier: BSD-3-Clause
# The structs for the JSON output are defined in headers, so there is no library. The build runs
# diskhb_schema, which writes a JSON Schema for the output of each command.
add_executable(diskhb_schema schema.cpp)
target_link_libraries(diskhb_schema PRIVATE diskhb_internal nlohmann_json::nlohmann_json)
target_include_directories(diskhb_schema PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(diskhb_schema PRIVATE -Og)  # compiles fastest
add_custom_command(TARGET diskhb_schema POST_BUILD
    COMMAND diskhb_schema ${PROJECT_BINARY_DIR}/schema VERBATIM)
install(DIRECTORY ${PROJECT_BINARY_DIR}/schema
    DESTINATION ${CMAKE_INSTALL_DATADIR}/diskhb COMPONENT diskhb)
