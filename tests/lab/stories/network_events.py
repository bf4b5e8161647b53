# SPDX-License-Identifier: BSD-3-Clause
"""Faults of the networks, made in the switches. Each returns whether its effect was seen: the switch has
dropped packets, or the node has lost its carrier."""
import re


class Filter:
    """Drops the packets between the `nodes` and the `others` of an event that match an expression of nft(8)."""

    def __init__(self, stage, scene, match="", directions=(True, False)):
        self.lab, self.table, self.has_dropped = stage.lab, f"bridge event{scene.number}", False
        ones, others = ("{ " + ", ".join(self.lab.port(node, link) for node in scene[key] for link in scene["links"]) + " }" for key in ("nodes", "others"))
        self.rules = [f"add rule {self.table} forward iifname {others if inward else ones} oifname {ones if inward else others} {match} counter drop"
                      for inward in directions]

    def __enter__(self):
        self.lab.hub_run(["nft", "; ".join([f"add table {self.table}", f"add chain {self.table} forward {{ type filter hook forward priority 0; }}", *self.rules])])

    def __exit__(self, *_):
        self.has_dropped |= re.search(r"packets [1-9]", self.lab.hub_run(["nft", f"list table {self.table}"])) is not None
        self.lab.hub_run(["nft", f"delete table {self.table}"])


def recorded(stage, scene, how):
    return stage.fault("network", scene["nodes"], how, scene["links"], scene["others"])


async def drop(stage, scene, how, *arguments):
    dropping = Filter(stage, scene, *arguments)
    with recorded(stage, scene, how), dropping:
        await scene.lasts()
    return dropping.has_dropped


async def unplug(stage, scene):
    def turn(step):
        for link in scene["links"]:
            port = stage.lab.port(host.node.id, link)
            stage.causes[port] += step
            stage.lab.hub_run(["ip", "link", "set", port, "down" if stage.causes[port] else "up"])
    for host in stage.hosts_of(scene):
        with stage.fault("network", scene["nodes"], "down", scene["links"], stage.hosts):
            turn(1)
            await scene.lasts()
            is_seen = "NO-CARRIER" in host.node.run(["ip", "link", "show", f"eth{scene['links'][0]}"]).stdout
            turn(-1)
        return is_seen
    return False


async def cut(stage, scene):
    return await (unplug(stage, scene) if scene["form"] == "carrier" else drop(stage, scene, "down"))


async def flap(stage, scene):
    dropping = Filter(stage, scene)
    with recorded(stage, scene, "shaky"):
        while not scene.is_over.is_set():
            with dropping:
                await scene.lasts(scene["down_s"])
            await scene.lasts(scene["up_s"])
    return dropping.has_dropped


EVENTS = {
    "cut": cut,
    "one-way": lambda stage, scene: drop(stage, scene, "down", "", [scene["inward"]]),
    "loss": lambda stage, scene: drop(stage, scene, "shaky", f"numgen random mod 100 < {scene['percent']}"),
    "size": lambda stage, scene: drop(stage, scene, "shaky", "meta length > 1000"),
    "flap": flap,
}
