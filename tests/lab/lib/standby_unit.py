# SPDX-License-Identifier: BSD-3-Clause
"""Runs diskhb-standby on a node as systemd runs its unit: as long as Pacemaker, with the unit's capabilities, and again
after a crash. A control and an earlier release lack the program."""
import os
import pathlib
import re

PROGRAM = "/usr/sbin/diskhb-standby"  # the lab has an overlay only there
LOG = "/var/log/diskhb-standby.log"
# /run/diskhb-standby.pid names the supervisor, which exists while the unit is active.
SUPERVISOR = """#!/bin/bash
is_active() {{ grep -qs lab-unit "/proc/$(cat /run/diskhb-standby.pid 2>/dev/null)/cmdline"; }}
case $1 in
    start)
        grep -q @pacemakerd /proc/net/unix || [ -n "$2" ] || exit 0
        is_active && exit 0
        echo "${{2:-$(cat /run/lab-unit.part-of)}}" >/run/lab-unit.part-of
        mkdir -p /run/diskhb-standby
        setsid "$0" run </dev/null >>{log} 2>&1 &
        echo $! >/run/diskhb-standby.pid
        until is_active && [ "$(cut -d' ' -f6 /proc/$!/stat)" = $! ] || [ ! -e /proc/$! ]; do sleep 0.01; done
        ;;
    stop | restart)
        ! is_active || kill -- "-$(cat /run/diskhb-standby.pid)"
        while is_active; do sleep 0.05; done
        rm -f /run/diskhb-standby.pid
        if [ "$1" = stop ]; then rm -rf /run/diskhb-standby; else exec "$0" start; fi
        ;;
    run)
        (while [ -x {program} ]; do setpriv --bounding-set={capabilities} --no-new-privs {program}; sleep 1; done) &
        while [ -e "/proc/$(</run/lab-unit.part-of)/exe" ]; do sleep 1; done
        rm -rf /run/diskhb-standby /run/diskhb-standby.pid
        kill 0
        ;;
esac
"""


def install(node):
    """Like the package, this starts the unit if Pacemaker runs."""
    unit = pathlib.Path(node.lab.source(), "ha-configs/units/diskhb-standby.service").read_text("utf-8")
    capabilities = re.findall(r"CAP_(\w+)", re.search("^CapabilityBoundingSet=.*", unit, re.MULTILINE)[0])
    supervisor = pathlib.Path(node.holder.path("/usr/sbin/lab-unit"))
    if not supervisor.exists():
        supervisor.write_text(SUPERVISOR.format(program=PROGRAM, log=LOG, capabilities=",+".join(["-all", *capabilities]).lower()), "utf-8")
        supervisor.chmod(0o755)
    node.run(["ln", "-sf", node.lab.binary("bin/diskhb-standby"), PROGRAM])
    start(node)


def start(node):
    """Call it after each start of Pacemaker."""
    if node.is_up("pacemakerd") and os.path.lexists(node.holder.path(PROGRAM)):
        node.run(["lab-unit", "start", str(node.pids["pacemakerd"])])


def pids(lab, node):
    return [pid for pid, line in lab.processes(node).items() if line.startswith(PROGRAM)]
