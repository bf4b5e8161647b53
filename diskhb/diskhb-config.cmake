# SPDX-License-Identifier: BSD-3-Clause
# For find_package(diskhb): defines diskhb::diskhb. The library is static, so a program also links
# what it uses.
include(CMakeFindDependencyMacro)
find_dependency(Boost 1.78 CONFIG)
find_dependency(Threads)
find_dependency(fmt)
find_dependency(PkgConfig)
pkg_check_modules(diskhb_needs QUIET IMPORTED_TARGET liburing libisal blkid libcrypto)
if(NOT diskhb_needs_FOUND)
    set(diskhb_FOUND FALSE)
    set(diskhb_NOT_FOUND_MESSAGE "diskhb needs the development files of liburing, libisal, blkid and libcrypto")
    return()
endif()
include(${CMAKE_CURRENT_LIST_DIR}/diskhb-targets.cmake)
