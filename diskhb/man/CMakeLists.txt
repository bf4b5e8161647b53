# SPDX-License-Identifier: BSD-3-Clause
# NAME.SECTION.scd becomes the manual page NAME.SECTION.
find_program(SCDOC scdoc REQUIRED)
find_program(GZIP gzip REQUIRED)
set(program_pages diskhb-copyd.8 diskhb-quorumd.8 diskhb.8 diskhb.toml.5 diskhbd.8)
set(agent_pages diskhb-alert.8 diskhb-attributes.8 ocf_diskhb_copy.7 ocf_diskhb_quorum.7 ocf_diskhb_ring.7)
foreach(page ${program_pages} ${agent_pages})
    set(source ${CMAKE_CURRENT_SOURCE_DIR}/${page}.scd)
    cmake_path(GET page EXTENSION LAST_ONLY extension)
    string(SUBSTRING ${extension} 1 -1 section)
    set(built ${CMAKE_CURRENT_BINARY_DIR}/${page})
    # Compressed, as Debian packages require. Without a time stamp (-n), so that each build gives
    # the same file.
    add_custom_command(OUTPUT ${built} ${built}.gz
        COMMAND ${SCDOC} < ${source} > ${built}.new
        COMMAND ${GZIP} -9nc ${built}.new > ${built}.gz
        COMMAND ${CMAKE_COMMAND} -E rename ${built}.new ${built}
        DEPENDS ${source} VERBATIM)
    list(APPEND man_pages ${built})
    if(page IN_LIST agent_pages)
        set(component resource-agents)
    else()
        set(component diskhb)
    endif()
    install(FILES ${built}.gz DESTINATION share/man/man${section} COMPONENT ${component})
endforeach()
add_custom_target(man ALL DEPENDS ${man_pages})
