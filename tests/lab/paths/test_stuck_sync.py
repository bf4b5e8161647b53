# SPDX-License-Identifier: BSD-3-Clause
"""A node joins over a network that drops large packets, before its ring is up. Corosync's sync phase then never ends,
and it answers no earlier connection meanwhile. diskhbd must see the ring's link come up all the same, and move Corosync there."""
import os
import time

from fault_lab import FaultLab, require_paths
from lab import is_up
from sandbox import wait_until
from scenario import run, settle, token_ms

GROUPS = 12  # their list, which is sent in the sync phase, then takes a large packet
JOINED, SYNCED = "Sync members[3]", "Completed service synchronization"


def has_synced(node):
    return SYNCED in node.log_text().rpartition(JOINED)[2]


def threads(node):
    return len(os.listdir(f"/proc/{node.pids['diskhbd']}/task"))


def scenario(lab, report):
    first, second, third = lab.nodes
    token_s = token_ms(lab) / 1000
    require_paths(lab)
    for group in range(GROUPS):
        first.start_process(f"group{group}", [lab.binary("tests/lab/cpg_stream"), "--group", f"group{group}", "--members", "2"])
    settle(lab)
    threads_before = threads(first)

    report.step("n2 joins without its ring, over a port that drops large packets")
    second.end_process("corosync")
    second.end_process("diskhbd")
    wait_until(lambda: not any(is_up(node.links(), second, 1) for node in (first, third)), 30, "knet to lose the ring to n2")
    time.sleep(1)  # until each diskhbd has asked
    lab.drop("n2", "meta length > 450")  # below the fragments that knet makes while a link comes up
    joins = first.log_text().count(JOINED)
    second.start_corosync()
    wait_until(lambda: first.log_text().count(JOINED) > joins, 30, "the sync phase")
    time.sleep(token_s)
    report.check(not has_synced(second), "the sync phase has ended, so this test shows nothing")

    report.step("its ring comes up")
    began = time.monotonic()
    second.start_diskhbd()
    wait_until(lambda: all(map(has_synced, lab.nodes)), 6 * token_s, "the end of the sync phase")
    report.expect_within("the sync phase ends after", (time.monotonic() - began) * 1000, 2 * token_ms(lab))
    for node in lab.nodes:
        report.check(len(node.members()) == 3 and node.is_quorate(), f"{node.name} is in {node.members()}")
    wait_until(lambda: threads(first) == threads_before, 10, "the replaced threads of diskhbd to end")


run("faults_stuck_sync", scenario, kind=FaultLab, volume="file")
