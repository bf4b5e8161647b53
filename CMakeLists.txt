# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    # Defaults for a build without a preset. They must precede project(), which sets others.
    set(CMAKE_BUILD_TYPE Release CACHE STRING "The type of the build")
    set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG" CACHE STRING "Flags of the type Release")
    option(CMAKE_UNITY_BUILD "Compile the sources of a target as one" ON)
    set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
endif()
project(diskhb VERSION 0.7.1 DESCRIPTION "A cluster ring over a shared block volume" LANGUAGES C CXX)
# Debian has no GCC 16 for other processors, so tests/cross builds the library with an older one.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND NOT CMAKE_CROSSCOMPILING)
    message(FATAL_ERROR "diskhb needs GCC 16, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
        "Install GCC 16, name it in CXX, and delete ${PROJECT_BINARY_DIR}.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
if(PROJECT_IS_TOP_LEVEL)
    set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
    # `install` does not build all targets first: it installs nothing that belongs to the tests.
    set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)
endif()

if(PROJECT_IS_TOP_LEVEL)
    option(DISKHB_LIBRARY_ONLY "Build only the library, which needs no cluster software" OFF)
else()
    set(DISKHB_LIBRARY_ONLY ON)
endif()
option(DISKHB_TESTS "Build the tests" ON)
option(DISKHB_ALL_TESTS "Also build and register the tests that tests/run leaves out; they take hours" OFF)
option(DISKHB_OPTIMIZE_LESS "Shorten the build at the cost of slower programs; not for packages" OFF)
set(DISKHB_COMMAND_LEVEL "" CACHE STRING "An optimization for the command diskhb alone, such as -Og")
set(DISKHB_EDITED "" CACHE STRING "Sources to keep out of the unity build; tests/build sets this")
option(DISKHB_WITH_PACEMAKER "Build the helper with which diskhb status --cluster shows Pacemaker" ON)
option(DISKHB_WERROR "Treat the compiler's warnings as errors" OFF)
set(DISKHB_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined or thread")

# A relative path is below the prefix.
set(DISKHB_LIBEXEC_DIR libexec/diskhb CACHE STRING "Where diskhb finds its helper programs")
set(DISKHB_UNIT_DIR lib/systemd/system CACHE STRING "Where systemd finds units of packages")
set(DISKHB_UDEV_DIR lib/udev/rules.d CACHE STRING "Where udev finds rules of packages")

include(GNUInstallDirs)
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(Boost 1.78 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
pkg_check_modules(diskhb_needs REQUIRED IMPORTED_TARGET liburing libisal blkid libcrypto)
set(libraries_with_options fmt::fmt Boost::headers)
if(NOT DISKHB_LIBRARY_ONLY)
    find_package(spdlog REQUIRED)
    find_package(CLI11 REQUIRED)
    find_package(tomlplusplus REQUIRED)
    list(INSERT libraries_with_options 1 spdlog::spdlog tomlplusplus::tomlplusplus)
    pkg_check_modules(isal REQUIRED IMPORTED_TARGET libisal)
    pkg_check_modules(blkid REQUIRED IMPORTED_TARGET blkid)
    pkg_check_modules(mnl REQUIRED IMPORTED_TARGET libmnl)
    pkg_check_modules(mount REQUIRED IMPORTED_TARGET mount)
    pkg_check_modules(xml REQUIRED IMPORTED_TARGET libxml-2.0)
    pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
    foreach(name cpg quorum cfg cmap votequorum corosync_common qb)
        pkg_check_modules(${name} REQUIRED IMPORTED_TARGET lib${name})
    endforeach()
endif()

# Each architecture has its own option to protect branches, or none.
include(CheckCXXCompilerFlag)
check_cxx_compiler_flag(-fcf-protection DISKHB_HAS_CF_PROTECTION)
if(NOT DISKHB_HAS_CF_PROTECTION)
    check_cxx_compiler_flag(-mbranch-protection=standard DISKHB_HAS_BRANCH_PROTECTION)
endif()

# Compiler and linker flags of all targets. Linked as PRIVATE, so that programs that use the library
# do not get them.
add_library(diskhb_flags INTERFACE)
target_compile_options(diskhb_flags INTERFACE
    -Wall -Wextra -Wpedantic -Wconversion -Wshadow $<$<BOOL:${DISKHB_WERROR}>:-Werror>
    -fstack-protector-strong $<$<BOOL:${DISKHB_HAS_CF_PROTECTION}>:-fcf-protection>
    $<$<BOOL:${DISKHB_HAS_BRANCH_PROTECTION}>:-mbranch-protection=standard>)
string(FIND "${CMAKE_CXX_FLAGS}" _FORTIFY_SOURCE fortify_at)
if(fortify_at LESS 0)  # a distribution may ask for a higher level
    target_compile_options(diskhb_flags INTERFACE $<$<CONFIG:Release>:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2>)
endif()
target_link_options(diskhb_flags INTERFACE LINKER:-z,relro,-z,now,--as-needed,--build-id,--enable-new-dtags)
# Timed waits use the steady clock. A libstdc++ that was configured for an old glibc would use the wall
# clock. Its functions are inline, so programs that use the library get these definitions too.
set(steady_waits _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1 _GLIBCXX_USE_PTHREAD_MUTEX_CLOCKLOCK=1
    _GLIBCXX_USE_PTHREAD_RWLOCK_CLOCKLOCK=1)
target_compile_definitions(diskhb_flags INTERFACE DISKHB_VERSION="${PROJECT_VERSION}" ${steady_waits})
# Precompiled headers fit only targets with the same options, so all targets get those of the
# libraries, and programs are compiled like libraries.
foreach(library ${libraries_with_options})
    target_include_directories(diskhb_flags SYSTEM INTERFACE $<TARGET_PROPERTY:${library},INTERFACE_INCLUDE_DIRECTORIES>)
    target_compile_definitions(diskhb_flags INTERFACE $<TARGET_PROPERTY:${library},INTERFACE_COMPILE_DEFINITIONS>)
    target_compile_options(diskhb_flags INTERFACE $<TARGET_PROPERTY:${library},INTERFACE_COMPILE_OPTIONS>)
endforeach()
target_compile_options(diskhb_flags INTERFACE -fPIC -pthread)

# The programs load the compiler's libstdc++, since the host's may be older: in the build folder from the
# compiler, and once installed from lib/diskhb. Neither it nor libgcc may be static, because the host's
# toml++ throws exceptions into our code.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so OUTPUT_VARIABLE libstdcxx
    OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${libstdcxx} libstdcxx)
cmake_path(GET libstdcxx PARENT_PATH CMAKE_BUILD_RPATH)
function(install_program target destination component)
    cmake_path(ABSOLUTE_PATH destination BASE_DIRECTORY ${CMAKE_INSTALL_PREFIX} OUTPUT_VARIABLE folder)
    file(RELATIVE_PATH way ${folder} ${CMAKE_INSTALL_PREFIX}/lib/diskhb)
    set_target_properties(${target} PROPERTIES INSTALL_RPATH $ORIGIN/${way})
    install(TARGETS ${target} DESTINATION ${destination} COMPONENT ${component})
endfunction()

# A unity build (CMAKE_UNITY_BUILD; in all presets except debug) compiles the sources of a target as
# one, because most of the time of a single source goes into the templates of libraries. A name that
# is local to a source must then be unique in its target.
if(CMAKE_UNITY_BUILD)
    target_compile_options(diskhb_flags INTERFACE -Wno-shadow -Wno-subobject-linkage)
    # GCC spends a tenth of its time on garbage, which it need not collect if there is enough memory.
    cmake_host_system_information(RESULT size QUERY TOTAL_PHYSICAL_MEMORY NUMBER_OF_LOGICAL_CORES)
    list(JOIN size / quotient)
    math(EXPR mib_per_processor ${quotient})
    if(mib_per_processor GREATER 5000)
        target_compile_options(diskhb_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1500000>)
    endif()
endif()
# Ninja starts only as many compilers as fit into the memory that is free now: this host may be a
# node with better uses for the rest.
if(PROJECT_IS_TOP_LEVEL)
    set(mib_per_compiler 3000)
    cmake_host_system_information(RESULT free_mib QUERY AVAILABLE_PHYSICAL_MEMORY)
    math(EXPR compilers "${free_mib} / ${mib_per_compiler}")
    if(compilers EQUAL 0)
        set(compilers 1)
    endif()
    set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
    set(CMAKE_JOB_POOL_COMPILE compilers)
endif()
# Divides the unity build of a large target by folder.
function(compile_by_folder target)
    set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
    get_target_property(sources ${target} SOURCES)
    foreach(source ${sources})
        cmake_path(GET source PARENT_PATH folder)
        set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${folder})
    endforeach()
