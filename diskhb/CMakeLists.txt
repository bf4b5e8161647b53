# SPDX-License-Identifier: BSD-3-Clause
# The library, which needs no cluster software. Each folder uses only folders to the left of it:
#   base <- format <- {device, log} <- engine <- copy;  base <- channel
# control sends requests to a running daemon.
add_library(diskhb_objects OBJECT
    base/clock.cpp base/realtime_thread.cpp
    format/batch.cpp format/datagram_set.cpp format/envelope.cpp format/error.cpp
    format/extension.cpp format/features.cpp format/format_1.cpp
    format/frame.cpp format/geometry.cpp format/node_statement.cpp format/quorum_block.cpp
    format/seal_key.cpp format/sealer.cpp
    format/slot_map.cpp format/superblock.cpp format/table_block.cpp
    device/io_error.cpp device/key_file.cpp
    device/path_device.cpp device/posix_queue.cpp device/process_queue.cpp
    device/same_place.cpp
    device/uring_queue.cpp device/volume.cpp device/volume_error.cpp device/volume_format.cpp
    log/counters.cpp log/liveness.cpp log/peer_reader.cpp log/send_log.cpp log/work.cpp
    engine/flusher.cpp engine/flusher_loop.cpp engine/message_service.cpp engine/node.cpp
    engine/node_options_check.cpp engine/receive_queue.cpp engine/receiver.cpp
    engine/receiver_loop.cpp engine/receiver_peers.cpp engine/ring_engine.cpp
    engine/ring_engine_peers.cpp engine/send_queue.cpp engine/statistics.cpp
    engine/volume_identity.cpp engine/volume_loss.cpp engine/volume_opener.cpp
    copy/copy_job.cpp copy/copy_pieces.cpp copy/copy_source.cpp copy/copy_target.cpp
    copy/slot_copier.cpp copy/slot_copier_proof.cpp
    control/control_client.cpp control/control_request.cpp control/copy_now.cpp control/json_text.cpp)
compile_by_folder(diskhb_objects)
add_library(diskhb STATIC $<TARGET_OBJECTS:diskhb_objects>
    channel/channel.cpp channel/connector.cpp channel/session_driver.cpp channel/frame_writer.cpp
    channel/greeting.cpp channel/host.cpp channel/session.cpp channel/wire.cpp)
use_headers(diskhb_library_headers diskhb_objects diskhb)
# These have the same names for the offsets of their fields.
each_by_itself(format/extension.cpp format/frame.cpp format/quorum_block.cpp format/superblock.cpp
    format/table_block.cpp format/sealer.cpp)
each_by_itself(format/features.cpp)  # tests/lab replaces its object file
foreach(library diskhb_objects diskhb)
    target_include_directories(${library}
        PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
        PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_compile_features(${library} PUBLIC cxx_std_20)
    target_compile_definitions(${library} PUBLIC ${steady_waits})
    target_link_libraries(${library}
        PUBLIC Boost::headers Threads::Threads
        PRIVATE PkgConfig::diskhb_needs fmt::fmt
        $<BUILD_INTERFACE:diskhb_flags> $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
endforeach()
add_library(diskhb::diskhb ALIAS diskhb)
if(NOT PROJECT_IS_TOP_LEVEL)
    return()
endif()

# For third-party programs: the static library, its headers, and the files for CMake and pkg-config.
# They find the prefix by their own place.
install(TARGETS diskhb EXPORT diskhb-targets
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev INCLUDES DESTINATION include)
install(DIRECTORY include/diskhb DESTINATION include COMPONENT dev)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(diskhb-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES diskhb-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/diskhb-config-version.cmake
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/diskhb COMPONENT dev)
install(EXPORT diskhb-targets NAMESPACE diskhb:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/diskhb
    COMPONENT dev)
file(RELATIVE_PATH up_to_prefix ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
file(RELATIVE_PATH down_to_libdir ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_LIBDIR})
list(JOIN steady_waits " -D" definitions)
configure_file(diskhb.pc.in diskhb.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/diskhb.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)

# Our own programs use no channel, so their build need not wait for it.
add_library(diskhb_core STATIC $<TARGET_OBJECTS:diskhb_objects>)
target_link_libraries(diskhb_core PUBLIC diskhb_objects)
# For our own tools, daemons and tests: gives access to the private headers as well.
add_library(diskhb_internal INTERFACE)
target_include_directories(diskhb_internal INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(diskhb_internal INTERFACE diskhb_core diskhb_flags fmt::fmt)

if(NOT DISKHB_LIBRARY_ONLY)
    add_subdirectory(examples)
    add_subdirectory(man)
endif()
