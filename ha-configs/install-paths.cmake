# SPDX-License-Identifier: BSD-3-Clause
# Units, rules and scripts name the programs below /usr. These functions install them for the prefix
# that is given, which may be as late as with `cmake --install --prefix`.

# install_for_prefix(FILE|PROGRAM DESTINATION COMPONENT SOURCE...)
function(install_for_prefix type destination component)
    set(adapted ${CMAKE_CURRENT_BINARY_DIR}/for-prefix)
    cmake_path(ABSOLUTE_PATH destination BASE_DIRECTORY "/PREFIX" OUTPUT_VARIABLE to)
    cmake_path(ABSOLUTE_PATH DISKHB_LIBEXEC_DIR BASE_DIRECTORY "/PREFIX" OUTPUT_VARIABLE helpers)
    cmake_path(ABSOLUTE_PATH DISKHB_UDEV_DIR BASE_DIRECTORY "/PREFIX" OUTPUT_VARIABLE rules)
    string(CONFIGURE [[
        get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE BASE_DIR "${CMAKE_CURRENT_BINARY_DIR}")
        if(prefix STREQUAL "/")
            set(prefix "")
        endif()
        string(REPLACE "/PREFIX" "${prefix}" to "@to@")
        string(RANDOM own)  # several installations may run at once
        set(sources "@ARGN@")
        foreach(source IN LISTS sources)
            file(READ "@CMAKE_CURRENT_SOURCE_DIR@/${source}" text)
            string(REPLACE "/usr/sbin/diskhb" "/PREFIX/sbin/diskhb" text "${text}")
            string(REPLACE "/usr/libexec/diskhb" "@helpers@" text "${text}")
            string(REPLACE "/usr/lib/udev/rules.d" "@rules@" text "${text}")
            string(REPLACE "/PREFIX" "${prefix}" text "${text}")
            file(WRITE "@adapted@-${own}/${source}" "${text}")
            file(INSTALL "@adapted@-${own}/${source}" DESTINATION "${to}" TYPE @type@)
        endforeach()
        file(REMOVE_RECURSE "@adapted@-${own}")
    ]] code @ONLY)
    install(CODE "${code}" COMPONENT ${component})
endfunction()
