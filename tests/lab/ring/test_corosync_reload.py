# SPDX-License-Identifier: BSD-3-Clause
"""The token timeout is raised, and is lowered again while n1 has no network.

A node counts as cut off after token + consensus, which shows the values that diskhbd uses. They must be those with which
Corosync runs, whatever the files say, and neither the ring nor the wait may begin anew.
"""
import pathlib
import signal
import time

from fault_lab import AVOID, FaultLab, write_conf
from meter import memberships
from sandbox import wait_until
from scenario import run, settle


def is_cut_off(node):
    return node.daemon_status()["paths"]["cut_off"]


def incarnations(nodes):
    return [node.ring_status()["incarnation"] for node in nodes]


def corosync_reload(lab, report):
    def write_token(token_ms):
        lab.timers = {**lab.timers, "token": token_ms}
        write_conf(lab, nodes, [1, 2])

    *nodes, last = lab.nodes
    first = nodes[0]
    settle(lab)
    started = incarnations(nodes)
    toml = pathlib.Path(first.dir, "etc/diskhb/diskhb.toml")
    loaded = toml.read_text(encoding="utf-8")

    report.step("diskhb.toml is edited and not reloaded; n3 is removed; the token timeout is raised")
    toml.write_text(loaded.replace(AVOID, "avoid_faulty_network = false\n"), encoding="utf-8")
    last.end_process("corosync")
    last.end_process("diskhbd")
    write_token(3000)
    first.run(["corosync-cfgtool", "-R"])
    wait_until(lambda: all(len(node.ring_status()["peers"]) == 1 for node in nodes), 30, "diskhbd to follow the node list", 0.2)
    write_token(30000)
    first.run(["corosync-cfgtool", "-R"])
    before = list(map(memberships, nodes))
    lab.cut(first.name)
    time.sleep(12)
    report.check(not is_cut_off(first), "n1 has not waited for the raised token timeout")
    report.check(first.daemon_status()["paths"]["avoid_faulty_network"], "n1 has loaded diskhb.toml unasked")

    report.step("corosync.conf is edited and not loaded; diskhbd is reloaded")
    toml.write_text(loaded, encoding="utf-8")
    write_token(5000)
    first.send_signal("diskhbd", signal.SIGHUP)
    time.sleep(3)
    report.check(not is_cut_off(first), "n1 uses a token timeout that Corosync has not loaded")

    report.step("Corosync loads it")
    first.run(["corosync-cfgtool", "-R"])
    wait_until(lambda: is_cut_off(first), 8, "n1 to find that it has waited for 11 s already", 0.2)
    report.check(incarnations(nodes) == started, "a ring has restarted")
    report.check(list(map(memberships, nodes)) == before, "the membership has changed")


run("corosync_reload", corosync_reload, kind=FaultLab, nodes=3, timers={"token": 3000}, path_keys=AVOID + 'services = "stay"\n')
