# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 3.22)
project(diskhb VERSION 0.1.0 DESCRIPTION "A cluster ring over a shared block volume" LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# `install` does not build all targets first: it installs nothing that belongs to the tests.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)

option(DISKHB_TESTS "Build the tests" ON)
option(DISKHB_DEMO "Build what tests/demo needs, also without the tests" OFF)
option(DISKHB_WERROR "Treat the compiler's warnings as errors" OFF)
set(DISKHB_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined or thread")

set(DISKHB_LIBEXEC_DIR /usr/libexec/diskhb CACHE PATH "Where diskhb finds its helper programs")

include(GNUInstallDirs)
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(tomlplusplus REQUIRED)
pkg_check_modules(liburing REQUIRED IMPORTED_TARGET liburing)
pkg_check_modules(isal REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(blkid REQUIRED IMPORTED_TARGET blkid)
pkg_check_modules(mnl REQUIRED IMPORTED_TARGET libmnl)
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(cpg REQUIRED IMPORTED_TARGET libcpg)
pkg_check_modules(quorum REQUIRED IMPORTED_TARGET libquorum)
pkg_check_modules(cfg REQUIRED IMPORTED_TARGET libcfg)
pkg_check_modules(cmap REQUIRED IMPORTED_TARGET libcmap)
pkg_check_modules(votequorum REQUIRED IMPORTED_TARGET libvotequorum)
pkg_check_modules(corosync_common REQUIRED IMPORTED_TARGET libcorosync_common)

# Compiler and linker flags of all targets. Linked as PRIVATE, so that programs that use the library
# do not get them.
add_library(diskhb_flags INTERFACE)
target_compile_options(diskhb_flags INTERFACE
    -Wall -Wextra -Wpedantic -Wconversion -Wshadow $<$<BOOL:${DISKHB_WERROR}>:-Werror>
    -fstack-protector-strong -fcf-protection
    $<$<CONFIG:Release>:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2>)
target_link_options(diskhb_flags INTERFACE -Wl,-z,relro,-z,now,--as-needed)
target_compile_definitions(diskhb_flags INTERFACE DISKHB_VERSION="${PROJECT_VERSION}")
# A unity build (CMAKE_UNITY_BUILD; in all presets except debug) compiles several sources as one, in
# less than half the time. Names that are local to a source can then collide with those of another
# source: each_by_itself() excludes such sources.
if(CMAKE_UNITY_BUILD)
    target_compile_options(diskhb_flags INTERFACE -Wno-shadow -Wno-subobject-linkage)
endif()
function(each_by_itself)
    set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
# For targets of which tests/mutants replaces single sources: each source needs its own object file,
# so there is no unity build. The mutants do not run with sanitizers.
function(replaced_by_mutants target)
    if(DISKHB_TESTS AND NOT DISKHB_SANITIZE)
        set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
    endif()
endfunction()

if(DISKHB_SANITIZE)
    target_compile_options(diskhb_flags INTERFACE
        -fsanitize=${DISKHB_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
    target_link_options(diskhb_flags INTERFACE -fsanitize=${DISKHB_SANITIZE})
    # With sanitizers, GCC 12 wrongly reports parts of std::regex as uninitialized. Other builds
    # keep this warning.
    target_compile_options(diskhb_flags INTERFACE -Wno-maybe-uninitialized)
    if(DISKHB_SANITIZE MATCHES "thread")
        # GCC warns that ThreadSanitizer does not support std::atomic_thread_fence. Only Boost.Asio
        # uses it, not our code.
        target_compile_options(diskhb_flags INTERFACE -Wno-tsan)
    endif()
endif()

add_subdirectory(diskhb)
add_subdirectory(plugin)
add_subdirectory(resource-agents)
add_subdirectory(ha-configs)
if(DISKHB_TESTS)
    enable_testing()
    add_subdirectory(tests)
elseif(DISKHB_DEMO)
    add_subdirectory(tests/lab)
endif()
