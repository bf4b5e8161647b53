# SPDX-License-Identifier: BSD-3-Clause
"""What the administrator does, as the manual says. Each returns whether its effect was seen. Planned work
begins in a healthy cluster, so a command that fails there raises Refused."""
import asyncio
import signal

from installed import LUN
from procedure import TIE_BREAKER, setup_words
from process_events import restart_units
from stage import DISKHB, until
from story import after_set_up
from volume_sets import write_volumes

KERNEL = "nft list tables | grep -vx 'table inet hardened'; ip -o link | grep -o 'dhb[0-9a-z]*'; for v in -4 -6; do ip $v rule | grep -v 'lookup \\(local\\|main\\|default\\)$'; ip $v route show table all proto 216; done"


class Refused(Exception):
    """A command has failed in a healthy cluster."""


async def must(stage, node, *words):
    if not await stage.diskhb(node, *words):
        raise Refused(f"diskhb {' '.join(map(str, words))} fails on {node.name}")


async def on_each_node(stage, *words):
    """Without ssh: the command waits on each node, and the last one finishes the job."""
    *others, last = stage.lab.members()
    await asyncio.gather(*(must(stage, node, *words) for node in others))
    await must(stage, last, *words)


def reloading(stage):
    return stage.fault("knet", stage.hosts, "down")


async def set_up(stage, _):
    lab = stage.lab
    if lab.shape["rings"] or stage.lab.is_control:
        return False
    options = ["--quorum=last-man-standing"] * bool(lab.cluster["disk"]) + ["--no-peers"] * (not lab.cluster["peers"])
    tuned = ["setup", "--volume", LUN, *options, "--seconds", "0", "--local", "--apply"]
    with reloading(stage):
        for node in lab.members():
            node.run(["ln", "-sf", lab.volumes["ring0"].path(node), LUN])
        await on_each_node(stage, *(setup_words(LUN) + [TIE_BREAKER] * bool(lab.cluster["disk"]) if lab.cluster["installed"] else tuned))
    values = lab.nodes[0].cmap("")
    stage.change(**after_set_up(lab.cluster), avoid=True, two_node=len(lab.members()) == 2 and not lab.cluster["disk"],
                 wait_for_all=bool(values.get("quorum.wait_for_all")))
    stage.record.set_times(values["runtime.config.totem.token"], values.get("quorum.device.timeout", 0))
    return f"nodelist.node.0.ring{lab.shape['networks']}_addr" in values


async def removal(stage, _):
    lab = stage.lab
    if not lab.shape["rings"] or stage.lab.is_control:
        return False
    with reloading(stage):
        await on_each_node(stage, "setup", "--remove", *["--keep-timers"] * (not lab.cluster["bare"]), "--local", "--apply")
    stage.change(rings=[], disk=[], avoid=False, two_node=bool(lab.nodes[0].cmap("quorum.").get("quorum.two_node")))
    units = [stage.hosts[node.id].units[name] for node in lab.members() for name in DISKHB]
    await until(lambda: not any(unit.child for unit in units), 20)
    left = [f"{unit.name} on {unit.node.name}" for unit in units if unit.child]
    for node in lab.members():
        await until(lambda: not node.run(["sh", "-c", KERNEL], check=False).stdout, 5)
        left += [f"{line} on {node.name}" for line in node.run(["sh", "-c", KERNEL], check=False).stdout.splitlines()]
    stage.record.data["left"] += [f"after the removal: {each}" for each in left]
    return True


async def maintenance(stage, scene):
    """It ends after the next repair of everything else."""
    nodes = [host.node for host in stage.hosts_of(scene)]
    if not stage.lab.shape["rings"] or stage.lab.is_control:
        return False
    with stage.fault("volume", scene["nodes"], "down", stage.lab.volumes):
        await asyncio.gather(*(must(stage, node, "maintenance", "on") for node in nodes))
        await scene.lasts()
        await asyncio.gather(*(stage.diskhb(node, "maintenance", "off") for node in nodes))
    return True


async def drill(stage, scene):
    """Faults may strike meanwhile. The drill is no fault: it must give the network back in time."""
    node = stage.hosts[scene["nodes"][0]].node
    if not stage.lab.shape["rings"] or stage.lab.is_control:
        return False
    with reloading(stage):
        drilling = asyncio.create_task(stage.diskhb(node, "drill", "--seconds", "4", "--settle", "3", *["--all"] * (len(scene["nodes"]) > 1)))
        downs = node.log_text().count("link: 0 is down")
        await until(lambda: drilling.done() or node.log_text().count("link: 0 is down") > downs, 60)
        is_seen = not drilling.done()
        scene.stands.set()
        await drilling
    return is_seen


async def new_node(stage, _):
    lab = stage.lab
    first, new, old = lab.nodes[0], lab.nodes[-1], lab.members()
    if lab.shape["rings"]:
        await must(stage, first, "slot", "add", new.id)
    with reloading(stage):
        for unit in stage.hosts[new.id].units.values():
            unit.holds += 1
        stage.change(nodes=[*lab.shape["nodes"], new.id], two_node=False)
        lab.write_configs()
        await stage.run(first, ["corosync-cfgtool", "-R"])
        for node in old * bool(lab.shape["rings"]):
            stage.hosts[node.id].units["diskhbd"].child.send_signal(signal.SIGHUP)
        stage.hosts[new.id].enable()
        for unit in stage.hosts[new.id].units.values():
            unit.holds -= 1
        return await until(lambda: new.id in stage.record.read()["states"][str(first.id)][-1]["members"], 60)


async def change_volumes(stage, _):
    lab = stage.lab
    if not lab.shape["disk"]:
        return False
    names = ["spare", *lab.shape["disk"][1:]]
    old, new = ([lab.volumes[name] for name in each] for each in (lab.shape["disk"], names))
    if lab.cluster["bare"]:
        lab.format_as_others(new[0])
    for node in lab.members():
        write_volumes(node, old, new)
        await must(stage, node, "quorum", "volumes", "change")
    await must(stage, lab.nodes[0], "quorum", "volumes", "finish")
    for node in lab.members():
        write_volumes(node, new)
    stage.change(disk=names)
    return True


async def upgrade(stage, scene):
    host = stage.hosts[scene["nodes"][0]]
    if host.node.id not in stage.lab.shape["old"] or host.freezes:
        return False
    host.node.build = stage.lab.daemons
    seen = [await restart_units(host, [name]) for name in DISKHB]
    stage.change(old=[each for each in stage.lab.shape["old"] if each != host.node.id])
    return any(seen)


EVENTS = {"set-up": set_up, "removal": removal, "maintenance": maintenance, "drill": drill, "new-node": new_node,
          "change-volumes": change_volumes, "upgrade": upgrade}
