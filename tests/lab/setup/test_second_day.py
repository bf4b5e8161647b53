# SPDX-License-Identifier: BSD-3-Clause
"""What happens to a cluster after its set-up, in each layout: a node comes, a volume dies and is replaced under its name, a node
goes, and all reboot. Only diskhb setup is typed, no other member is lost, and the status is true after each step.

    test_second_day.py lun|quorum|luns|sites
"""
import re
import sys

from living import LivingLab, add_volume, plain_conf, put, quorum_losses, typed, wait_for_status, without_node
from plain_lab import CONF
from sandbox import wait_until
from scenario import run

LAYOUT = sys.argv[1]
PROTECTED = "(?<!not )protected: cluster"
NAMED = {"lun": ["--volume", "/run/a"], "quorum": ["--volume", "/run/a", "--quorum=last-man-standing"], "luns": ["--volume", "/run/a", "--volume", "/run/b"],
         "sites": ["--volume", "/run/send", "--copy-to", "/run/remote", "--receive", "/run/copy"]}[LAYOUT]
# The first array has the volumes that fail. At two sites, n3 joins n1.
FIRST_ARRAY, SECOND_ARRAY = {"luns": ("a", "b"), "sites": ("ac", "bd")}.get(LAYOUT, ("a", ""))
SITE_NAMES = {"n1": "adc", "n2": "bcd", "n3": "adc"}


class SecondDay(LivingLab):
    def power_off(self, node):
        node.run(["systemctl", "stop", "diskhb-copyd"])
        self.kill(node, "diskhb setup")
        node.run(["systemctl", "stop", "diskhb-watch", "diskhb-quorumd"])
        node.end_process("corosync")
        node.run(["sh", "-c", "systemctl stop diskhbd; ip link delete dhb1"], check=False)
        self.kill(node, "sshd")

    def boot(self, node):
        super().boot(node)
        node.run(["sh", "-c", "! systemctl is-enabled diskhb-copyd || systemctl start diskhb-copyd"])


def losses_of_members(node):
    return len(re.findall("Members left", node.log_text())) + quorum_losses(node)


def add_node(lab, report):
    first, second, third = lab.nodes
    report.step("a node is added")
    text = first.log_text(CONF)
    entry = re.search(r" *node \{[^}]*name: n2\n[^}]*\}\n", text)[0]
    text = text.replace(entry, entry + re.sub(r"2\n", "3\n", entry))
    put(third, CONF, text)
    lab.edit_conf(lambda _: text, [first, second])
    lab.boot(third)
    wait_until(lambda: len(first.members()) == 3, 60, "the new node")
    wait_for_status(first, "^not protected: .*n3")
    typed(first, "setup", "--apply", says=PROTECTED)


def replace_array(lab, report, faults):
    first = lab.nodes[0]
    report.step("an array dies")
    for fault in faults:
        fault("eio")
    wait_for_status(first, "^degraded: .*lost its volume" if LAYOUT == "luns" else "^not protected: ")
    if LAYOUT == "luns":
        lab.nodes[1].run(["systemctl", "disable", "--now", "diskhb-watch", "diskhbd"])
        wait_for_status(first, "^not protected: n2 is not heard")
        typed(first, "setup", "--apply", says="start diskhb-watch .*/run/a: .*degraded: ")
        typed(first, "setup", "--remove", "--volume", "/run/b", "--all", "--apply", code=10, says="the last ring that works")
    report.step("its volumes are replaced under their names")
    for name in FIRST_ARRAY:
        add_volume(lab, f"new-{name}", "file")
        for node in lab.nodes:
            node.run(["ln", "-sfn", f"/run/new-{name}", f"/run/{name}"])
    typed(first, "setup", *(["--apply"] if LAYOUT != "luns" else []), code=0 if LAYOUT == "luns" else 5, says="only --volume formats")
    typed(first, "info", "/run/a", code=5)
    if LAYOUT == "sites":  # as a set-up that was interrupted after its first volume
        typed(first, "format", "/run/send", "--copy-of", "/run/remote")
        typed(lab.nodes[1], "setup", "--apply", code=5, says="/run/copy is not a volume of this cluster")
    typed(first, "setup", *NAMED, "--apply", says=PROTECTED)


def move_node(lab, report):
    first, _, third = lab.nodes
    report.step("a node moves to the other site")
    lab.power_off(third)
    link_site(third, SITE_NAMES["n2"])
    lab.boot(third)
    wait_until(lambda: len(first.members()) == 3, 60, "the moved node")
    wait_for_status(first, "^not protected: ")
    typed(first, "setup", "--apply", says=PROTECTED)


def link_site(node, names):
    for role, name in zip(("send", "remote", "copy"), names):
        node.run(["ln", "-sfn", f"/run/{name}", f"/run/{role}"])


def body(lab, report):
    first, second, third = lab.nodes
    lab.install()
    faults = [add_volume(lab, name, "nbd") for name in FIRST_ARRAY]
    for name in SECOND_ARRAY:
        add_volume(lab, name, "file")
    for node in lab.nodes if LAYOUT == "sites" else []:
        link_site(node, SITE_NAMES[node.name])
    lab.power_off(third)
    lab.edit_conf(lambda text: without_node(text, "n3"), [first, second])
    wait_until(lambda: len(first.members()) == 2 and first.is_quorate(), 30, "two members")
    typed(first, "setup", *NAMED, "--seconds", "0", "--apply", says=PROTECTED)
    before = losses_of_members(first)
    add_node(lab, report)
    replace_array(lab, report, faults)
    typed(third, "setup", "--apply", says="Nothing was changed")
    report.check_law(losses_of_members(first) == before, "a member was lost")

    if LAYOUT == "sites":
        move_node(lab, report)

    report.step("a node is removed, and the others reboot before any repair")
    before = quorum_losses(first)
    lab.power_off(third)
    lab.edit_conf(lambda text: without_node(text, "n3"), [first, second])
    wait_for_status(first)
    report.check_law(quorum_losses(first) == before, "the removal has cost quorum")
    lab.reboot_in_turn(report, [first, second], keeps_quorum=LAYOUT == "quorum")
    typed(second, "setup", "--apply", says=PROTECTED)
    typed(first, "setup", "--apply", says=PROTECTED + ".*Nothing was changed")


run(f"second_day_{LAYOUT}", body, kind=SecondDay, conf=plain_conf(3))
