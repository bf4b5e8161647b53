# SPDX-License-Identifier: BSD-3-Clause
"""n4 joins the cluster, but a mistake in diskhb.toml keeps diskhbd from following, on all others or on one. Then the network fails.

A diskhbd with the old node list has no ring to n4. The ring must not join nodes that Corosync could then reach
only in part: each partition must form, and stay.
"""
import time

from fault_lab import reload_diskhbd, write_conf
from meter import memberships
from sandbox import wait_until
from scenario import run, token_ms

TOML = "/etc/diskhb/diskhb.toml"


def check_partitions(lab, report, cut, partitions):
    def have_formed():
        return all(sorted(lab.nodes[one - 1].members()) == each for each in partitions for one in each)

    report.step(f"cut {cut}")
    lab.cut(cut)
    wait_until(have_formed, 60, f"the partitions {partitions}", 0.5)
    before = list(map(memberships, lab.nodes))
    time.sleep(4 * token_ms(lab) / 1000)
    after = list(map(memberships, lab.nodes))
    report.check(have_formed() and after == before, f"memberships: {before}, then {after}")
    lab.heal()
    wait_for_all(lab)


def wait_for_all(lab):
    wait_until(lambda: all(len(node.members()) == len(lab.nodes) for node in lab.nodes), 60, "all to be members", 0.5)


def forgotten_reload(lab, report):
    others, last = lab.nodes[:3], lab.nodes[3]
    last.end_process("corosync")
    last.end_process("diskhbd")
    write_conf(lab, others, [1, 2, 3])
    others[0].run(["corosync-cfgtool", "-R"])
    reload_diskhbd(others, [1, 2, 3])

    report.step("n4 is added, and no diskhbd can follow")
    for node in others:
        node.run(["sh", "-c", f"echo mistake >/run/mistake; mount --bind /run/mistake {TOML}"])
    write_conf(lab, lab.nodes, [1, 2, 3, 4])
    others[0].run(["corosync-cfgtool", "-R"])
    last.boot()
    wait_for_all(lab)
    write_conf(lab, others, [1, 2, 3])  # what counts is the list that Corosync runs with
    check_partitions(lab, report, "n1,n2,n4|n3", [[1, 2, 4], [3]])

    report.step("all but n3 are reloaded")
    write_conf(lab, others, [1, 2, 3, 4])
    for node in others[:2]:
        node.run(["umount", TOML])
    reload_diskhbd(others[:2], [1, 2, 3, 4])
    check_partitions(lab, report, "all", [[1, 2, 3], [4]])


run("forgotten_reload", forgotten_reload, nodes=4)
