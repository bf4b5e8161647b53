# SPDX-License-Identifier: BSD-3-Clause
# Units, rules and examples for administrators, and the Debian packages (see build-packages).
install_for_prefix(FILE ${DISKHB_UNIT_DIR} diskhb units/diskhbd.service units/diskhb-quorumd.service
    units/diskhb-copyd.service units/diskhb-metrics.service units/diskhb-watch.service units/diskhb-storage.service
    units/diskhb-drill.service units/diskhb-drill.timer)
# Pacemaker wants this unit by a link of the package, so nothing must be enabled.
install_for_prefix(FILE ${DISKHB_UNIT_DIR} resource-agents units/diskhb-attributes.service)
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/wants)
file(CREATE_LINK ../diskhb-attributes.service ${CMAKE_CURRENT_BINARY_DIR}/wants/diskhb-attributes.service SYMBOLIC)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/wants/diskhb-attributes.service
    DESTINATION ${DISKHB_UNIT_DIR}/pacemaker.service.wants COMPONENT resource-agents)
install_for_prefix(PROGRAM ${DISKHB_LIBEXEC_DIR} diskhb units/trigger-volumes units/admit-group package-hook)
install_for_prefix(FILE ${DISKHB_UNIT_DIR}/corosync.service.d diskhb units/corosync.service.d/diskhb.conf)
install(PROGRAMS check-agents-removal DESTINATION ${DISKHB_LIBEXEC_DIR} COMPONENT resource-agents)
install_for_prefix(FILE ${DISKHB_UDEV_DIR} diskhb units/66-diskhb.rules)
install(FILES units/diskhb.sysusers DESTINATION lib/sysusers.d RENAME diskhb.conf COMPONENT diskhb)
set(own_libraries ${PROJECT_BINARY_DIR}/lib/diskhb)
file(MAKE_DIRECTORY ${own_libraries})
execute_process(COMMAND ${CMAKE_STRIP} -o ${own_libraries}/libstdc++.so.6 ${libstdcxx} COMMAND_ERROR_IS_FATAL ANY)
install(FILES ${own_libraries}/libstdc++.so.6 DESTINATION lib/diskhb COMPONENT diskhb)
# build-packages names the sources, for tests/demo. Any other installation overwrites the record with "unknown".
install(CODE [[
    set(digest unknown)
    if(DEFINED ENV{DISKHB_SOURCE_DIGEST})
        set(digest $ENV{DISKHB_SOURCE_DIGEST})
    endif()
    set(record "${CMAKE_INSTALL_PREFIX}/share/diskhb/source-digest")
    file(WRITE "$ENV{DESTDIR}${record}" "${digest}\n")
    file(CHMOD "$ENV{DESTDIR}${record}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${record}")
]] COMPONENT diskhb)
# The daemons look in /etc, whatever the prefix.
install(DIRECTORY DESTINATION /etc/diskhb COMPONENT diskhb)
install(FILES bash-completion DESTINATION share/bash-completion/completions RENAME diskhb
    COMPONENT diskhb)
# bash-completion looks for a file with the name of the command, so each daemon has a link.
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/completions)
foreach(daemon diskhbd diskhb-quorumd diskhb-copyd)
    file(CREATE_LINK diskhb ${CMAKE_CURRENT_BINARY_DIR}/completions/${daemon} SYMBOLIC)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/completions/${daemon}
        DESTINATION share/bash-completion/completions COMPONENT diskhb)
endforeach()
install(FILES
    examples/corosync-beside-sbd.conf examples/corosync-quorum.conf examples/corosync-two-sites.conf
    examples/corosync.conf examples/iscsi-timeouts.sh examples/multipath.conf
    examples/diskhb-beside-sbd.toml examples/diskhb-quorum.toml examples/diskhb-two-sites.toml
    examples/diskhb.toml examples/grafana-dashboard.json examples/prometheus-alerts.yml
    examples/pacemaker-three-nodes.crm examples/pacemaker-two-nodes.crm examples/nvme-connect.sh
    examples/pacemaker-three-nodes.sh examples/diskhb-routes.nft examples/firewall.nft
    examples/beside-sbd.sfdisk examples/beside-sbd.default examples/65-diskhb-names.rules
    examples/README.md examples/diskhb-copy-dd
    DESTINATION share/doc/diskhb/examples COMPONENT diskhb)
