# SPDX-License-Identifier: BSD-3-Clause
"""A second fault while n2 relays for n1. Without the relay, the client is served again as soon as the port returns, or as
another host has announced the address. So it must be here, although the fault lasts, and no claim may outlive it.

    test_blows.py ROUNDS [BLOW...]
"""
import signal
import sys
import time

from campus import FLOATING, addresses
from relay_lab import OWN, RelayLab, answers, mac_of, output
from sandbox import LabError
from scenario import run


def kill(lab, node):
    node.end_process("diskhbd", signal.SIGKILL)
    node.run(["rm", "/run/diskhbd.pid"])
    return lambda: lab.start_diskhbd(node)


def stop_both(lab, node):
    time.sleep(3)  # the announcements have used the budget for ARP
    for each in (node, lab.first):
        each.run(["systemctl", "stop", "diskhbd"])
    return lambda: [lab.start_diskhbd(each) for each in lab.nodes]


def freeze(_lab, node):
    node.send_signal("diskhbd", signal.SIGSTOP)
    return lambda: node.send_signal("diskhbd", signal.SIGCONT)


def hang(lab, node):
    lab.volume_fault("hang", [node])
    return lambda: lab.volume_fault("heal", [node])


def die(lab, node):
    def boot():
        node.run(["sh", "-c", "ip link delete dhb0; rm -rf /run/diskhb*.pid /run/diskhb/*"])
        lab.boot(node)
    lab.kill(node, r"^\S*(diskhb|diskhbd|corosync) ")
    return boot


def leave(lab, node):
    node.end_process("corosync", signal.SIGKILL)
    time.sleep(1)  # until diskhbd has asked it again
    return lambda: lab.boot(node)


def move(lab, node):
    lab.first.run(["ip", "address", "delete", f"{FLOATING[0]}/24", "dev", "eth0"])
    node.run(["ip", "address", "add", f"{FLOATING[0]}/24", "dev", "eth0"])
    node.start_process("arping", ["arping", "-U", "-c", "1", "-I", "eth0", FLOATING[0]])

    def back():
        node.run(["ip", "address", "delete", f"{FLOATING[0]}/24", "dev", "eth0"])
        lab.first.run(["sh", "-ec", f"{addresses(FLOATING)} arping -U -c 1 -I eth0 {FLOATING[0]}"])
    return back


def fence(lab, node):
    boot, back = die(lab, lab.first), move(lab, node)
    return lambda: (boot(), back())


BLOWS = {f"{blow.__name__}-{name}": (blow, name) for blow, names in (
    (kill, "n1 n2"), (freeze, "n1 n2"), (hang, "n1 n2"), (stop_both, "n2"),
    (die, "n2"), (leave, "n1"), (move, "n2"), (fence, "n2")) for name in names.split()}


def time_until_served(lab, targets):
    began = time.monotonic()
    # wait_until would rest for a second after each lost ping.
    while not all(answers(host, each) for host in (lab.campus.far, lab.campus.near) for each in targets):
        if time.monotonic() - began > 30:
            raise LabError(f"waited 30 s in vain for: answers of {targets}")
    return time.monotonic() - began


def play(lab, report, name):
    blow, victim = BLOWS[name]
    targets = (OWN, *FLOATING)
    lab.cut("n1")
    neighbour = lab.neighbour()
    time_until_served(lab, targets)
    undo = blow(lab, lab.node(victim))
    took_s = time_until_served(lab, FLOATING[:1]) if blow in (move, fence) else 0
    time.sleep(1)
    if blow is not move:
        said = output(lab.campus.near, "arping", "-c", "1", "-w", "1", "-I", "eth0", OWN).lower()
        report.check(mac_of(neighbour) not in said, f"{name}: the claim lasts: {said}")
    lab.heal()
    # The kernel itself repeats ARP once a second.
    report.expect_within(f"{name}: until the client is served", 1000 * max(took_s, time_until_served(lab, targets)), 1200)
    undo()
    lab.wait_whole(60)
    time.sleep(3)
    report.expect_within(f"{name}: afterwards", 1000 * time_until_served(lab, targets), 1200)


def body(lab, report):
    lab.set_up(lambda _: None, ["--relay"])
    for name in (sys.argv[2:] or list(BLOWS)) * int(sys.argv[1]):
        play(lab, report, name)


run("relay_blows", body, kind=RelayLab, nodes=2, has_faults=True)
