# SPDX-License-Identifier: BSD-3-Clause
# The fuzz targets; see tests/fuzz/README.md. The preset "fuzz" builds a libFuzzer program for each. All other
# presets build one program for all, which CTest runs.
if(DISKHB_SANITIZE MATCHES "fuzzer")
    set(with_libfuzzer ON)
endif()

# Writes the source that defines fuzz::targets for a program.
function(list_targets program)
    foreach(name ${ARGN})
        string(APPEND declarations "namespace ${name} { void test(input); std::vector<buffer> seeds(); }\n")
        string(APPEND entries "{\"${name}\", ${name}::test, ${name}::seeds},\n")
    endforeach()
    file(CONFIGURE OUTPUT ${program}_targets.cpp CONTENT [[
#include "target.hpp"
namespace diskhb::fuzz {
@declarations@constexpr target listed[] = {
@entries@};
const std::span<const target> targets = listed;
}
]])
    target_sources(${program} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${program}_targets.cpp)
endfunction()

add_library(fuzz_flags INTERFACE)
target_include_directories(fuzz_flags INTERFACE . .. ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/diskhb
    ${PROJECT_SOURCE_DIR}/diskhb/include)
if(with_libfuzzer)
    # The linker drops what a target does not call: libFuzzer scans the counters of all code after each input,
    # and the dropped code needs sources that are not compiled here.
    target_compile_options(fuzz_flags INTERFACE
        -ffunction-sections -fdata-sections -fsanitize-address-globals-dead-stripping)
    target_link_options(fuzz_flags INTERFACE -fsanitize=fuzzer -fuse-ld=lld -Wl,--gc-sections)
    target_link_libraries(fuzz_flags INTERFACE diskhb_flags fmt::fmt PkgConfig::diskhb_needs tomlplusplus::tomlplusplus)
    add_library(fuzz_main OBJECT libfuzzer_main.cpp)
    target_link_libraries(fuzz_main PRIVATE fuzz_flags)
else()
    add_executable(fuzz seeded_main.cpp)
    target_link_libraries(fuzz PRIVATE fuzz_flags diskhb_test_support diskhbd_parts diskhb_quorumd diskhb_setup diskhb_replaying)
    use_headers(diskhb_test_headers fuzz)
    target_compile_options(fuzz PRIVATE -Og -Wno-missing-field-initializers)
    target_link_libraries(fuzz PRIVATE GTest::gmock) # for the options of those headers
endif()