# The manual is installed in one folder, which messages name, so its links are adapted.
find_program(SED sed REQUIRED)
function(install_page source destination)
    cmake_path(GET source FILENAME name)
    set(adapted ${CMAKE_CURRENT_BINARY_DIR}/doc/${name})
    set(script ${CMAKE_CURRENT_SOURCE_DIR}/installed-links.sed)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source} ${script})
    file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/doc)
    execute_process(COMMAND ${SED} -E -f ${script} ${source} OUTPUT_FILE ${adapted} COMMAND_ERROR_IS_FATAL ANY)
    install(FILES ${adapted} DESTINATION ${destination} COMPONENT diskhb)
endfunction()
install_page(${PROJECT_SOURCE_DIR}/README.md share/doc/diskhb)
foreach(page CHANGELOG admin/install admin/limits admin/messages admin/metrics admin/monitoring admin/operating
        admin/outages admin/proxmox admin/quorum-disk admin/relay admin/setup admin/storage admin/troubleshooting
        admin/two-sites
        design/corosync-timers design/by-hand design/performance design/reporting design/set-up-steps design/threats
        design/daemons design/traffic design/without-corosync
        design/architecture design/channel design/path-choice
        design/engine design/episodes design/format design/glossary design/hacking
        design/library design/quorum design/replication design/timeouts)
    install_page(${PROJECT_SOURCE_DIR}/diskhb/doc/${page}.md share/doc/diskhb)
endforeach()
foreach(record 0001-format-2 0002-age-bound 0003-lease-on-the-volume 0004-channel 0005-typed-json)
    install_page(${PROJECT_SOURCE_DIR}/diskhb/doc/design/adr/${record}.md share/doc/diskhb/adr)
endforeach()
install(FILES ../diskhb/doc/admin/drill-report.png ../diskhb/doc/design/drill-timeline.png
    ../diskhb/doc/design/measure-report.png DESTINATION share/doc/diskhb COMPONENT diskhb)

install(FILES units/corosync-qdevice.service DESTINATION ${DISKHB_UNIT_DIR} COMPONENT qdevice-shim)
install_for_prefix(PROGRAM sbin qdevice-shim units/corosync-qdevice-tool)

# --- Debian packages ---------------------------------------------------------------------------
# cpack does not build all targets first (CMAKE_SKIP_INSTALL_ALL_DEPENDENCY): no package contains
# the tests.
set(CPACK_GENERATOR DEB)
# The descriptions contain quotes.
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_SET_DESTDIR OFF)
# cpack strips the programs when it moves their symbols to a .ddeb file, but leaves archives alone.
set(CPACK_DEBIAN_DISKHB_DEBUGINFO_PACKAGE ON)
set(CPACK_DEBIAN_RESOURCE-AGENTS_DEBUGINFO_PACKAGE ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/debian/strip-archives.cmake)
set(CPACK_COMPONENTS_ALL diskhb resource-agents qdevice-shim dev)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
# Empty, so that each package has its own summary: the first line of its description.
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_CONTACT "diskhb maintainers <diskhb@example.org>")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${own_libraries})

# add_maintainer_scripts(COMPONENT SCRIPT...): each is the file debian/PACKAGE.SCRIPT.
set(control ${CMAKE_CURRENT_SOURCE_DIR}/debian)
function(add_maintainer_scripts component)
    set(package ${CPACK_DEBIAN_${component}_PACKAGE_NAME})
    set(copies "")
    foreach(script ${ARGN})
        configure_file(${control}/${package}.${script} ${CMAKE_CURRENT_BINARY_DIR}/${package}/${script} COPYONLY)
        list(APPEND copies ${CMAKE_CURRENT_BINARY_DIR}/${package}/${script})
    endforeach()
    set(CPACK_DEBIAN_${component}_PACKAGE_CONTROL_EXTRA ${copies} PARENT_SCOPE)
endfunction()