endfunction()
# In a unity build, precompiles these headers for the targets that use_headers() names. The targets
# must have the same compiler options as `name`; the compiler reports a difference.
function(add_headers name)
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
    file(CONFIGURE OUTPUT ${source} CONTENT "")
    # Nothing links its object, in which the compiler would instantiate the headers' templates for seconds.
    set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS -E)
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${name} PRIVATE diskhb_flags)
    target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
    target_precompile_headers(${name} PRIVATE ${ARGN})
endfunction()
function(use_headers name)
    if(CMAKE_UNITY_BUILD)
        foreach(target ${ARGN})
            target_precompile_headers(${target} REUSE_FROM ${name})
            target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
        endforeach()
    endif()
endfunction()
# Lowers the optimization of targets, with DISKHB_OPTIMIZE_LESS. They compile in two thirds of the
# time with -O1, and in little more than half with -Og.
function(optimize_less level)
    foreach(target ${ARGN})
        target_compile_options(${target} PRIVATE $<$<BOOL:${DISKHB_OPTIMIZE_LESS}>:${level}>)
    endforeach()
endfunction()
# Keeps sources out of the unity build.
function(each_by_itself)
    set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
# Sets `result` to a property of a folder and of all its subfolders.
function(collect_property folder property result)
    get_property(found DIRECTORY ${folder} PROPERTY ${property})
    get_property(subfolders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
    foreach(subfolder ${subfolders})
        collect_property(${subfolder} ${property} more)
        list(APPEND found ${more})
    endforeach()
    set(${result} ${found} PARENT_SCOPE)
endfunction()

if(DISKHB_SANITIZE)
    target_compile_options(diskhb_flags INTERFACE
        -fsanitize=${DISKHB_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
    target_link_options(diskhb_flags INTERFACE -fsanitize=${DISKHB_SANITIZE})
    if(DISKHB_SANITIZE MATCHES "thread")
        # GCC warns that ThreadSanitizer does not support std::atomic_thread_fence. Only Boost.Asio
        # uses it, not our code.
        target_compile_options(diskhb_flags INTERFACE -Wno-tsan)
    endif()
endif()

set(library_headers <algorithm> <chrono> <filesystem> <fstream> <functional> <map> <memory> <mutex>
    <optional> <set> <span> <string> <thread> <vector> <boost/system/result.hpp> <fmt/format.h>)
set(plugin_headers ${library_headers} <boost/asio/io_context.hpp> <boost/asio/posix/stream_descriptor.hpp>
    <boost/asio/signal_set.hpp> <boost/asio/steady_timer.hpp> <boost/describe.hpp> <nlohmann/json.hpp>
    <spdlog/logger.h> <toml++/toml.h> <plugin/daemon/fmt_instances.hpp>)
add_headers(diskhb_library_headers ${library_headers})
add_subdirectory(diskhb)
if(DISKHB_LIBRARY_ONLY)
    if(PROJECT_IS_TOP_LEVEL AND DISKHB_TESTS AND CMAKE_CROSSCOMPILING)
        add_subdirectory(tests/cross)
    endif()
    return()
endif()

add_headers(diskhb_plugin_headers ${plugin_headers})
optimize_less(-O1 diskhb_plugin_headers)  # GCC shares no precompiled header between -O2 and less
add_subdirectory(plugin)
include(ha-configs/install-paths.cmake)
add_subdirectory(resource-agents)
add_subdirectory(ha-configs)
if(DISKHB_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()

if(DISKHB_EDITED)
    collect_property(${PROJECT_SOURCE_DIR} SOURCE_DIR folders)
    each_by_itself(${DISKHB_EDITED} DIRECTORY ${folders})
endif()
