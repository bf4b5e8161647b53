# SPDX-License-Identifier: BSD-3-Clause
"""Faults for which diskhbd must not take a path away from Corosync.

    test_restraint.py restart     diskhbd restarts on one node after another, while node 1 is cut off
    test_restraint.py only-ring   the ring stalls while there is no network at all
    test_restraint.py firewall    a firewall stops diskhbd's probes and receipts, and nothing else
"""
import sys
import time

from fault_lab import FaultLab, path_changes, paths, require_paths
from meter import Meter
from quorum_scenario import detection_ms
from sandbox import wait_until
from scenario import run, settle, token_ms, wait_link

PROBES = "udp dport 5404"
FIREWALL_S = 15


def check_unchanged(report, nodes, changes_before):
    changes = path_changes(nodes) - changes_before
    report.check(changes == 0, f"{changes} changes of path: {[paths(node) for node in nodes]}")


def restart(lab, report, meter):
    lab.cut("n1")
    wait_link(lab, 0, False, 10, lab.nodes[:1])
    for node in reversed(lab.nodes):
        others = [other for other in lab.nodes if other is not node]
        before = path_changes(others)
        report.step(f"diskhbd restarts on {node.name}")
        node.end_process("diskhbd")
        node.start_diskhbd()
        meter.stream.run_for(token_ms(lab) / 1000 + 2)
        check_unchanged(report, others, before)
        check_unchanged(report, [node], 0)
    meter.check_unshaken(report)


def only_ring(lab, report, meter):
    lab.cut("all")
    wait_link(lab, 0, False, 10)
    for _ in range(2):  # a wait that grows with each failure would show the second time
        report.step("the volume hangs until each node is alone")
        lab.volume_fault("hang")
        wait_until(lambda: all(meter.watch.state(node).members == (node.id,) for node in lab.nodes),
                   2 * detection_ms(lab) / 1000, "the cluster to split")
        lab.volume_fault("heal")
        since = time.monotonic()
        wait_until(lambda: all(len(meter.watch.state(node).members) == len(lab.nodes) for node in lab.nodes),
                   60, "the cluster to be whole")
        # knet needs two pongs, and totem a moment to merge. A ring that stands back waits for three tokens.
        report.expect_within("the cluster is whole again after", (time.monotonic() - since) * 1000, token_ms(lab))
        meter.stream.run_for(3)


def firewall(lab, report, meter):
    before, downs = path_changes(lab.nodes), lab.downs(0)
    report.step("the switch drops the probes from and to n1")
    lab.drop("n1", PROBES)
    meter.stream.run_for(FIREWALL_S)
    lab.stop_dropping()
    for hook, verdict in (("input", "drop"), ("input", "reject"), ("output", "drop")):
        report.step(f"the firewall of n1 has the rule: {hook} {PROBES} {verdict}")
        lab.nodes[0].run(["nft", f"add table inet wall; add chain inet wall probes {{ type filter hook {hook} priority 0; }}; "
                          f"add rule inet wall probes {PROBES} counter {verdict}"])
        meter.stream.run_for(FIREWALL_S)
        report.check("packets 0 " not in lab.nodes[0].run(["nft", "list table inet wall"]).stdout, "the rule has met no probe")
        lab.nodes[0].run(["nft", "delete table inet wall"])
    meter.stream.run_for(5)
    check_unchanged(report, lab.nodes, before)
    report.check(lab.downs(0) == downs, "the network link went down")
    meter.check_unshaken(report)


def scenario(lab, report):
    require_paths(lab)
    meter = Meter(lab)
    settle(lab)
    {"restart": restart, "only-ring": only_ring, "firewall": firewall}[case](lab, report, meter)


case = sys.argv[1]
run(f"faults_{case}", scenario, kind=FaultLab, volume="nbd" if case == "only-ring" else "file")