# Targets that share their sources. PARSERS: the sources of the product, for libFuzzer only, which
# is faster without the others. EDITS: for each target in CTest.
function(add_fuzz_targets group)
    cmake_parse_arguments(PARSE_ARGV 1 the "" "EDITS;DICTIONARY" "TARGETS;SOURCES;PARSERS")
    list(TRANSFORM the_PARSERS PREPEND ${PROJECT_SOURCE_DIR}/)
    list(TRANSFORM the_DICTIONARY PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    if(with_libfuzzer)
        add_library(${group} STATIC ${the_SOURCES} ${the_PARSERS})
        target_link_libraries(${group} PUBLIC fuzz_flags)
        set_source_files_properties(${the_SOURCES} PROPERTIES UNITY_GROUP targets)
        set_source_files_properties(${the_PARSERS} PROPERTIES UNITY_GROUP parsers)
        set_target_properties(${group} PROPERTIES UNITY_BUILD_MODE GROUP)
    else()
        target_sources(fuzz PRIVATE ${the_SOURCES})
    endif()
    foreach(name ${the_TARGETS})
        set(dictionary ${the_DICTIONARY} ${dictionary_of_${name}})
        if(with_libfuzzer)
            add_executable(fuzz_${name})
            list_targets(fuzz_${name} ${name})
            target_link_libraries(fuzz_${name} PRIVATE fuzz_main ${group})
        else()
            add_test(NAME fuzz.${name} COMMAND fuzz ${name} ${the_EDITS} ${dictionary})
            set_tests_properties(fuzz.${name} PROPERTIES ${DISKHB_COMPUTES} LABELS fuzz TIMEOUT 120)
            quick_tests(fuzz.${name})
        endif()
        string(APPEND dictionaries "${name} ${dictionary}\n")
    endforeach()
    set(dictionaries ${dictionaries} PARENT_SCOPE)
    set(all_targets ${all_targets} ${the_TARGETS} PARENT_SCOPE)
endfunction()

# These have the same names for the offsets of their fields.
set(alone diskhb/format/extension.cpp diskhb/format/frame.cpp diskhb/format/quorum_block.cpp
    diskhb/format/superblock.cpp diskhb/format/table_block.cpp diskhb/format/sealer.cpp diskhb/channel/wire.cpp)
set(dictionary_of_key_file ${CMAKE_CURRENT_SOURCE_DIR}/key.dict)
add_fuzz_targets(library_parsers EDITS 50000
    TARGETS table_block batch superblock quorum_block channel sealed_change sealed_content key_file
    SOURCES batch_fuzz.cpp channel_fuzz.cpp quorum_block_fuzz.cpp superblock_fuzz.cpp table_block_fuzz.cpp
        seal_fuzz.cpp library_seeds.cpp
    PARSERS ${alone} diskhb/format/batch.cpp diskhb/format/datagram_set.cpp diskhb/format/envelope.cpp
        diskhb/format/error.cpp diskhb/format/features.cpp diskhb/format/format_1.cpp diskhb/format/geometry.cpp
        diskhb/format/node_statement.cpp diskhb/format/seal_key.cpp diskhb/format/slot_map.cpp
        diskhb/channel/session.cpp)
list(TRANSFORM alone PREPEND ${PROJECT_SOURCE_DIR}/)
each_by_itself(${alone})

add_fuzz_targets(packet_parsers EDITS 200000
    TARGETS ip_packet routed_packet udp_packet gateway_answer peer_probe path_note relay
    SOURCES packet_fuzz.cpp
    PARSERS plugin/net/icmp_echo.cpp plugin/net/ip_address.cpp plugin/net/ip_prefix.cpp plugin/net/packet.cpp
        plugin/net/udp_packet.cpp plugin/config/route_config.cpp plugin/notes/path_view.cpp
        plugin/sensor/peer_probe.cpp plugin/traffic/peers/floating_claims.cpp plugin/traffic/peer_table.cpp
        plugin/sensor/probe_datagram.cpp plugin/traffic/peers/subnet_list.cpp
        plugin/traffic/route_table.cpp plugin/net/neighbour_packet.cpp plugin/net/offload.cpp
        plugin/traffic/relay/relay_message.cpp plugin/notes/network_view.cpp)

add_fuzz_targets(group_parsers EDITS 100000
    TARGETS group_message quorum_word
    SOURCES group_fuzz.cpp
    PARSERS plugin/health/group_message.cpp plugin/quorum/lease/volume_relation.cpp
        plugin/quorum/vote/word_exchange.cpp)

add_fuzz_targets(json_parsers EDITS 30000 DICTIONARY json.dict
    TARGETS watch_note team_message route_message copy_message control_request quorum_request
    SOURCES json_fuzz.cpp
    PARSERS diskhb/control/json_text.cpp
        diskhb/control/control_request.cpp plugin/daemon/control_reply.cpp plugin/command/daemon_status.cpp
        plugin/quorum/quorum_status.cpp plugin/sites/copy_message.cpp plugin/traffic/routes/route_message.cpp)

add_fuzz_targets(replay_parsers EDITS 30000
    TARGETS saved_decisions
    SOURCES decision_fuzz.cpp
    PARSERS plugin/paths/replay/step_tape.cpp tests/sim/replay/decision_file.cpp)

add_fuzz_targets(log_parsers EDITS 10000
    TARGETS report_log
    SOURCES log_fuzz.cpp
    PARSERS plugin/status/commands/harmless_messages.cpp plugin/status/commands/log_filter.cpp
        plugin/status/commands/message_pattern.cpp)

add_fuzz_targets(conf_parsers EDITS 10000 DICTIONARY corosync.dict
    TARGETS corosync_conf conf_edit
    SOURCES conf_fuzz.cpp
    PARSERS plugin/corosync/conf/conf_text.cpp plugin/corosync/conf/corosync_conf.cpp
        plugin/corosync/conf/link_roles.cpp plugin/corosync/conf/timer_advice.cpp plugin/plan/conf_edit.cpp
        plugin/setup/conf_agreement.cpp plugin/ring/setup/ring_place.cpp tests/support/source_path.cpp)

if(with_libfuzzer)
    target_compile_definitions(conf_parsers PRIVATE DISKHB_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
    file(CONFIGURE OUTPUT targets.txt CONTENT "@dictionaries@") # for tests/fuzz/run
    return()
endif()
list_targets(fuzz ${all_targets})

# Compares the command-line tool with a decoder that shares no code with it.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME fuzz.make_volume COMMAND fuzz --volume volume.img)
set_tests_properties(fuzz.make_volume PROPERTIES LABELS fuzz FIXTURES_SETUP fuzz_volume)
add_test(NAME fuzz.dump_crosscheck
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/dump_crosscheck.py
        $<TARGET_FILE:diskhb_command> ${CMAKE_CURRENT_BINARY_DIR}/volume.img)
set_tests_properties(fuzz.dump_crosscheck PROPERTIES
    ${DISKHB_COMPUTES} LABELS fuzz TIMEOUT 120 FIXTURES_REQUIRED fuzz_volume)
