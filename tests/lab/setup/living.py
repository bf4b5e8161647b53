# SPDX-License-Identifier: BSD-3-Clause
"""A cluster that has diskhb by the README's command, and what an administrator does to it afterwards."""
import json
import re

import config
from plain_lab import CONF, PlainLab, diskhb
from sandbox import LabError, wait_until
from volume import Volume

LUN, TOML, KEY, AUTHKEY = "/run/lun", "/etc/diskhb/diskhb.toml", "/etc/diskhb/key", "/etc/corosync/authkey"


def plain_conf(nodes, two_node=True):
    text = config.default_conf(list(range(1, nodes + 1)), two_node=two_node)
    return text.partition("system {")[0].replace("totem {", "totem {\n    config_version: 1")


def typed(node, *words, code=0, says=""):
    """Returns what the command prints."""
    done = diskhb(node, *words)
    text = done.stdout + done.stderr
    print(f"    {node.name}# diskhb {' '.join(words)}\n{text}", end="", flush=True)
    if done.returncode != code or not re.search(says, " ".join(text.split())):
        raise LabError(f"diskhb {' '.join(words)} on {node.name} ends with {done.returncode}; expected {code}, and '{says}'")
    return text


def shell(node, script):
    return node.run(["sh", "-ec", script], timeout_s=120).stdout


def put(node, path, text):
    node.run(["sh", "-ec", 'printf %s "$1" >"$0.put"; mv "$0.put" "$0"', path, text])


def state_of(node):
    return json.loads(diskhb(node, "status", "--json").stdout or "{}").get("state")


def wait_for_status(node, pattern="^protected: "):
    try:
        wait_until(lambda: re.search(pattern, diskhb(node, "status").stdout), 90, pattern, 1)
    except LabError:
        typed(node, "status", says=pattern)


def without_node(text, name):
    return re.sub(rf" *node \{{[^}}]*name: {name}\n[^}}]*\}}\n", "", text)


def quorum_losses(node):
    return node.log_text().count("non-primary component")


def add_volume(lab, name, kind):
    """Gives all nodes an empty /run/NAME. Returns a function that gives it a fault on all."""
    volume = Volume(lab, kind, 64 << 20, name)
    volume.create()
    for node in lab.nodes:
        volume.attach(node)
        node.run(["ln", "-s", volume.path(node), f"/run/{name}"])
    return lambda fault: [volume.fault(node, fault) for node in lab.nodes]


class LivingLab(PlainLab):
    def __init__(self, name, **options):
        super().__init__(name, **{"conf": plain_conf(options.get("nodes", 3)), **options})

    def install(self, has_pacemaker=False, has_ssh=True):
        super().install(has_pacemaker, has_ssh)
        for node in self.nodes:
            node.run(["ln", "-s", self.volume.path(node), LUN])

    def set_up(self, *options):
        typed(self.nodes[0], "setup", "--volume", LUN, "--seconds", "0", *options, "--apply", says=r"(?<!not )protected: ")

    def power_off(self, node):
        node.run(["systemctl", "stop", "diskhb-watch", "diskhb-quorumd"])
        node.end_process("corosync")
        node.run(["systemctl", "stop", "diskhbd"])
        self.kill(node)

    def reboot_in_turn(self, report, nodes, keeps_quorum=True, has_diskhb=True):
        for node in nodes:
            others = [each for each in nodes if each is not node]
            before = list(map(quorum_losses, others))
            self.power_off(node)
            self.boot(node)
            wait_until(lambda: all(len(each.members()) == len(nodes) and each.is_quorate() for each in nodes), 90, "all nodes", 0.5)
            if has_diskhb:
                wait_for_status(node)
            report.check_law(not keeps_quorum or list(map(quorum_losses, others)) == before, f"the reboot of {node.name} has cost quorum")

    def edit_conf(self, change, nodes=None):
        for node in nodes or self.nodes:
            put(node, CONF, change(node.log_text(CONF)))
        # Corosync refuses a reload during a sync phase.
        wait_until(lambda: (nodes or self.nodes)[0].run(["corosync-cfgtool", "-R"], check=False).returncode == 0, 30, "the reload", 1)


def with_second_network(text):
    return re.sub(r"( +)nodeid: (\d+)\n", lambda found: f"{found[0]}{found[1]}ring2_addr: {config.second_address(int(found[2]))}\n", text)
