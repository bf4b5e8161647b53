# SPDX-License-Identifier: BSD-3-Clause
"""Faults of programs and of whole nodes. Each returns whether its effect was seen in the state of the process."""
import functools
import signal
import sys
import time

from sandbox import process_state
from stage import until
from story import UNITS
from systemd import STOP_S
from volume_events import abort_requests

# What a node forgets when it boots.
FORGET = """
nft flush ruleset
for link in /sys/class/net/dhb*; do ip link delete ${link##*/}; done
for family in -4 -6; do
    ip $family rule | sed -n 's/^\\([1-9][0-9]\\{0,3\\}\\):.*/\\1/p' | xargs -rn1 ip $family rule delete priority
    ip $family route flush table all proto 216
done
rm -rf /run/diskhb/* /dev/shm/*
"""


async def has_ended(children, timeout_s):
    return await until(lambda: all(child.poll() is not None for child in children), timeout_s) and bool(children)


def release(units):
    for unit in units:
        unit.holds -= 1
        unit.start()


async def kill(name, stage, scene):
    """The program stays dead until the repair, as if it could not start."""
    units = [host.units[name] for host in stage.hosts_of(scene)]
    children = [child for unit in units if (child := unit.end(signal.SIGKILL))]
    for unit in units:
        unit.holds += 1
    await scene.lasts()
    release(units)
    return await has_ended(children, 1)


async def restart_units(host, names):
    units = [host.units[name] for name in names]
    is_seen = False
    for unit in units:
        unit.holds += 1
        is_seen = await has_ended([child] if (child := unit.end(signal.SIGTERM)) else [], STOP_S + 1)
    release(units)
    return is_seen


async def restart(name, stage, scene):
    names = ["diskhb-quorumd"] * (name == "corosync") + [name]  # PartOf
    return any([await restart_units(host, names) for host in stage.hosts_of(scene) if not host.freezes])


async def freeze(name, stage, scene):
    """Without a name, the whole node stands still, and so does its watchdog."""
    hosts = stage.hosts_of(scene)
    units = [unit for host in hosts for unit in host.units.values() if name in (None, unit.name) and unit.child]
    for host in hosts * (name is None):
        host.freezes.add(scene)
    for unit in units:
        unit.freeze(scene)
    is_seen = await until(lambda: any(unit.child and process_state(unit.child.pid) == "T" for unit in units), 1)
    await scene.lasts()
    for host in hosts:
        host.freezes.discard(scene)
    for unit in units:
        unit.thaw(scene)
    return is_seen


async def death(stage, scene):
    hosts = stage.hosts_of(scene)
    units = [unit for host in hosts for unit in host.units.values()]
    children = [child for unit in units if (child := unit.end(signal.SIGKILL))]
    for unit in units:
        unit.holds += 1
    for host in hosts:
        for command in host.commands:
            command.kill()
        abort_requests(stage, host.node)
    is_seen = await has_ended(children, STOP_S)
    await scene.lasts()
    for host in hosts:
        host.node.run(["sh", "-c", FORGET], check=False)
    release(units)
    return is_seen


async def slew(stage, scene):
    """The lab has slewed the clock since its start, and does so until its end."""
    for host in stage.hosts_of(scene):
        stage.record.begin("clock", scene["nodes"], "slewed")
        before = time.monotonic()
        _, text = await stage.run(host.node, [sys.executable, "-c", "import time; print(time.monotonic())"])
        return not before <= float(text) <= time.monotonic()
    return False


EVENTS = {"death": death, "reboot": death, "freeze-node": functools.partial(freeze, None), "slew": slew,
          **{f"{verb.__name__}-{short}": functools.partial(verb, name) for verb in (kill, freeze, restart) for short, name in UNITS.items()}}
