# SPDX-License-Identifier: BSD-3-Clause
"""While duplicates make up for a port that loses packets, something else happens.

    test_fail_safe.py kill|stop|volume|flood|join

kill, stop: SIGKILL or SIGSTOP for diskhbd on that node. volume: its requests hang. flood: it sends all it can. join: another node
restarts Corosync.

Without duplicates, knet drops a link whenever chance takes some pings in a row. So neither round leaves the pings to chance. In the first,
all pings pass: no member and no message may be lost, and the duplicates must resume. In the second, for the first three cases, nothing
passes: the cluster must be no worse off than a control.
"""
import functools
import os
import signal
import sys
import time

from fault_lab import PING_BYTES, DefaultFaultLab
from meter import GrantWatch, Meter
from sandbox import wait_until
from scenario import run, settle

BLOW_S = 8  # longer than the token
RESUMES_WITHIN_S = 30
LOSS_PERCENT = 10
SPREAD_S = 1.6  # between two runs of the control


def kill(lab, node):
    node.end_process("diskhbd", signal.SIGKILL)
    yield
    lab.start_diskhbd(node)


def stop(_lab, node):
    node.send_signal("diskhbd", signal.SIGSTOP)
    yield
    node.send_signal("diskhbd", signal.SIGCONT)


def volume(lab, node):
    lab.volume_fault("hang", [node])
    yield
    lab.volume_fault("heal", [node])


def flood(lab, node):
    node.start_process("flood", [lab.binary("tests/lab/cpg_stream"), "--group", "flood", "--members", "1", "--flood", "--size", "16384"])
    yield
    node.end_process("flood", signal.SIGKILL)


def join(lab, _node):
    lab.nodes[-1].end_process("corosync", signal.SIGKILL)
    lab.nodes[-1].start_corosync()
    yield
    wait_until(lambda: all(len(node.members()) == len(lab.nodes) for node in lab.nodes), RESUMES_WITHIN_S, "the node to join")


def runs_freely(meter):
    began = time.monotonic()
    meter.run_until(began + 2)
    return meter.longest_s(meter.lab.nodes[1], began, began + 2) < 0.3


def keep_links(lab, report):
    ours = Meter(lab, watch=watch_of, nodes=lab.nodes[:2] if blow is join else None)
    began = time.monotonic()
    lab.drop("n1", f"udp length > {PING_BYTES} numgen random mod 100 < {LOSS_PERCENT}")
    wait_until(lambda: runs_freely(ours), RESUMES_WITHIN_S, "duplicates to carry the cluster")
    for _ in blow(lab, lab.nodes[0]):
        ours.stream.run_for(BLOW_S)
    wait_until(lambda: runs_freely(ours), RESUMES_WITHIN_S, "duplicates to carry the cluster again")
    if blow is not join:
        ours.check_unshaken(report)
    report.check(ours.kept_quorum(lab.nodes[1], began), "n2 has lost quorum")
    report.check_exact(ours.stream.stop())
    lab.stop_dropping()


def lose_links(lab, control, report):
    meters = [Meter(each, watch=watch_of) for each in (lab, control)]
    since, seconds = time.monotonic(), 2 * BLOW_S
    for _ in blow(lab, lab.nodes[0]):
        for each in (lab, control):
            each.drop("n1", "")
        meters[0].run_until(since + seconds)
        times = [round(each.standstill_s(each.lab.nodes[1], since, since + seconds), 1) for each in meters]
        counts = [each.new_memberships(each.lab.nodes[1]) for each in meters]
    report.measured("with lost links: standstill [s], and new memberships", f"{times}, {counts}")
    report.check(times[0] <= times[1] + SPREAD_S, "a longer standstill than in the control")
    report.check(counts[0] <= counts[1] == 1, "after the loss of the links, more new memberships than in the control")
    report.check_law(meters[0].kept_quorum(lab.nodes[1], since), "n2 has lost quorum")


def fail_safe(lab, report):
    lab.set_up(say=lambda _: None)
    keep_links(lab, report)
    if blow in (kill, stop, volume):
        with DefaultFaultLab(f"fail_safe_control-{os.getpid()}") as control:
            settle(control)  # or else knet would keep its young links, and drop only those of the older cluster
            lose_links(lab, control, report)


blow = {each.__name__: each for each in (kill, stop, volume, flood, join)}[sys.argv[1]]
watch_of = functools.cache(GrantWatch)
run(f"faults_fail_safe_{sys.argv[1]}", fail_safe, kind=DefaultFaultLab, volume="nbd" if blow is volume else "file")
