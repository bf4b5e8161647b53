# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_ring PRIVATE change_log.cpp ring_interface.cpp running_ring.cpp tun_device.cpp
    tun_reader.cpp tunnel.cpp)
target_sources(diskhb_command PRIVATE commands/ping_verb.cpp)
target_sources(diskhb_parts PRIVATE setup/former_rings.cpp setup/ring_place.cpp setup/wanted_rings.cpp)