set(CPACK_DEBIAN_DISKHB_PACKAGE_NAME diskhb)
set(CPACK_DEBIAN_DISKHB_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_DISKHB_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_DISKHB_PACKAGE_PREDEPENDS "systemd | systemd-standalone-sysusers | systemd-sysusers")
set(CPACK_DEBIAN_DISKHB_PACKAGE_DEPENDS "init-system-helpers (>= 1.54~)")
set(CPACK_DEBIAN_DISKHB_PACKAGE_RECOMMENDS "corosync (>= 3.1.7), diskhb-resource-agents, iproute2, nftables")
set(CPACK_DEBIAN_DISKHB_PACKAGE_SUGGESTS openssh-client)
set(CPACK_COMPONENT_DISKHB_DESCRIPTION "Corosync links and a quorum device over a shared disk
diskhb gives an unmodified Corosync a second knet link that runs through
buffers on a shared block volume. When the network fails, all cluster
traffic goes over the volume until the network is back, and the cluster keeps
its members. If clients can no longer reach a node, diskhb closes that link,
and the cluster fails over as it does without diskhb. A quorum device on shared
volumes decides which partition of a split cluster stays quorate.

Between two sites that share no disk, diskhb can replicate the volumes
itself.

This package contains the daemons diskhbd, diskhb-quorumd and diskhb-copyd
and the command diskhb.")
add_maintainer_scripts(DISKHB preinst postinst prerm postrm)

set(CPACK_DEBIAN_RESOURCE-AGENTS_PACKAGE_NAME diskhb-resource-agents)
set(CPACK_DEBIAN_RESOURCE-AGENTS_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_RESOURCE-AGENTS_PACKAGE_PRIORITY optional)
# Ubuntu has divided resource-agents.
set(CPACK_DEBIAN_RESOURCE-AGENTS_PACKAGE_DEPENDS
    "diskhb (>= ${PROJECT_VERSION}), resource-agents | resource-agents-base, pacemaker-cli-utils")
set(CPACK_COMPONENT_RESOURCE-AGENTS_DESCRIPTION "Pacemaker resource agents and alert agent of diskhb
The resource agents ocf:diskhb:ring and ocf:diskhb:quorum publish the state of
a diskhb ring and quorum device as node attributes, for location rules and
alerts; ocf:diskhb:copy runs the replication of a ring between two sites. The
alert agent diskhb-alert reports the loss of a network or a spare ring. A
helper reports the state of Pacemaker to \"diskhb status --cluster\": it is in
this package so that diskhb does not depend on Pacemaker's libraries.

The unit diskhb-attributes writes those attributes, cleans up after an outage,
and reports fencings.")

add_maintainer_scripts(RESOURCE-AGENTS postinst prerm postrm)

set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_NAME diskhb-qdevice-shim)
set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_ARCHITECTURE all)
set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_DEPENDS "diskhb (>= ${PROJECT_VERSION})")
set(CPACK_DEBIAN_QDEVICE-SHIM_PACKAGE_CONFLICTS corosync-qdevice)
set(CPACK_COMPONENT_QDEVICE-SHIM_DESCRIPTION "diskhb quorum device under the name that pcs expects
If corosync.conf has a quorum device of any model, pcs starts the service
corosync-qdevice. This package contains a unit of that name that starts and
stops diskhb-quorumd, so that pcs can start and stop a cluster with a quorum
device on a shared disk.")
add_maintainer_scripts(QDEVICE-SHIM postinst prerm postrm)

set(CPACK_DEBIAN_DEV_PACKAGE_NAME diskhb-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_DEV_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS
    "libboost-dev (>= 1.78) | libboost1.81-dev, liburing-dev, libisal-dev, libblkid-dev, libssl-dev, libfmt-dev, pkgconf")
set(CPACK_COMPONENT_DEV_DESCRIPTION "Messages between nodes over a shared disk: headers and library
For programs that send datagrams or messages over a shared block volume.")

# Each package has a copyright and a changelog (Debian policy 12.5, 12.7).
find_program(GZIP gzip REQUIRED)
set(changelog ${CMAKE_CURRENT_BINARY_DIR}/changelog.gz)
add_custom_command(OUTPUT ${changelog} DEPENDS ${control}/changelog
    COMMAND ${GZIP} -9nc ${control}/changelog > ${changelog} VERBATIM)
add_custom_target(changelog ALL DEPENDS ${changelog})
foreach(component ${CPACK_COMPONENTS_ALL})
    string(TOUPPER ${component} key)
    set(package ${CPACK_DEBIAN_${key}_PACKAGE_NAME})
    install(FILES ${changelog} DESTINATION share/doc/${package} COMPONENT ${component})
    install(FILES ${control}/copyright DESTINATION share/doc/${package} COMPONENT ${component})
endforeach()
include(CPack)
