# SPDX-License-Identifier: BSD-3-Clause
"""The life of diskhb in a running Pacemaker cluster: set up, drilled, moved to another volume by the
commands of lib/move-of-0.3.0.txt, in maintenance without its storage, and removed. A CPG stream runs
all the time, and must see no loss and no change of the membership.
"""
import contextlib
import re

import shells
import systemd
from maintenance import has_open, turn
from pacemaker import LOG, Pacemaker
from procedure import move_steps
from sandbox import LabError, wait_until
from scenario import run, wait_link
from stream import Stream
from plain_lab import CONF, PlainLab
from volume import Volume

# Each node has its own path to a remote volume, but the commands need one name, as udev gives it.
OLD, NEW = "/run/old-lun", "/run/new-lun"
WATCH_LOG = "/var/log/diskhb-watch.log"


def shell(node, command):
    return node.run(["sh", "-c", command], timeout_s=300).stdout


def users(lab, volume):
    return [(node.name, name) for node in lab.nodes for name in ("diskhbd", "diskhb-quorumd")
            if has_open(int(node.log_text(f"/run/{name}.pid")), volume.path(node))]


def wait_attributes(pacemaker, wanted):
    names = [node.name for node in pacemaker.lab.nodes]
    for name, value in wanted.items():
        wait_until(lambda: pacemaker.attributes(f"diskhb-{name}") == dict.fromkeys(names, value),
                   60, f"diskhb-{name}={value} on all nodes", 0.5)


def set_up_and_drill(lab, report):
    report.step("set up")
    first = lab.nodes[0]
    for node in lab.nodes:
        shell(node, f"diskhb setup --crm --volume {OLD} --quorum=last-man-standing --seconds 0 --link 1 --apply")
    wait_link(lab, 1, True, 60)
    wait_until(lambda: all(node.device().votes for node in lab.nodes), 60, "the vote of the device")
    report.step("drill")
    # If the wait is in vain, the drill says why.
    with contextlib.suppress(LabError):
        wait_until(lambda: first.run(["diskhb", "drill", "--check"], check=False).returncode == 0, 60, "a safe drill", 1)
    report.measured("the drill says", shell(first, "diskhb drill --seconds 4 --rate 20").splitlines()[-1])


def move(lab, report, new):
    old_link = lab.nodes[0].cmap("totem.interface.1.")
    logged = [len(node.log_text("/var/log/diskhb-quorumd.log")) for node in lab.nodes]
    for what, nodes, commands in move_steps(lab.nodes, NEW):
        report.step(what)
        for node in nodes:
            for command in commands:
                shell(node, command)
        if "ring1_addr" in lab.nodes[0].log_text(CONF):
            now = lab.nodes[0].cmap("totem.interface.1.")
            report.check(now == old_link, f"the first ring had {old_link}, and has {now}")
    report.check(not users(lab, lab.volume), f"the old volume is open in {users(lab, lab.volume)}")
    report.check(len(users(lab, new)) == 2 * len(lab.nodes), f"the new volume is open in {users(lab, new)}")
    for node, start in zip(lab.nodes, logged):
        report.check("vote withdrawn" not in node.log_text("/var/log/diskhb-quorumd.log")[start:],
                     f"{node.name} lost its vote")
    lab.volume_fault("eio")


def maintain(lab, report, pacemaker, volume):
    def alarms():
        return ([re.findall(r".*ring-lost.*", node.log_text(WATCH_LOG)) for node in lab.nodes],
                [re.findall(r"Result of (?:start|stop) operation|Result of monitor operation .*: (?!ok|OK).*"
                            r"|Setting diskhb-(?:storage|spare|quorum-ready)\b.* -> 0", node.log_text(LOG))
                 for node in lab.nodes])
    wait_attributes(pacemaker, {"verdict": "ok", "spare": "1", "quorum-ready": "1"})
    report.check(not pacemaker.failures(), f"the move has caused failed actions: {pacemaker.failures()}")
    report.step("maintenance; the volume is unmapped")
    before = alarms()
    for node in lab.nodes:
        turn([node], "on")
        # This fails if a process still has the volume open.
        shell(node, f"umount $(dirname {volume.path(node)})")
    wait_link(lab, 2, False, 90)
    wait_attributes(pacemaker, {"verdict": "maintenance", "quorum-state": "maintenance"})
    report.step("the volume is back")
    for node in lab.nodes:
        volume.mount(node)
    turn(lab.nodes, "off")
    wait_attributes(pacemaker, {"verdict": "ok", "quorum-vote": "yes"})
    report.check(alarms() == before, f"alarms before the maintenance: {before}; after it: {alarms()}")


def body(lab, report):
    pacemaker = Pacemaker(lab)
    pacemaker.start()
    shells.prepare(lab)
    for node in lab.nodes:
        systemd.install_attributes(node)
    pacemaker.configure('primitive fence stonith:fence_lab params pcmk_host_list="n1 n2"')
    new = Volume(lab, "nbd", lab.volume.size_bytes, "new")
    new.create()
    for node in lab.nodes:
        new.attach(node)
        shell(node, f"ln -s {lab.volume.path(node)} {OLD} && ln -s {new.path(node)} {NEW}")
    conf = lab.nodes[0].log_text(CONF)
    stream = Stream(lab, rate=50).start()
    set_up_and_drill(lab, report)
    move(lab, report, new)
    maintain(lab, report, pacemaker, new)
    report.step("remove")
    for node in lab.nodes:  # with a quorum disk, the removal waits for all nodes
        shell(node, "diskhb setup --remove --crm --apply")
    for node in lab.nodes:
        report.check(node.log_text(CONF) == conf, f"{node.name} has this corosync.conf: {node.log_text(CONF)}")
        report.check("dhb" not in shell(node, "ip link"), f"{node.name} still has a ring interface")
    report.check_undisturbed(stream.stop())
    report.check(pacemaker.all_online() and not pacemaker.fenced(), "a node is offline or was fenced")


run("lifecycle", body, kind=PlainLab, nodes=2, volume="nbd")
