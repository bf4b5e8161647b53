# SPDX-License-Identifier: BSD-3-Clause
"""The lab for the cluster of a story: its networks, volumes, programs and files. stage.py starts the daemons."""
import json
import os

import config
from fault_lab import reference_build, slew_clock
from hardened import harden
from installed import LUN_BYTES
from lab import Lab
from plain_lab import install_programs
from sandbox import LabError
from story import SLOW
from volume import Volume

# For tuned clusters.
TIMERS = {"token": 3000, "link0_ping_interval": 200, "link0_ping_timeout": 800}
RING_PING = (500, 2000)
DEVICE = {"timeout": 4000, "sync_timeout": 21000}  # the ample value (timeouts.md)


class StoryLab(Lab):
    """`shape` is the cluster as it is now. `daemons`: the build under test; by default the lab's. The nodes in `old` have the release.
    A control has neither ring nor quorum disk."""

    def __init__(self, story, directory, is_control=False, daemons=""):
        self.cluster = cluster = story["cluster"]
        self.is_hardened = story["seed"] % 4 >= 2
        self.events = story["events"]
        self.is_control, self.daemons = is_control, daemons
        has_diskhb = not (is_control or cluster["bare"])
        self.shape = {"nodes": list(range(1, cluster["nodes"] + 1)), "networks": cluster["networks"], "mode": cluster["mode"],
                      "rings": cluster["rings"] * has_diskhb, "disk": cluster["disk"] * has_diskhb,
                      "avoid": cluster["avoid"] and has_diskhb, "old": [] if is_control else cluster["old"]}
        self.shape["needs_both"] = cluster["installed"] and bool(cluster["disk"])  # without diskhb, if there are two nodes
        self.shape["two_node"] = cluster["nodes"] == 2 and not self.shape["disk"] and not self.shape["needs_both"]
        self.is_sealed = cluster["sealed"]
        # `diskhb setup` seals a volume if Corosync has a key.
        super().__init__(nodes=cluster["nodes"] + self.has("new-node"), ring=False, directory=directory, encrypted=cluster["sealed"] or not self.has("set-up"),
                         timers=TIMERS)
        names = [] if is_control else cluster["rings"] + cluster["disk"] + ["spare"] * self.has("change-volumes")
        sizes = {"ring0": LUN_BYTES if cluster["installed"] else 72 << 20}
        slow = [event["volume"] for event in self.events if event["kind"] == SLOW]
        self.volumes = {name: Volume(self, "nbd" if name in cluster["remote"] else "tmpfs", sizes.get(name, 16 << 20), name, name in slow)
                        for name in names}

    def first_token_ms(self):
        return config.default_token_ms(self.cluster["nodes"]) if self.cluster["installed"] else TIMERS["token"]

    def has(self, kind):
        return any(event["kind"] == kind for event in self.events)

    def members(self):
        return self.nodes[:len(self.shape["nodes"])]

    def start(self):
        """Makes everything but the daemons."""
        self._start_hub()
        self.save()
        for node in self.nodes:
            node.create()
        if self.shape["networks"] == 2:
            self.add_second_network()
        if self.is_hardened:
            harden(self)
        install_programs(self)
        self._create_volumes()
        self._choose_programs()
        self.write_configs()
        return self

    @staticmethod
    def port(node_id, link):
        return f"port{node_id}" + "b" * link

    def _create_volumes(self):
        key = os.urandom(32).hex() + "\n"
        for node in self.nodes:
            if self.is_sealed and not self.cluster["bare"]:
                node.write_key(key)
            if not self.encrypted:
                os.unlink(os.path.join(node.dir, "etc/corosync/authkey"))
        for name, volume in self.volumes.items():
            volume.create()
            for node in self.nodes:
                volume.attach(node)
            if not (name in ("ring0", "spare") and self.cluster["bare"]):
                self.format_as_others(volume)

    def format_as_others(self, volume):
        """Seals the volume if the nodes have a key, which may be from `diskhb setup`."""
        key = os.path.join(self.nodes[0].dir, "etc/diskhb/key")
        self.format_volume(volume, ["--ring-size", "1M", *["--key", key] * os.path.exists(key)])

    def _choose_programs(self):
        release = self.shape["old"] and reference_build()
        if self.shape["old"] and not release:
            raise LabError("the programs of the release are not in the cache; tests/lab/ring/upgrade_build builds them")
        for node in self.nodes:
            node.build = release if node.id in self.shape["old"] else self.daemons
        for event in [event for event in self.events if event["kind"] == "slew"]:
            slew_clock(self, self.node(str(event["nodes"][0])), event["sign"])

    def corosync_conf(self):
        shape = self.shape
        if self.cluster["installed"]:
            return config.default_conf(shape["nodes"], shape["networks"], two_node=not shape["needs_both"])
        votes = len(shape["nodes"]) - 1 if shape["mode"] == "last-man-standing" else 1
        device = ["    device {", "        model: disk", f"        votes: {votes}", *(f"        {key}: {value}" for key, value in DEVICE.items()), "    }"]
        text = config.corosync_conf(shape["nodes"], False, self.timers, self.encrypted, device * bool(shape["disk"]))
        links = [(2, 9, (TIMERS["link0_ping_interval"], TIMERS["link0_ping_timeout"]))] * (shape["networks"] - 1)
        links += [(1 + 2 * index, 2 - index, RING_PING) for index in range(len(shape["rings"]))]
        interfaces = "".join(f"    interface {{\n        linknumber: {number}\n        knet_link_priority: {priority}\n        knet_ping_interval: {ping[0]}\n"
                             f"        knet_ping_timeout: {ping[1]}\n        knet_pong_count: 2\n    }}\n" for number, (_, priority, ping) in enumerate(links, 1))
        text = text.replace("}\nnodelist {", interfaces + f"    token_coefficient: 0\n    seqno_unchanged_const: {self.cluster['rounds']}\n}}\nnodelist {{")
        for node in shape["nodes"]:
            first = f"        ring0_addr: {config.network_address(node)}\n"
            text = text.replace(first, first + "".join(f"        ring{number}_addr: 10.77.{net}.{node}\n" for number, (net, _, _) in enumerate(links, 1)))
        return text

    def diskhb_toml(self, node):
        shape, text = self.shape, config.diskhb_toml(None)
        for index, name in enumerate(shape["rings"]):
            text += f'\n[[ring]]\ninterface = "dhb{index}"\nlink = {shape["networks"] + index}\nvolume = "{self.volumes[name].path(node)}"\n'
            text += f"peers = {json.dumps(self.cluster['peers'] and index == 0)}\n"
        if shape["disk"]:
            paths = ", ".join(f'"{self.volumes[name].path(node)}"' for name in shape["disk"])
            text += f'\n[quorum]\nmode = "{shape["mode"]}"\nvolumes = [{paths}]\n'
        return text + f"\n[paths]\navoid_faulty_network = {json.dumps(bool(shape['avoid']))}\n"

    def write_configs(self):
        for node in self.members():
            node.write_config(self.corosync_conf(), self.diskhb_toml(node))
            if not self.shape["rings"]:
                os.unlink(os.path.join(node.dir, "etc/diskhb/diskhb.toml"))
