# SPDX-License-Identifier: BSD-3-Clause
"""Faults of the volumes. Each returns whether its effect was seen: a daemon of such a node has logged something about the volume."""
import asyncio
import contextlib
import signal
import time

LOGS = ("/var/log/diskhbd.log", "/var/log/diskhb-quorumd.log")


def mentions(stage, scene):
    words = [f"mount-{scene['volume']}/"] + [f"dhb{scene['volume'][-1]}"] * scene["volume"].startswith("ring")
    return sum(host.node.log_text(log).count(word) for host in stage.hosts_of(scene) for log in LOGS for word in words)


def unmap(node, volume):
    """Takes the path to a volume away; the requests that wait in it fail."""
    node.end_process("nbdfuse-" + volume.name, signal.SIGKILL)
    node.run(["umount", "--lazy", "--no-canonicalize", "--internal-only", volume.path(node).rpartition("/")[0]])


def abort_requests(stage, node):
    """Lets the processes of a dead node end, although their requests hang."""
    for volume in stage.lab.volumes.values():
        if stage.causes[volume.name, node.id, "hang"] and not stage.causes[volume.name, node.id, "gone"]:
            unmap(node, volume)
            volume.mount(node)


@contextlib.contextmanager
def applied(stage, scene, fault):
    """Events may overlap: a fault ends with the last one that causes it."""
    def turn(step):
        for node in nodes:
            stage.causes[volume.name, node.id, fault] += step
            if stage.causes[volume.name, node.id, fault] != max(step, 0):
                continue
            if fault != "gone":
                volume.set_faults(node, [each for each in ("eio", "read-only", "hang") if stage.causes[volume.name, node.id, each]])
            elif step > 0:
                unmap(node, volume)
            else:
                volume.mount(node)
    volume, nodes = stage.lab.volumes[scene["volume"]], [host.node for host in stage.hosts_of(scene)]
    turn(1)
    yield
    turn(-1)


def event(fault, stutters=False):
    async def play(stage, scene):
        if scene["volume"] not in stage.lab.volumes:
            await scene.lasts()
            return False
        before = mentions(stage, scene)
        with stage.fault("volume", scene["nodes"], "shaky" if stutters else "down", [scene["volume"]]):
            while not scene.is_over.is_set():
                with applied(stage, scene, fault):
                    await scene.lasts(scene["down_s"] if stutters else None)
                await scene.lasts(scene["up_s"] if stutters else None)
        return mentions(stage, scene) > before
    return play


async def slow(stage, scene):
    """Each I/O takes longer. The effect is seen if a read of the test does too. Delays of overlapping events add up."""
    def turn(step):
        for node in nodes:
            stage.causes[volume.name, node.id, "delay"] += step * round(scene["delay_s"] * 1000)
            volume.set_delay(node, stage.causes[volume.name, node.id, "delay"])

    async def is_slow(node):
        await asyncio.sleep(0.1)  # until the filter has read its file
        began = time.monotonic()
        await stage.run(node, ["dd", f"if={volume.path(node)}", "of=/dev/null", "iflag=direct", "bs=4096", "count=1"], scene["delay_s"])
        return time.monotonic() - began >= scene["delay_s"] / 2
    volume, nodes = stage.lab.volumes.get(scene["volume"]), [host.node for host in stage.hosts_of(scene)]
    if not volume or not nodes:
        await scene.lasts()
        return False
    with stage.fault("volume", scene["nodes"], "shaky", [scene["volume"]]):
        turn(1)
        probe = asyncio.create_task(is_slow(nodes[0]))
        await scene.lasts()
        turn(-1)
        await asyncio.sleep(scene["delay_s"])  # for the requests that are under way
    return await probe


EVENTS = {"volume-fails": event("eio"), "volume-hangs": event("hang"), "volume-stutters": event("hang", stutters=True),
          "volume-read-only": event("read-only"), "volume-outage": event("gone"), "volume-slow": slow}
