# SPDX-License-Identifier: BSD-3-Clause
# A project of somebody else that uses the library: tests/admin/library builds it outside the checkout.
cmake_minimum_required(VERSION 3.22)
project(chat LANGUAGES CXX)

if(DISKHB_URL)
    include(FetchContent)
    FetchContent_Declare(diskhb GIT_REPOSITORY ${DISKHB_URL} GIT_TAG ${DISKHB_TAG})
    FetchContent_MakeAvailable(diskhb)
else()
    find_package(diskhb 0.2 REQUIRED)
endif()
add_executable(talk talk.cpp)
target_link_libraries(talk PRIVATE diskhb::diskhb)
