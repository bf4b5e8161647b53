# SPDX-License-Identifier: BSD-3-Clause
"""The product as users get it: a cluster with Corosync's defaults, and the README's command. Before that
command, the same cluster is the control."""
import os
import re

import config
from lab import Lab
from plain_lab import PATH, install_programs
from procedure import page_text, setup_words
from sandbox import LabError, wait_until
from sites import Sites
from volume import Volume

LUN = "/run/lun"  # the set-up needs one path for all nodes
LUN_BYTES = 300 << 20
UNITS = ("diskhbd", "diskhb-quorumd", "diskhb-watch")


class DefaultLab(Lab):
    """With `second_card`, one of knet's link modes, each node also has a second network. With `has_faults`,
    the volume can fail, hang and be slow."""
    has_pacemaker = False

    def __init__(self, name, second_card=None, two_node=True, token_ms=0, has_faults=False, volume_bytes=LUN_BYTES, **options):
        super().__init__(name, ring=False, volume_bytes=volume_bytes, **options)
        self.second_card = second_card
        self.two_node, self.token_ms = two_node and len(self.nodes) == 2, token_ms
        self.timers = {}
        if has_faults:
            self.volume = Volume(self, "nbd", volume_bytes, can_lag=True)

    def start(self):
        super().start()
        if self.second_card:
            wait_until(lambda: all(self.is_connected(node, 1) for node in self.nodes), 30, "the second network")
        return self

    def write_configs(self):
        if self.second_card:
            self.add_second_network()
        conf = config.default_conf([node.id for node in self.nodes], 2 if self.second_card else 1, self.second_card,
                                   self.two_node, self.token_ms, self.realtime)
        for node in self.nodes:
            node.write_config(conf, "")
            os.unlink(os.path.join(node.dir, "etc/diskhb/diskhb.toml"))

    def name_volumes(self):
        """Returns the arguments of the set-up."""
        for node in self.nodes:
            node.run(["ln", "-s", self.volume.path(node), LUN])
        return setup_words(LUN)

    def set_up(self, say=print, options=()):
        """Types the README's command. No ssh joins the nodes, so it is typed on each."""
        install_programs(self, self.has_pacemaker)
        argv = ["diskhb", *self.name_volumes(), *options]
        for node in self.nodes:
            say(f"{node.name}# {' '.join(argv)}")
            done = node.run([*node.daemon_prefix, "env", PATH, *argv], check=False, timeout_s=300)
            say((done.stdout + done.stderr).rstrip())
            if done.returncode != 0:
                raise LabError(f"the README's command ends with {done.returncode} on {node.name}")
        self.ring = True
        for node in self.nodes:
            self._adopt_daemons(node)
        self.wait_whole(60)

    def start_diskhbd(self, node):
        node.run([*node.daemon_prefix, "systemctl", "start", "diskhbd"])
        self._adopt_daemons(node)

    def shut_down(self, node):
        """Stops the daemons in the order of their units."""
        if self.ring:
            node.run(["systemctl", "stop", "diskhb-watch", "diskhb-quorumd"])
        if node.is_up("corosync"):
            node.end_process("corosync")
        if self.ring:
            node.run(["sh", "-c", "systemctl stop diskhbd; ip link delete dhb0; rm -rf /run/diskhb*.pid /run/diskhb/*"])

    def boot(self, node):
        if self.ring:
            self.start_diskhbd(node)
        node.start_corosync()
        wait_until(node.members, 60, f"Corosync on {node.name}")
        if self.ring:
            node.run(["sh", "-c", "! systemctl is-enabled diskhb-quorumd || systemctl start diskhb-quorumd; systemctl start diskhb-watch"])
            self._adopt_daemons(node)

    @staticmethod
    def _adopt_daemons(node):
        node.pids.update({unit: int(pid) for unit in UNITS if (pid := node.log_text(f"/run/{unit}.pid"))})


class DefaultSites(DefaultLab, Sites):
    """Two sites with a round trip of 10 ms between their arrays, and the command of two-sites.md."""

    def __init__(self, name, nodes=4, **options):
        super().__init__(name, nodes=nodes, delay_ms=5, **options)

    def name_volumes(self):
        for node in self.nodes:
            array = self.arrays[self.site(node)]
            for name, path in (("send", array.send), ("copy", array.copy), ("remote", self.target(node))):
                node.run(["ln", "-s", path, f"/run/{name}"])
        return re.search(r"diskhb (setup .*--receive.*)", page_text("two-sites.md"))[1].replace("/dev/mapper/diskhb-", "/run/").split()
